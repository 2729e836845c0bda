/** The entry point of `npm run conformance`, which runs Redis's Tcl suite against respd, one unit at a time. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { verifyCheckout } from '../../bench/lib/checkout.mjs';
import { rewriteSection } from '../../bench/lib/sections.mjs';
import { cleanUpAtEnd } from '../../bench/lib/servers.mjs';
import { parseOutput } from './output.js';
import { runUnit, type Setup, TOOLS } from './run-unit.js';
import { groupOf, listUnits, SUITES, type Suite, selectUnits } from './suites.js';
import { groupRow, judge, parseExpected, replaceRow, type Verdict } from './verdict.js';

const USAGE = `npm run conformance -- ${Object.keys(SUITES).join('|')} CHECKOUT [group or unit ...] [options]

A group is a row of docs/compatibility.md, such as acl. A unit is a test file, such as unit/type/set
or sentinel/00-base. The default is all of them.

  --docs          write the row of each group that has run completely and without a problem
  --timeout 300   the seconds without output after which a unit counts as hung`;

const EXPECTED_FILE = 'test/conformance/expected-failures.yml';

function toolsFolder({ peerVariable }: Suite): string {
  const folder = resolve(dirname(process.env[peerVariable] ?? ''));
  if (!TOOLS.every((name) => existsSync(join(folder, name))))
    throw new Error(
      `Set ${peerVariable} to a redis-server that has ${TOOLS.join(', ')} next to it.`,
    );
  return folder;
}

async function checkUnit(version: string, unit: string, setup: Setup): Promise<Verdict> {
  const all = parseExpected(readFileSync(EXPECTED_FILE, 'utf8'), version);
  const expected = all.filter((entry) => entry.unit === unit);
  const skipped = expected.filter(({ mode }) => mode === 'skip').map(({ test }) => test);
  const output = await runUnit(unit, skipped, setup);
  const file = `build/conformance/${version}/${unit}.log`;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, output);
  const verdict = judge(parseOutput(unit, output), expected);
  console.log(`${unit}: ${verdict.passed} of ${verdict.total}`);
  if (verdict.problems.length > 0) console.log(`  ${verdict.problems.join('\n  ')}\n  See ${file}`);
  return verdict;
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      docs: { type: 'boolean' },
      timeout: { type: 'string', default: '300' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help) return console.log(USAGE);
  const [version, checkout, ...names] = positionals;
  const suite = SUITES[version];
  const silenceMs = Number(values.timeout) * 1000;
  if (suite === undefined || checkout === undefined || !(silenceMs > 0)) throw new Error(USAGE);
  verifyCheckout(checkout, suite.commit, 'tests');
  const setup: Setup = { checkout, tools: toolsFolder(suite), flags: suite.flags, silenceMs };
  const units = listUnits(checkout);
  const verdicts = new Map<string, Verdict>();
  cleanUpAtEnd();
  for (const unit of selectUnits(units, names)) {
    verdicts.set(unit, await checkUnit(version, unit, setup));
    const group = groupOf(unit);
    const members = units.filter((other) => groupOf(other) === group);
    const row = groupRow(
      group,
      members.map((member) => verdicts.get(member)),
    );
    if (row === undefined) continue;
    console.log(row);
    if (values.docs)
      rewriteSection('compatibility.md', `suite ${version}`, (table: string) =>
        replaceRow(table, row),
      );
  }
  const failing = [...verdicts].filter(([, { problems }]) => problems.length > 0);
  if (failing.length > 0)
    throw new Error(`Problems in: ${failing.map(([unit]) => unit).join(' ')}`);
  console.log('All results are as expected.');
}

try {
  await main();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 1;
}
