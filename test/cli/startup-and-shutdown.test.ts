// @slow
/** Loading at startup and saving at shutdown, including failures, with the built program. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { showReply } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const SAVING = ['--save', '3600 1'];
const SLOW = ['--key-load-delay', '1000', '--loading-process-events-interval-bytes', '1024'];

let dir: string;
let servers: ServerProcess[];
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'respd-end-'));
  servers = [];
});
afterEach(async () => {
  for (const server of servers) await server.kill();
  rmSync(dir, { recursive: true, force: true });
});

function begin(...args: string[]): ServerProcess {
  const server = ServerProcess.respd(dir, ...args);
  servers.push(server);
  return server;
}

const start = (...args: string[]) => begin(...args).ready();

async function ask(server: ServerProcess, ...words: string[]): Promise<string> {
  const client = await server.connect();
  const reply = showReply(await client.send(...words));
  client.close();
  return reply;
}

/** Writes a dump.rdb with `count` keys. */
async function leaveKeys(count: number): Promise<void> {
  const server = await start('--save', '', '--enable-debug-command', 'yes');
  await ask(server, 'DEBUG', 'POPULATE', String(count), 'key', '500');
  await ask(server, 'SAVE');
  await server.kill();
}

describe('A server that receives SIGTERM', () => {
  test('saves if there are save points, and reloads its keys at the next start', async () => {
    const first = await start(...SAVING);
    await ask(first, 'SET', 'k', 'v');
    expect(await first.kill('SIGTERM')).toEqual({ code: 0, signal: null });
    expect(first.output).toMatch(
      /Saving the final RDB snapshot before exiting\.\n.* DB saved on disk/,
    );
    expect(readdirSync(dir)).toEqual(['dump.rdb']);
    const second = await start(...SAVING);
    expect(await ask(second, 'GET', 'k')).toBe('"v"');
    expect(second.output).toMatch(
      /Server initialized\n(?:.|\n)*DB loaded from disk: (?:.|\n)*Ready to accept/,
    );
  });

  test.each([
    ['save', 'Background saving started', ['save', '1 1']],
    [
      'rewrite',
      'Background append only file rewriting started',
      ['auto-aof-rewrite-min-size', '1'],
    ],
  ])('does not repeat a cancelled %s during the final save', async (_, started, setting) => {
    const server = await start(...SAVING, '--appendonly', 'yes');
    await ask(server, 'MSET', ...'abcdefghij'.split('').flatMap((key) => [key, 'v']));
    await ask(server, 'CONFIG', 'SET', 'rdb-key-save-delay', '100000', ...setting);
    await server.logs(new RegExp(started));
    expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
    expect(server.output.split('Saving the final RDB snapshot')[1]).not.toContain(started);
  });

  test('fsyncs the AOF, and loads it instead of dump.rdb at the next start', async () => {
    const first = await start('--appendonly', 'yes', '--save', '');
    await ask(first, 'SET', 'k', 'v');
    await first.kill('SIGTERM');
    expect(first.output).toContain('Calling fsync() on the AOF file.');
    await leaveKeys(1);
    const second = await start('--appendonly', 'yes', '--save', '');
    expect(await ask(second, 'KEYS', '*')).toBe('["k"]');
  });

  test('keeps running if it cannot save, unless shutdown-on-sigterm is force', async () => {
    const server = await start(...SAVING);
    mkdirSync(join(dir, 'dump.rdb'));
    process.kill(server.pid, 'SIGTERM');
    await server.logs(/Errors trying to shut down the server/);
    expect(server.output).toContain("Error trying to save the DB, can't exit.");
    expect(await ask(server, 'SHUTDOWN')).toMatch(/Errors trying to SHUTDOWN\. Check logs\./);
    expect(await ask(server, 'SET', 'a', 'b')).toBe('+OK');
    await ask(server, 'CONFIG', 'SET', 'shutdown-on-sigterm', 'force');
    expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
    expect(readdirSync(dir)).toEqual(['dump.rdb']);
  });

  test('while loading exits without overwriting the RDB file', async () => {
    await leaveKeys(5000);
    const before = readFileSync(join(dir, 'dump.rdb'));
    const server = begin(...SAVING, ...SLOW);
    await server.logs(/RDB memory usage when created/);
    expect(await ask(server, 'GET', 'key:1')).toContain('LOADING Redis is loading the dataset');
    expect(await server.kill('SIGTERM')).toEqual({ code: 0, signal: null });
    expect(server.output).toContain(
      'Received shutdown signal during loading, scheduling shutdown.',
    );
    expect(server.output).not.toContain('Ready to accept');
    expect(readFileSync(join(dir, 'dump.rdb')).equals(before)).toBe(true);
  });
});

describe('The BGSAVE worker', () => {
  test('has a lower priority than the server, also in its autogroup where Linux has one', async () => {
    const server = await start('--save', '', '--rdb-key-save-delay', '100000');
    await ask(server, 'MSET', ...'abcdefghij'.split('').flatMap((key) => [key, 'v']));
    await ask(server, 'BGSAVE');
    const tempFile = () => readdirSync(dir).find((name) => name.startsWith('temp-'));
    await expect.poll(tempFile).toBeDefined();
    const pid = Number(/\d+/.exec(tempFile()!)![0]);
    const lower = Math.min(getPriority(server.pid) + 5, 19);
    expect(getPriority(pid)).toBe(lower);
    const session = `/proc/${pid}/autogroup`;
    if (existsSync(session)) {
      expect(readFileSync(session, 'latin1')).toMatch(new RegExp(`nice ${lower}\n$`));
    }
  });
});

describe('A second SIGINT', () => {
  test('exits once it cannot be a copy of the first, and removes the partial RDB file', async () => {
    const server = await start(...SAVING, '--rdb-key-save-delay', '100000');
    for (let i = 0; i < 600; i++) await ask(server, 'SET', `k${i}`, 'v');
    process.kill(server.pid, 'SIGINT');
    await server.logs(/Saving the final RDB snapshot/);
    const half = join(dir, `temp-${server.pid}.rdb`);
    await expect.poll(() => existsSync(half)).toBe(true);
    const pressing = setInterval(() => server.kill('SIGINT'), 100);
    expect(await server.ended.finally(() => clearInterval(pressing))).toEqual({
      code: 1,
      signal: null,
    });
    expect(server.output).toContain('You insist... exiting now.');
    expect(readdirSync(dir).filter((name) => name !== 's')).toEqual([]);
  });
});

describe('SHUTDOWN', () => {
  test('during loading exits without saving', async () => {
    await leaveKeys(5000);
    const server = begin(...SAVING, ...SLOW);
    await server.logs(/RDB memory usage when created/);
    const client = await server.connect();
    client.write('SHUTDOWN', 'SAVE');
    expect(await server.ended).toEqual({ code: 0, signal: null });
    expect(server.output).not.toContain('Saving the final RDB snapshot');
  });

  test('kills a running BGSAVE and removes its temporary file', async () => {
    const server = await start('--save', '', '--rdb-key-save-delay', '10000000');
    await ask(server, 'SET', 'a', 'b');
    await ask(server, 'SET', 'b', 'b');
    await ask(server, 'BGSAVE');
    await server.logs(/Background saving started by pid/);
    const client = await server.connect();
    client.write('SHUTDOWN');
    expect(await server.ended).toEqual({ code: 0, signal: null });
    expect(server.output).toContain('There is a child saving an .rdb. Killing it!');
    expect(readdirSync(dir)).toEqual([]);
  });
});

describe('A start with a corrupt RDB file', () => {
  test('exits with status 1 and logs the error and its offset', async () => {
    await leaveKeys(10);
    const path = join(dir, 'dump.rdb');
    const bytes = readFileSync(path);
    bytes[bytes.length - 3]! ^= 1;
    writeFileSync(path, bytes);
    const server = begin(...SAVING);
    expect(await server.ended).toEqual({ code: 1, signal: null });
    expect(server.output).toMatch(/Internal error in RDB reading offset \d+ .*RDB CRC error/);
    expect(server.output.trimEnd()).toMatch(/Terminating server after rdb file reading failure\.$/);
    expect(readFileSync(path).equals(bytes)).toBe(true);
  });
});
