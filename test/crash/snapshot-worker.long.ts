/**
 * Snapshot worker processes: what happens to the save, the server and the directory when the worker
 * or the server is killed. A small server spawns the worker directly, a large one through a shell.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { childrenOf, stateOf } from '../support/children.js';
import { ask, type RespClient } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';

const STARTED = /Background saving started by pid (\d+)/g;
/** The number of keys for a large server. */
const MANY = 400_000;
const POLL = { interval: 20 };

const dirs: string[] = [];
const running: ServerProcess[] = [];

afterEach(async () => {
  await Promise.all(running.splice(0).map((server) => server.kill()));
  for (const dir of dirs.splice(0)) rmSync(dir, { recursive: true, force: true });
});

async function start(...args: string[]): Promise<[ServerProcess, RespClient]> {
  const dir = mkdtempSync(join(tmpdir(), 'respd-worker-'));
  dirs.push(dir);
  const options = ['--save', '3600 1000000', '--enable-debug-command', 'yes', ...args];
  const server = await ServerProcess.respd(dir, ...options).ready();
  running.push(server);
  return [server, await server.connect()];
}

/** Adds keys. For a large server, waits until its cron has started the launcher shell. */
async function populate(server: ServerProcess, client: RespClient, keys: number): Promise<void> {
  await ask(client, `DEBUG POPULATE ${keys} key 100`);
  if (keys < MANY || process.platform !== 'linux') return;
  // The shell forks a child, reports its PID and then sleeps.
  const isReady = (shell: number) => childrenOf(shell).length > 0 && stateOf(shell) === 'S';
  await expect.poll(() => childrenOf(server.pid).some(isReady), POLL).toBe(true);
  // The server has read that report by the end of this round trip.
  await ask(client, 'PING');
}

/** The PID of the last save's worker. */
function lastWorker({ output }: ServerProcess): number {
  return Number([...output.matchAll(STARTED)].at(-1)![1]);
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

async function isSaving(client: RespClient): Promise<boolean> {
  return (await ask(client, 'INFO persistence')).includes('rdb_bgsave_in_progress:1');
}

const files = ({ dir }: ServerProcess) => readdirSync(dir).filter((name) => name.endsWith('.rdb'));

describe('A snapshot worker', () => {
  it.each([
    ['small', 1000],
    ['large', MANY],
  ])('completes repeated BGSAVEs for a %s server', async (_, keys) => {
    const [server, client] = await start();
    await populate(server, client, keys);
    const workers = new Set<number>();
    for (let round = 0; round < 3; round++) {
      await ask(client, `SET round ${round}`);
      await ask(client, 'BGSAVE');
      // Log output arrives asynchronously.
      await expect
        .poll(() => server.output.match(/saving started by pid/g), POLL)
        .toHaveLength(round + 1);
      workers.add(lastWorker(server));
      await ask(client, 'SET round changed');
      await expect.poll(() => isSaving(client), POLL).toBe(false);
      expect(files(server)).toEqual(['dump.rdb']);
      await ask(client, 'DEBUG RELOAD NOSAVE');
      expect(await ask(client, 'GET round')).toBe(`"${round}"`);
      expect(await ask(client, 'DBSIZE')).toBe(`:${keys + 1}`);
    }
    expect(workers.size).toBe(3);
    expect(server.output.match(/Background saving terminated with success/g)).toHaveLength(3);
  });

  it.each([
    ['small', 1000, '100'],
    ['large', MANY, '10'],
  ])('that is killed fails only that BGSAVE of a %s server', async (_, keys, delay) => {
    const [server, client] = await start();
    await populate(server, client, keys);
    await ask(client, `CONFIG SET rdb-key-save-delay ${delay}`);
    await ask(client, 'BGSAVE');
    await expect.poll(() => files(server), POLL).not.toEqual([]);
    process.kill(lastWorker(server), 'SIGKILL');
    await server.logs(/Background saving terminated by signal 9/);
    expect(files(server)).toEqual([]);
    expect(await ask(client, 'PING')).toMatch(/MISCONF/);
    await ask(client, 'CONFIG SET rdb-key-save-delay 0');
    await ask(client, 'BGSAVE');
    await server.logs(/Background saving terminated with success/);
    expect(files(server)).toEqual(['dump.rdb']);
    expect(await ask(client, 'PING')).toBe('+PONG');
  });

  it.runIf(process.platform === 'linux')('starts after the idle shell was killed', async () => {
    const [server, client] = await start();
    await populate(server, client, MANY);
    const [shell] = childrenOf(server.pid);
    process.kill(shell, 'SIGKILL');
    await expect.poll(() => isAlive(shell), POLL).toBe(false);
    await ask(client, 'BGSAVE');
    await expect.poll(() => isSaving(client), POLL).toBe(false);
    expect(await ask(client, 'INFO persistence')).toContain('rdb_last_bgsave_status:ok');
    expect(files(server)).toEqual(['dump.rdb']);
  });

  it.each([
    ['small', 1000, '10000'],
    ['large', MANY, '10'],
  ])(
    'exits when its %s server is killed, and removes its temporary file',
    async (_, keys, delay) => {
      const [server, client] = await start('--rdb-key-save-delay', delay);
      await populate(server, client, keys);
      await ask(client, 'BGSAVE');
      await expect.poll(() => files(server), POLL).not.toEqual([]);
      const worker = lastWorker(server);
      await server.kill();
      await expect.poll(() => isAlive(worker), POLL).toBe(false);
      expect(files(server)).toEqual([]);
      expect(execFileSync('ps', ['-eo', 'args'], { encoding: 'latin1' })).not.toContain(server.dir);
    },
  );
});
