/**
 * A vitest reporter that appends a JSON line to CI_TEST_LOG for each event. Unlike vitest's own JSON
 * report, the log is complete up to the moment at which a run is killed. test-results.mjs reads it.
 */
import { appendFileSync } from 'node:fs';
import { relative } from 'node:path';

const MAX_ERROR_CHARS = 1000;

function log(event, path, details = {}) {
  const file = path && relative(process.cwd(), path);
  appendFileSync(process.env.CI_TEST_LOG, `${JSON.stringify({ event, file, ...details })}\n`);
}

function describeError(title, { stack, message, diff }) {
  const lines = (stack || message || '')
    .split('\n')
    .filter((line) => !/^ +at .*node_modules/.test(line));
  const parts = [`${title}: ${lines.join('\n')}`, diff].filter(Boolean);
  return parts.map((text) => text.slice(0, MAX_ERROR_CHARS)).join('\n');
}

export default class TestReporter {
  onTestRunStart(specifications) {
    for (const { moduleId } of specifications) log('planned', moduleId);
  }

  onTestModuleQueued({ moduleId }) {
    log('started', moduleId);
  }

  onTestModuleEnd(module) {
    const failedTests = [...module.children.allTests('failed')];
    const errors = failedTests.map((test) => describeError(test.fullName, test.result().errors[0]));
    for (const suite of [module, ...module.children.allSuites()]) {
      const title = suite.fullName ?? 'Outside its tests';
      errors.push(...suite.errors().map((error) => describeError(title, error)));
    }
    const passed = [...module.children.allTests('passed')].length;
    const skipReasons = [...module.children.allTests('skipped')].flatMap(
      (test) => test.result().note ?? [],
    );
    log('ended', module.moduleId, { passed, failed: failedTests.length, errors, skipReasons });
  }

  onTestRunEnd(_modules, unhandledErrors) {
    for (const error of unhandledErrors) {
      log('unhandled', error.VITEST_TEST_PATH, {
        errors: [describeError('Unhandled error', error)],
      });
    }
  }
}
