/**
 * Programs that were written for the last release still work: its manual's examples and the tests of its
 * library, runner setups, command line and HTTP routes run against today's package.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { relative, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { EXCEPTIONS, NOT_RUN } from './exceptions.js';
import { checkout, RELEASES } from './releases.js';

const TIMEOUT_MS = 30 * 60_000;
/** `npm run test:long` installs these. */
const LIBRARIES = 'test/libraries/node_modules';

const [{ commit, version }] = RELEASES;

describe(`release ${version}`, () => {
  const path = checkout(commit);

  /** Replaces all of the release's code with today's. */
  function installPackage(): void {
    for (const name of ['src', 'bin']) rmSync(path(name), { recursive: true });
    for (const name of ['dist', 'bin']) cpSync(name, path(name), { recursive: true });
    const manifest = JSON.parse(readFileSync('package.json', 'utf8'));
    writeFileSync(path('package.json'), JSON.stringify({ ...manifest, scripts: {} }));
    symlinkSync(resolve(LIBRARIES), path(LIBRARIES));
    for (const name of NOT_RUN) writeFileSync(path('test/package', `${name}.ts`), '');
  }

  /** @returns the error of each test that has run, or '' if it has passed */
  async function runTests(signal: AbortSignal): Promise<Map<string, string>> {
    const report = path('report.json');
    const config = resolve('test/releases/vitest.config.ts');
    const args = ['run', '--config', config, '--reporter=json', '--outputFile', report];
    const child = spawn(path('node_modules/.bin/vitest'), args, { cwd: path(), signal });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (data) => (output += data));
    await once(child, 'exit');
    expect(existsSync(report), output).toBe(true);
    const results = new Map<string, string>();
    for (const file of JSON.parse(readFileSync(report, 'utf8')).testResults) {
      const name = relative(path('test'), file.name);
      const failed = file.assertionResults.filter(({ status }) => status === 'failed');
      for (const { fullName, status } of file.assertionResults)
        if (status === 'passed') results.set(`${name}: ${fullName}`, '');
      for (const { failureMessages, fullName } of failed)
        results.set(`${name}: ${fullName}`, failureMessages.join('\n'));
      if (file.message || (file.status === 'failed' && failed.length === 0))
        results.set(name, file.message || 'A hook has failed.');
    }
    return results;
  }

  test('its tests pass, except for those that are listed', { timeout: TIMEOUT_MS }, async ({
    signal,
  }) => {
    installPackage();
    const results = await runTests(signal);
    const expected = Object.keys(EXCEPTIONS);
    console.log(`${version}: ${results.size} tests, ${expected.length} exceptions`);
    const failed = [...results].filter(([, error]) => error);
    expect(failed.filter(([name]) => !expected.some((one) => name.startsWith(one)))).toEqual([]);
    expect(
      expected.filter((one) => !failed.some(([name]) => name.startsWith(one))),
      'unneeded exceptions',
    ).toEqual([]);
    expect([...results.keys()]).toContainEqual(expect.stringContaining('examples of README.md'));
  });
});
