/**
 * Answers runner.sh's questions about the log of test-reporter.mjs, for all test files or for one.
 *
 *     node .ci/test-results.mjs counts|failures|failed-files|skip-reasons [file]
 */
import { readFileSync } from 'node:fs';

const [question, onlyFile] = process.argv.slice(2);
const events = readFileSync(process.env.CI_TEST_LOG, 'utf8')
  .split('\n')
  .filter(Boolean)
  .map((line) => JSON.parse(line))
  .filter(({ file }) => onlyFile === undefined || file === onlyFile);

const filesWith = (name) => events.filter(({ event }) => event === name).map(({ file }) => file);
const sum = (field) => events.reduce((total, event) => total + (event[field] ?? 0), 0);

const ended = new Set(filesWith('ended'));
const isUnfinished = (file) => !ended.has(file);
const withErrors = events.filter(({ errors }) => errors?.length > 0);

function failures() {
  const lines = withErrors.flatMap(({ file = 'vitest', errors }) =>
    errors.map((error) => `${file}: ${error}`),
  );
  const running = filesWith('started').filter(isUnfinished);
  lines.push(...running.map((file) => `${file}: was still running`));
  return sum('passed') === 0 && lines.length === 0 ? ['No test ran.'] : lines;
}

/** The files that account for every failure. None if there is an error that belongs to no file. */
function failedFiles() {
  const unfinished = filesWith('planned').filter(isUnfinished);
  const files = withErrors.map(({ file }) => file);
  // Vitest reports the crash of a worker without a file, but that worker's file never ends.
  if (files.filter((file) => !file).length > unfinished.length) return [];
  return [...new Set([...files.filter(Boolean), ...unfinished])];
}

const answers = {
  counts: () => [`${sum('passed')} ${sum('failed')}`],
  failures,
  'failed-files': failedFiles,
  'skip-reasons': () =>
    events.flatMap(({ file, skipReasons = [] }) =>
      skipReasons.map((reason) => `SKIPPED ${file}: ${reason}`),
    ),
};
for (const line of answers[question]()) console.log(line);
