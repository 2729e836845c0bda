/** A host process that may not or cannot fork, with a server large enough to want its launcher shell. */
import { execFile } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();

/**
 * A host program that prints its number of spawn calls. Its argument is the server's options plus
 * `failsFork`.
 */
const HOST = `
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
const { failsFork, ...options } = JSON.parse(process.argv[1]);
const { spawn } = childProcess;
let spawns = 0;
childProcess.spawn = (...args) => {
  spawns++;
  if (failsFork) throw Object.assign(new Error('spawn ENOMEM'), { code: 'ENOMEM', syscall: 'spawn' });
  return spawn(...args);
};
syncBuiltinESMExports();
process.on('warning', ({ code }) => code === 'RESPD_BACKGROUND_ERROR' && process.exit(2));
const { createServer } = await import('${pathToFileURL(distFile('index.js'))}');
const server = await createServer({ clock: 'manual', ...options });
for (let i = 0; i < 40; i++) server.call('SET', 'k' + i, Buffer.alloc(1 << 20));
server.advance(1000);
await new Promise(setImmediate);
console.log(JSON.stringify({ keys: server.keys().length, spawns }));
await server.close();
`;

async function runHost(options: object, ...flags: string[]): Promise<unknown> {
  const args = [...flags, '--input-type=module', '-e', HOST, JSON.stringify(options)];
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}

const attempts = process.platform === 'linux' ? 1 : 0;

test('a server without files starts no child', async () => {
  expect(await runHost({})).toEqual({ keys: 40, spawns: 0 });
});

test('a failing fork does not crash the host', async () => {
  const outcome = await runHost({ dir: opened.folder(), appendonly: false, failsFork: true });
  expect(outcome).toEqual({ keys: 40, spawns: attempts });
});

test('a spawn denied by the permission model does not crash the host', async () => {
  const outcome = await runHost(
    { dir: opened.folder(), appendonly: false },
    '--permission',
    '--allow-fs-read=*',
    '--allow-net',
  );
  expect(outcome).toEqual({ keys: 40, spawns: attempts });
});
