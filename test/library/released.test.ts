// @slow
/** Everything that programs written for an earlier release could use still exists. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as library from '../../src/index.js';
import { findDirective } from '../../src/server/config/directives/index.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { spawnSync } from '../support/run-sync.js';
import { RELEASED } from './released.js';

const opened = new Opened();

test('the released exports, options and members still exist', async () => {
  expect(Object.keys(library)).toEqual(expect.arrayContaining(RELEASED.exports));
  const log = { debug() {}, verbose() {}, notice() {}, warning() {} };
  const server = await opened.server({ ...(RELEASED.options as library.CreateServerOptions), log });
  expect(RELEASED.members.filter((name) => !(name in server))).toEqual([]);
});

test('the released directives are still known', () => {
  expect(RELEASED.directives.filter((name) => findDirective(name) === undefined)).toEqual([]);
});

test('the released routes and metrics are still served', async () => {
  const server = await opened.server({ 'http-port': 'any' });
  const get = (path: string) => fetch(`http://127.0.0.1:${server.httpPort}${path}`);
  const answers = await Promise.all(RELEASED.routes.map(async (path) => (await get(path)).status));
  expect(answers).toEqual(RELEASED.routes.map(() => 200));
  const text = await (await get('/metrics')).text();
  expect(RELEASED.metrics.filter((name) => !text.includes(`# TYPE redis_${name} `))).toEqual([]);
});

test('the released command-line flags are still accepted', () => {
  const file = join(opened.folder(), 'log.aof');
  writeFileSync(file, '#TS:1700000000\r\n*1\r\n$4\r\nPING\r\n');
  const rest = { '--truncate-to-timestamp': ['1800000000', file], '--fix': [file] };
  for (const [program, flags] of Object.entries(RELEASED.flags)) {
    for (const flag of flags) {
      const args = program === 'main.js' ? [] : (rest[flag as keyof typeof rest] ?? [file]);
      const { stdout, stderr } = spawnSync(process.execPath, [distFile(program), flag, ...args]);
      expect(`${flag}: ${stdout}${stderr}`).not.toMatch(/usage: |unknown|bad directive/i);
    }
  }
});
