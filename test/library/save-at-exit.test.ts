// @slow
/** The servers of Vite and Jest save when their process ends without closing them. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const SAVES = { dir: '.', save: '3600 1' };
const load = (name: string) => `require(${JSON.stringify(distFile(name))})`;
const VITE = `${load('vite.cjs')}.respd(options).configureServer({
  config: { plugins: [], logger: { info: console.error } },
})`;
const JEST = `Promise.resolve(${load('jest.cjs')}).then((setup) =>
  (setup.default ?? setup)({}, { testEnvironmentOptions: { respd: options } }))`;

/** Runs the setup in a process, writes a key, and ends the process. */
async function run(setup: string, options: object, end: string) {
  const cwd = opened.folder();
  writeFileSync(
    join(cwd, 'app.cjs'),
    `const options = ${JSON.stringify(options)};
    ${setup}.then(() => console.log(process.env.REDIS_URL));
    process.stdin.on('data', () => process.exit());`,
  );
  const child = spawn(process.execPath, ['app.cjs'], { cwd });
  opened.keep({ close: () => child.kill('SIGKILL') });
  const errors = child.stderr.toArray();
  const [url] = await once(createInterface(child.stdout), 'line');
  const redis = opened.redis({ url });
  await redis.set('session', 'ann');
  redis.disconnect();
  if (end === 'process.exit') child.stdin.write('\n');
  else if (end === 'its last task') child.stdin.end();
  else child.kill(end as NodeJS.Signals);
  const [code, signal] = await once(child, 'exit');
  const dump = join(cwd, 'dump.rdb');
  const isSaved = existsSync(dump) && readFileSync(dump, 'latin1').includes('session');
  return { isSaved, status: signal ?? code, errors: (await errors).join('') };
}

describe.skipIf(process.platform === 'win32')('with save points', () => {
  test.each(['SIGINT', 'SIGTERM', 'SIGHUP'])('Vite saves, and still dies of %s', async (end) => {
    expect(await run(VITE, SAVES, end)).toMatchObject({ isSaved: true, status: end });
  });

  test.each([
    ['Vite', 'process.exit', VITE],
    ['Jest', 'process.exit', JEST],
    ['Jest', 'its last task', JEST],
  ])('%s saves at %s', async (_, end, setup) => {
    expect(await run(setup, SAVES, end)).toMatchObject({ isSaved: true, status: 0 });
  });
});

test.each([
  ['Vite', VITE],
  ['Jest', JEST],
])('without save points, %s leaves a folder of fixtures alone', async (_, setup) => {
  const options = { dir: '.', files: true };
  expect(await run(setup, options, 'process.exit')).toMatchObject({ isSaved: false, status: 0 });
});

test("Vite's plugin prints the address without the password", async () => {
  const { errors } = await run(VITE, { requirepass: 'hunter2' }, 'process.exit');
  expect(errors).toMatch(/listening on redis:\/\/127\.0\.0\.1:\d+\n/);
});
