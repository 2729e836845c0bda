/**
 * A synchronous group beside servers that do not know groups: its files, its stream and its handshake.
 * Then the upgrade of a group of 0.10.0, whose members had no marks, no ID and no AOF by default.
 */
import { readdirSync, readFileSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { infoField } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { findRedisServer } from '../support/real-redis.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { say, text } from '../support/resp-client.js';
import { execFileSync } from '../support/run-sync.js';
import { ServerProcess } from '../support/server-process.js';
import { until } from '../support/wait.js';
import { checkout, RELEASES } from './releases.js';

const opened = new Opened();

/** Builds a release for the current suite. @returns its command */
function built(release: string): () => string[] {
  const path = checkout(RELEASES.find(({ version }) => version === release)!.commit);
  beforeAll(() => void execFileSync(process.execPath, [path('scripts/build.mjs'), '--no-types']));
  return () => [process.execPath, path('dist/main.js')];
}

async function pair(options = {}) {
  const start = (seat: number, more = {}) =>
    opened.start({ ...options, ...more, dir: opened.folder(), 'synchronous-group': `g ${seat} 2` });
  const master = await start(1);
  const second = await start(2, { replicaof: `127.0.0.1 ${master.port}` });
  await master.run('RPUSH l a', 'LLEN l');
  return { master, second };
}

describe.skipIf(lacksSuccessors()).each([
  ['respd 0.9.0', built('0.9.0')],
  ['the Redis in PATH', () => [findRedisServer()!]],
  ['Redis 8.8', () => [successorProgram('REDIS_8_SERVER')]],
  ['Valkey', () => [successorProgram('VALKEY_SERVER')]],
])('%s', (_, command) => {
  const other = async (dir: string, ...args: string[]) =>
    (await opened.process(ServerProcess.other(command(), dir, ...args)))[0];
  // Debian's Redis 7.0 reads no later version.
  const FORMAT = { 'rdb-version': '10' };

  test.each([
    ['RDB files', 'no', { save: '60 1' }],
    ['AOFs', 'yes', { appendonly: true }],
    ['AOFs without a preamble', 'yes', { appendonly: true, 'aof-use-rdb-preamble': false }],
  ])("opens the members' %s", async (_, appendonly, options) => {
    const members = await pair({ ...FORMAT, ...options });
    const { master } = members;
    for (const { field, run } of appendonly === 'yes' ? Object.values(members) : []) {
      await run('BGREWRITEAOF');
      await expect.poll(() => field('aof_rewrite_in_progress')).toBe(0);
    }
    await master.run('RPUSH l b', 'LLEN l');
    for (const { dir, server } of Object.values(members)) {
      await server.close();
      const client = await other(dir!, '--appendonly', appendonly);
      expect(await say(client, 'LRANGE l 0 -1')).toBe('["a" "b"]');
    }
  });

  test('follows the master, but confirms nothing', async () => {
    const { master, second } = await pair({ ...FORMAT, 'repl-diskless-sync-delay': 0 });
    const replica = await other(opened.folder(), '--replicaof', '127.0.0.1', `${master.port}`);
    await master.run('RPUSH l b');
    await expect.poll(() => say(replica, 'LLEN l')).toBe(':2');
    await second.server.close();
    await expect
      .poll(master.info)
      .toMatch(/group_waiting:.*Seat 2 has not joined.*is not a member/);
  });

  test('as a master, does not replace the data of a member', async () => {
    const { second } = await pair();
    const port = await freePort();
    const master = await other(opened.folder(), '--port', `${port}`, '--bind', '127.0.0.1');
    await second.run(`REPLICAOF 127.0.0.1 ${port}`);
    await expect.poll(second.info).toContain('master_sync_error:The master is in no synchronous');
    expect(await second.ask('LLEN l')).toBe(':1');
    expect(await text(master, 'INFO stats')).toContain('sync_full:0');
  });
});

/** A seat, with the folder and the port that its processes share. */
class Seat {
  process!: ServerProcess;
  readonly dir = opened.folder();

  constructor(
    private readonly number: number,
    private readonly port: number,
  ) {}

  async start(command: string[], master: Seat, options: string[]): Promise<void> {
    const args = [
      ...['--port', `${this.port}`, '--bind', '127.0.0.1', '--repl-diskless-sync-delay', '0'],
      ...['--synchronous-group', 'g', `${this.number}`, '3', ...options],
      ...(master === this ? [] : ['--replicaof', '127.0.0.1', `${master.port}`]),
    ];
    const process = ServerProcess.other(command, this.dir, ...args);
    opened.keep({ close: () => process.kill() });
    this.process = await process.ready();
  }

  async stop(): Promise<void> {
    expect(await this.process.kill('SIGTERM')).toEqual({ code: 0, signal: null });
  }

  /** @returns the reply, or why there is none */
  async text(request: string): Promise<string> {
    const client = await this.process.connect().catch(() => undefined);
    const reply = await (client ? text(client, request).catch(String) : 'no connection');
    client?.close();
    return reply;
  }

  async field(name: string): Promise<string | undefined> {
    return infoField(await this.text('INFO replication'), name);
  }
}

describe('a group of 0.10.0', () => {
  const old = built('0.10.0');
  const today = () => [process.execPath, distFile('main.js')];
  const AOF = ['--appendonly', 'yes'];
  const SETTINGS: [string, string[]][] = [
    ['its defaults', []],
    ['an AOF', AOF],
  ];

  async function threeSeats(): Promise<Seat[]> {
    const port = await freePort(3);
    return [1, 2, 3].map((number) => new Seat(number, port + number - 1));
  }

  const acknowledged = (master: Seat, members: number) =>
    expect.poll(() => master.field('group_acknowledging_members')).toBe(`${members}`);

  /** The first is the master. */
  async function start(seats: Seat[], command: string[], options: string[]): Promise<void> {
    await Promise.all(seats.map((seat) => seat.start(command, seats[0], options)));
    await acknowledged(seats[0], seats.length - 1);
  }

  /** Runs the old release for one write. */
  async function runOld(seats: Seat[], options: string[], request: string): Promise<void> {
    await start(seats, old(), options);
    expect(await seats[0].text(request)).toMatch(/^[+:]/);
    for (const seat of seats) await seat.stop();
  }

  async function expectUpgraded(seats: Seat[]): Promise<void> {
    const all = (name: string) => Promise.all(seats.map((seat) => seat.field(name)));
    await expect.poll(() => seats[0].field('group_id')).toBeDefined();
    const id = await seats[0].field('group_id');
    await expect.poll(() => all('group_id')).toEqual([id, id, id]);
    await expect.poll(() => all('group_durable')).toEqual(['1', '1', '1']);
    await acknowledged(seats[0], 2);
  }

  /** Appends numbers to a list until it is closed. */
  function startWriter(master: Seat) {
    const written: string[] = [];
    let isClosed = false;
    const loop = async () => {
      for (let serial = 0; !isClosed; serial++)
        if (/^:\d/.test(await master.text(`RPUSH l ${serial}`))) written.push(`${serial}`);
    };
    const ended = loop();
    return opened.keep({
      written,
      served() {
        const wanted = written.length + 20;
        return until(() => written.length >= wanted, { intervalMs: 10 });
      },
      close() {
        isClosed = true;
        return ended;
      },
    });
  }

  describe.each(SETTINGS)('with %s', (_, options) => {
    test.each(['last', 'first'])('upgrades while it serves, the master %s', async (order) => {
      const seats = await threeSeats();
      const [master, ...replicas] = seats;
      await start(seats, old(), options);
      const writer = startWriter(master);
      await writer.served();
      for (const seat of order === 'first' ? seats : seats.toReversed()) {
        await seat.stop();
        if (seat !== master) await writer.served();
        await seat.start(today(), master, options);
        await acknowledged(master, 2);
        await writer.served();
      }
      await expectUpgraded(seats);
      await writer.served();
      await Promise.all(seats.map(({ process }) => process.kill()));
      await writer.close();
      await start(replicas, today(), options);
      const list = (await replicas[0].text('LRANGE l 0 -1')).split(' ');
      const written = new Set(writer.written);
      expect(list.filter((serial) => written.has(serial))).toEqual(writer.written);
      expect(await replicas[0].text('SET k v')).toBe('+OK');
    });

    test('opens whole after a shutdown of all', async () => {
      const seats = await threeSeats();
      await runOld(seats, options, 'RPUSH l a b');
      await start(seats, today(), options);
      await expectUpgraded(seats);
      for (const seat of seats) expect(await seat.text('LRANGE l 0 -1')).toBe('a b');
    });
  });

  test('loads the RDB file beside an AOF from long ago, and keeps that AOF', async () => {
    const seats = await threeSeats();
    const filesIn = (...path: string[]) =>
      readdirSync(join(...path)).map((name) => join(...path, name));
    const contents = (...path: string[]) => filesIn(...path).map((file) => readFileSync(file));
    await runOld(seats, AOF, 'SET k stale');
    const stale = seats.map(({ dir }) => contents(dir, 'appendonlydir'));
    for (const { dir } of seats)
      for (const file of filesIn(dir, 'appendonlydir')) utimesSync(file, 1e9, 1e9);
    await runOld(seats, [], 'SET k later');
    // The second start reads the new AOF.
    for (let starts = 0; starts < 2; starts++) {
      await start(seats, today(), []);
      await expectUpgraded(seats);
      for (const seat of seats) expect(await seat.text('GET k')).toBe('later');
      await Promise.all(seats.map(({ process }) => process.kill()));
    }
    expect(seats.map(({ dir }) => contents(dir, 'appendonlydir.unloaded'))).toEqual(stale);
  });
});
