/**
 * Every write command against everything that copies data. The workload (workload.ts) runs while a save, a sync or
 * a migration is half done; then both sides are read back in full (read-back.ts) and must agree.
 *
 * matrix.long.ts runs every case in every scenario, and matrix.test.ts a sample.
 * guard.long.ts checks that the cases cover the command table. MATRIX_SEED picks another seed.
 */
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type CreateServerOptions, createCluster } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { START_MS } from './fixtures.js';
import { readBack, textOf } from './read-back.js';
import { SlotMigration } from './slot-migration.js';
import {
  COMMON,
  expectSame,
  info,
  type Node,
  OTHER_DEFAULTS,
  SLOW_SNAPSHOT,
  Stage,
} from './stage.js';
import { CASES, runStep, Samples, succeed, Workload } from './workload.js';

const SEED = Number(process.env.MATRIX_SEED ?? 1);

/** As in Redis, commands do not carry these: a replica or an AOF replay takes them from its own clock. */
const REPLAYED = { ignored: ['seen-time'] };

/** What a flush is to remove. */
const SOME_OF_EACH = ['RPUSH @list a', 'XADD @stream * f v', 'FT.ALTER @index SCHEMA ADD more TAG'];
/** Cases whose keys no command can rebuild: with them, a rewrite always writes an RDB preamble. */
const NEEDS_PREAMBLE = /@(array|json|tdigest|source)|^JSON/;

interface Shape {
  /** The cases to run; by default all. */
  readonly only?: readonly string[];
  readonly oneDatabase?: boolean;
  readonly oneSlot?: boolean;
}

const halves = <T>(all: readonly T[]) => [
  all.slice(0, all.length >> 2),
  all.slice(all.length >> 2),
];

interface Matrix {
  readonly cases: readonly string[];
  /** Steps on shared keys. */
  readonly randomSteps: number;
  /** Each scenario runs one of this many parts of the cases, and the next scenario the next part. */
  readonly parts?: number;
  /** Directives that the cases need. */
  readonly settings?: CreateServerOptions;
}

/** Defines one test for each scenario. */
export function testScenarios({ cases, randomSteps, parts = 1, settings }: Matrix): void {
  const opened = new Opened();
  let samples: Samples;
  beforeAll(async () => {
    samples = await Samples.make();
  });
  afterAll(() => samples.close());

  const flushes = cases === CASES.flushes;
  let runs = 0;

  /** Each test has a seed of its own, which does not depend on the tests that ran before it. */
  function scenario(title: string, play: (stage: Stage) => Promise<void>, shape: Shape = {}) {
    const { oneDatabase, oneSlot, only = cases } = shape;
    const seed = SEED * 100 + runs++;
    if (only.length === 0 && !flushes) return;
    const part = only.filter((_, i) => i % parts === seed % parts);
    const beside = flushes ? SOME_OF_EACH : oneDatabase ? [] : CASES.databases;
    test(`${title} (seed ${seed})`, async () => {
      const all = [...part, ...beside];
      const workload = new Workload({ seed, cases: all, samples, randomSteps, oneSlot });
      // After a flush, the other cases find no keys.
      if (flushes) for (const step of workload.steps) step.mayFail ||= beside.includes(step.line);
      await play(new Stage(opened, workload, seed, settings));
    });
  }

  const startReplica = (stage: Stage, master: Node, options = {}) =>
    stage.start({
      ...OTHER_DEFAULTS,
      replicaof: { host: '127.0.0.1', port: master.server.port },
      startMs: stage.nowMs + 7000,
      ...options,
    });

  /** Starts a server from a copy of the files, as after a crash: the one that wrote them does not shut down. */
  function restartFrom(stage: Stage, dir: string, options = {}) {
    const copy = opened.folder();
    cpSync(dir, copy, { recursive: true });
    return stage.start({ ...OTHER_DEFAULTS, dir: copy, ...options });
  }

  async function rewriteDuring(stage: Stage, node: Node, work: () => Promise<void>) {
    await stage.until(() => info(node, 'aof_rewrite_in_progress') === '0');
    await succeed(node.client, 'BGREWRITEAOF');
    await work();
    if (!flushes) expect(info(node, 'aof_rewrite_in_progress')).toBe('1');
    await stage.until(() => info(node, 'aof_rewrite_in_progress') === '0');
    expect(info(node, 'aof_last_bgrewrite_status')).toBe('ok');
  }

  scenario('BGSAVE', async (stage) => {
    const dir = opened.folder();
    const node = await stage.startPrepared({ dir, ...SLOW_SNAPSHOT });
    const atCut = await readBack(node.client);
    await succeed(node.client, 'BGSAVE');
    await stage.play(node);
    if (!flushes) expect(info(node, 'rdb_bgsave_in_progress')).toBe('1');
    await stage.until(() => info(node, 'rdb_bgsave_in_progress') === '0');
    // FLUSHALL cancels a save, as in Redis.
    expect(existsSync(join(dir, 'dump.rdb'))).toBe(!flushes);
    if (flushes) return;
    expectSame(
      atCut,
      await readBack((await restartFrom(stage, dir, { startMs: START_MS })).client),
    );
  });

  for (const preamble of [true, false]) {
    const plain = cases.filter(
      (line) => !CASES.modules.includes(line) && !NEEDS_PREAMBLE.test(line),
    );
    scenario(
      `AOF rewrite ${preamble ? 'with' : 'without'} an RDB preamble`,
      async (stage) => {
        const dir = opened.folder();
        const options = { dir, appendonly: true, 'aof-use-rdb-preamble': preamble };
        const node = await stage.startPrepared({ ...options, ...SLOW_SNAPSHOT });
        await rewriteDuring(stage, node, () => stage.play(node));
        const base = readdirSync(join(dir, 'appendonlydir')).findLast((name) =>
          /base\.\w+$/.test(name),
        );
        if (!flushes) expect(base).toMatch(preamble ? /rdb$/ : /aof$/);
        const restarted = await restartFrom(stage, dir, { appendonly: true });
        expect(info(restarted, 'unexpected_error_replies')).toBe('0');
        expectSame(
          await readBack(node.client, REPLAYED),
          await readBack(restarted.client, REPLAYED),
        );
      },
      preamble ? {} : { only: plain, oneDatabase: true },
    );
  }

  scenario('BACKUP, with all cases at once', async (stage) => {
    const node = await stage.startPrepared({ dir: opened.folder(), ...SLOW_SNAPSHOT });
    const state = async () => textOf((await node.client.send('BACKUP', 'STATUS')).items[1]);
    await succeed(node.client, 'BACKUP START');
    await stage.until(async () => (await state()) === 'snapshotting', 1);
    await Promise.all(stage.startAtOnce(node));
    await stage.play(node, stage.workload.sharedSteps);
    expect(await state()).toBe('snapshotting');
    await stage.until(async () => (await state()) === 'incrementing');
    await succeed(node.client, 'BACKUP SEAL');
    const [file] = (await node.client.send('BACKUP', 'LIST')).items.map(textOf);
    const dir = opened.folder();
    cpSync(dirname(file), join(dir, 'appendonlydir'), { recursive: true });
    const restored = await stage.start({ ...OTHER_DEFAULTS, dir, appendonly: true });
    expectSame(await readBack(node.client, REPLAYED), await readBack(restored.client, REPLAYED));
  });

  const plainStreams = cases.filter((line) => line.startsWith('X') && !/IDMP|XNACK/.test(line));
  for (const [title, diskless, shape] of [
    ['by socket', true, {}],
    ['by file', false, {}],
    // Nothing else raises the RDB version then.
    ['by socket, of streams alone', true, { only: plainStreams, oneDatabase: true }],
  ] as const) {
    scenario(
      `full sync ${title}`,
      async (stage) => {
        const options = { dir: opened.folder(), 'repl-diskless-sync': diskless, ...SLOW_SNAPSHOT };
        const master = await stage.startPrepared(options);
        const replica = await startReplica(stage, master);
        await stage.until(() => info(master, 'rdb_bgsave_in_progress') === '1', 1);
        await stage.play(master);
        if (!flushes) expect(info(replica, 'master_link_status')).toBe('down');
        // FLUSHALL cancels the save, and the replica asks again.
        await stage.caughtUp(master, replica, flushes ? undefined : 1);
        expectSame(
          await readBack(master.client, REPLAYED),
          await readBack(replica.client, REPLAYED),
        );
      },
      shape,
    );
  }

  scenario(
    'the replication stream, and a restart of the replica from its own AOF',
    async (stage) => {
      const dir = opened.folder();
      const master = await stage.start();
      const replica = await startReplica(stage, master, {
        dir,
        appendonly: true,
        ...SLOW_SNAPSHOT,
      });
      await stage.caughtUp(master, replica, 1);
      await stage.workload.prepare(master.client);
      await stage.caughtUp(master, replica, 1);
      await rewriteDuring(stage, replica, async () => {
        await stage.play(master);
        await stage.caughtUp(master, replica, 1);
      });
      const expected = await readBack(master.client, REPLAYED);
      expectSame(expected, await readBack(replica.client, REPLAYED));
      const restarted = await restartFrom(stage, dir, { appendonly: true });
      expectSame(expected, await readBack(restarted.client, REPLAYED));
    },
  );

  scenario('failover', async (stage) => {
    const [first, second] = halves(stage.workload.steps);
    const old = await stage.startPrepared();
    const promoted = await startReplica(stage, old, {
      ...settings,
      'ts-retention-policy': 0,
      startMs: stage.nowMs,
    });
    await stage.caughtUp(old, promoted, 1);
    await stage.play(old, first);
    const before = await readBack(old.client, REPLAYED);
    await succeed(old.client, 'FAILOVER');
    await stage.until(() => info(old, 'master_failover_state') === 'no-failover', 1);
    expect(info(promoted, 'role')).toBe('master');
    expectSame(before, await readBack(promoted.client, REPLAYED));
    await stage.play(promoted, second);
    await stage.caughtUp(promoted, old, 0);
    expectSame(await readBack(promoted.client, REPLAYED), await readBack(old.client, REPLAYED));
  });

  scenario('eviction, during a full sync and after it', async (stage) => {
    const master = await stage.startPrepared({
      'maxmemory-policy': 'allkeys-random',
      ...SLOW_SNAPSHOT,
    });
    const replica = await startReplica(stage, master);
    await stage.until(() => info(master, 'rdb_bgsave_in_progress') === '1', 1);
    const steps = stage.workload.steps.map((step) => ({ ...step, mayFail: true }));
    // Any key may be gone, so a blocking command could wait for ever.
    for (const part of halves(steps.filter(({ line }) => !/^B[LRZ]/.test(line)))) {
      const limit = Math.floor(0.8 * Number(info(master, 'used_memory')));
      await succeed(master.client, `CONFIG SET maxmemory ${limit}`);
      await stage.play(master, part);
      await succeed(master.client, 'CONFIG SET maxmemory 0');
      await stage.caughtUp(master, replica, flushes ? undefined : 1);
    }
    expect(Number(info(master, 'evicted_keys'))).toBeGreaterThan(0);
    expectSame(await readBack(master.client, REPLAYED), await readBack(replica.client, REPLAYED));
  });

  scenario(
    'MIGRATE',
    async (stage) => {
      // As in Redis, a DUMP payload does not carry the rules between two series, or a blessing.
      const options = { keysOnly: true, ignored: ['sourceKey', 'rules'], skipped: /LATEST|BLESS/ };
      const source = await stage.startPrepared();
      const target = await stage.start(OTHER_DEFAULTS);
      const mover = await opened.client(source.server);
      const migrateAll = (...more: string[]) =>
        mover.send(
          'MIGRATE',
          '127.0.0.1',
          target.server.port,
          '',
          0,
          1e7,
          ...more,
          'KEYS',
          ...source.server.keys(),
        );
      const before = await readBack(source.client, options);
      const fault = target.server.hang({ command: 'restore' });
      const copied = migrateAll('COPY');
      await target.server.waitFor({ blocked: 1, timeoutMs: 60_000 });
      const [first, ...rest] = stage.workload.steps;
      const held = runStep(source.client, first);
      await source.server.waitFor({ blocked: 2, timeoutMs: 60_000 });
      fault.end();
      expect(textOf(await copied)).toBe('OK');
      await held;
      expectSame(before, await readBack(target.client, options));
      await stage.play(source, rest);
      const after = await readBack(source.client, options);
      target.server.flush();
      expect(textOf(await migrateAll())).toBe('OK');
      expect(source.server.keys()).toEqual([]);
      expectSame(after, await readBack(target.client, options));
    },
    { oneDatabase: true },
  );

  for (const [title, share, oneSlot] of [
    ['half of the slots copied', 0.5, false],
    ['all slots copied', 1, false],
    ['half of one slot copied, and all cases at once', 0.5, true],
  ] as const) {
    scenario(
      `MIGRATESLOTS with ${title}`,
      async (stage) => {
        const options = {
          ...COMMON,
          ...settings,
          startMs: START_MS,
          'cluster-node-timeout': 600_000,
          'cluster-allow-replica-migration': false,
        };
        const cluster = opened.keep(await createCluster({ ...options, masters: 2, replicas: 0 }));
        const migration = await SlotMigration.prepare(stage, cluster);
        await migration.copy(share);
        await (oneSlot ? migration.playAtOnce() : migration.play());
        const read = { ...REPLAYED, keysOnly: true };
        const expected = await readBack(migration.source.client, read);
        await migration.finish(flushes);
        expect(migration.source.server.keys()).toEqual([]);
        expectSame(expected, await readBack(migration.target.client, read));
      },
      { oneDatabase: true, oneSlot },
    );
  }

  scenario("the library's snapshot, restore and restart", async (stage) => {
    const [first, second] = halves(stage.workload.steps);
    const node = await stage.startPrepared();
    await stage.play(node, first);
    const other = await stage.start(OTHER_DEFAULTS);
    const replica = await startReplica(stage, other);
    await stage.caughtUp(other, replica);
    const before = await readBack(node.client);
    const snapshot = node.server.snapshot();
    other.server.restore(snapshot);
    await stage.caughtUp(other, replica, 1);
    expectSame(before, await readBack(other.client));
    expectSame(before, await readBack(replica.client));
    // The clock stands, because restore() counts TTLs from the time at which it is called.
    for (const step of second) await runStep(node.client, step);
    node.server.restore(snapshot);
    expectSame(before, await readBack(node.client));
    await node.server.restart();
    expectSame(before, await readBack(await opened.client(node.server)));
  });
}
