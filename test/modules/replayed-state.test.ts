/** Values whose later writes depend on earlier reads, on saves or on the configuration stay equal on all copies. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ChunkWriter } from '../../src/formats/rdb/chunk-writer.js';
import { sealPayload } from '../../src/formats/rdb/payload.js';
import type { CreateServerOptions } from '../../src/index.js';
import { Nodes } from '../cluster/nodes.js';
import { readCommands } from '../support/aof-file.js';
import { Opened } from '../support/opened.js';
import { ask, type RespClient, run } from '../support/resp-client.js';
import { seeded } from '../support/seeded.js';
import { until } from '../support/wait.js';

const opened = new Opened();
const CREATE = ['TDIGEST.CREATE {bar} COMPRESSION 10', 'TDIGEST.CREATE {bar}2 COMPRESSION 10'];
const QUANTILES = 'TDIGEST.QUANTILE {bar} 0.1 0.3 0.5 0.7 0.9';

const start = opened.starter({ 'enable-debug-command': 'yes' });

function untilInfo(client: RespClient, info: RegExp): Promise<void> {
  return expect.poll(() => ask(client, 'INFO'), { interval: 5 }).toMatch(info);
}

async function replicaOf({ port }: { port: number }, options: CreateServerOptions = {}) {
  const replica = await start({ ...options, replicaof: `127.0.0.1 ${port}` });
  await untilInfo(
    replica,
    /aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0.*master_link_status:up/,
  );
  return replica;
}

/** Adds, reads and merges in turn, and leaves uncompressed nodes. */
async function useDigest(client: RespClient, seed: number): Promise<void> {
  const below = seeded(seed);
  const add = () => `TDIGEST.ADD {bar} ${Array.from({ length: 9 }, () => below(1000)).join(' ')}`;
  const others = [QUANTILES, QUANTILES, 'TDIGEST.MERGE {bar}2 1 {bar}', 'PING'];
  const lines = Array.from({ length: 12 }, () => [add(), others[below(others.length)]!]).flat();
  await client.pipeline([...lines, add()].map((line) => line.split(' ')));
}

test('a t-digest is the same in the AOF of a replica, also across its rewrites', async () => {
  const master = await start();
  const replica = await replicaOf(master, { dir: opened.folder(), appendonly: true });
  await run(master, ...CREATE);
  for (const seed of [1, 2, 3]) {
    await useDigest(master, seed);
    await run(master, 'WAIT 1 0');
    if (seed === 3) break;
    await run(replica, 'BGREWRITEAOF');
    await untilInfo(replica, /aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0/);
  }
  await run(replica, 'DEBUG LOADAOF');
  expect(await ask(replica, QUANTILES)).toBe(await ask(master, QUANTILES));
});

test('a t-digest is the same on the replica of a replica', async () => {
  const master = await start();
  const middle = await replicaOf(master);
  await run(master, ...CREATE);
  await useDigest(master, 1);
  await run(master, 'WAIT 1 0');
  const last = await replicaOf(middle);
  await useDigest(master, 2);
  await run(master, 'SET done 1');
  await expect.poll(() => ask(last, 'EXISTS done'), { interval: 5 }).toBe(':1');
  expect(await ask(last, QUANTILES)).toBe(await ask(master, QUANTILES));
});

test('a t-digest that is used during MIGRATESLOTS is the same on the target and its replica', async () => {
  const nodes = new Nodes(opened);
  const [source, target] = await nodes.masters(2);
  const replica = await nodes.replicaOf(target);
  await run(source.client, ...CREATE);
  await useDigest(source.client, 1);
  // The handover waits for the target's replica.
  await replica.ask('CLIENT PAUSE 100000 WRITE');
  await source.ask(`CLUSTER MIGRATESLOTS SLOTSRANGE 5061 5061 NODE ${target.id}`);
  await until(() => String(target.server.call('INFO', 'keyspace')).includes('keys=2,'));
  await useDigest(source.client, 2);
  const wanted = await source.ask(QUANTILES);
  await run(replica.client, 'CLIENT UNPAUSE', 'READONLY');
  for (const node of [target, replica]) {
    await expect.poll(() => node.ask(QUANTILES), { interval: 5 }).toMatch(/^\[/);
    expect(await node.ask(QUANTILES)).toBe(wanted);
  }
});

test("a series without a duplicate policy follows the master's default on a replica", async () => {
  const master = await start({ 'ts-duplicate-policy': 'sum' });
  const replica = await replicaOf(master, { 'ts-duplicate-policy': 'block' });
  const dumpWith = async (policy: string) => {
    await run(master, 'DEL k', `TS.CREATE k DUPLICATE_POLICY ${policy}`);
    return ((await master.send('DUMP', 'k')) as { bytes: Buffer }).bytes;
  };
  // Only RedisTimeSeries writes such a series: its policy is 0.
  const [payload, other] = [await dumpWith('min'), await dumpWith('max')];
  payload[payload.findIndex((byte, i) => byte !== other[i])] = 0;
  const out = new ChunkWriter(false);
  out.bytes(payload, 0, payload.length - 10);
  await master.send('RESTORE', 'k', 0, sealPayload(out, 9), 'REPLACE');
  await run(master, 'TS.ADD k 1 1', 'TS.ADD k 1 2', 'TS.MADD k 1 4 k 2 1', 'WAIT 1 0');
  expect(await ask(replica, 'TS.RANGE k - +')).toBe('[[:1 +7] [:2 +1]]');
});

test('VADD is propagated without its CAS option, which Redis 8.8 cannot load', async () => {
  const dir = opened.folder();
  const client = await start({ dir, appendonly: true, appendfsync: 'always' });
  await ask(client, 'VADD CAS VALUES 1 1 CAS cas SETATTR CAS CAS');
  const aof = readFileSync(join(dir, 'appendonlydir', 'appendonly.aof.1.incr.aof'));
  expect(readCommands(aof).commands.at(-1)!.join(' ')).toBe('VADD CAS VALUES 1 1 CAS SETATTR CAS');
});
