/**
 * Random histories of values around the thresholds of packing and lending. A server that packs after
 * each command must answer like one that never does. Meanwhile its blocks move, and a replica syncs
 * again and again, so most steps run during a snapshot.
 */
import { afterEach, expect, test, vi } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { atOnce } from '../../../src/datastructs/work.js';
import { defragment } from '../../../src/keyspace/defrag/pass.js';
import { Keyspace } from '../../../src/keyspace/keyspace.js';
import { isObject } from '../../../src/keyspace/kinds.js';
import { Opened } from '../../support/opened.js';
import { ask } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const SEED = Number(process.env.MEMORY_SEED ?? 1);
const STEPS = Number(process.env.HISTORY_STEPS ?? 30_000);
const SYNC_EVERY = 250;
const DATABASES = 3;
const RESTORE =
  "local\td=redis.call('DUMP',KEYS[1])\treturn(d)and(redis.call('RESTORE',KEYS[2],0,d,'REPLACE'))";
const opened = new Opened();
const started = new WeakSet();

afterEach(() => void vi.restoreAllMocks());

async function start(options) {
  const clocks = vi.spyOn(Keyspace.prototype, 'setClock');
  const client = await opened.start({
    'enable-debug-command': 'yes',
    databases: DATABASES,
    ...options,
  });
  const keyspace = [...new Set(clocks.mock.contexts)].find((one) => !started.has(one));
  started.add(keyspace);
  return Object.assign(client, { keyspace });
}

function requestOf(random, step) {
  const pick = (...all) => all[random(all.length)];
  const many = (count, make) => Array.from({ length: count }, (_, i) => make(i)).join(' ');
  const text = 'v'.repeat(pick(1, 30, 300, 30_000, 30_000));
  const count = pick(1, 1, 5, 600);
  const [group, consumer] = [`g${random(2)}`, `c${random(30)}`.repeat(pick(1, 40))];
  const byType = {
    stream: (k) =>
      pick(
        `XADD ${k} ${step}-1 f ${text}`,
        `XADD ${k} ${step}-1 f ${text}`,
        `XTRIM ${k} MAXLEN 1`,
        `XGROUP CREATE ${k} ${group} 0 MKSTREAM`,
        `XGROUP DESTROY ${k} g0`,
        `XREADGROUP GROUP ${group} ${consumer} COUNT 1 STREAMS ${k} >`,
        `XGROUP DELCONSUMER ${k} ${group} ${consumer}`,
        `XAUTOCLAIM ${k} ${group} ${consumer} 0 0 JUSTID`,
        `XDEL ${k} ${many(50, (i) => `${Math.abs(step - i)}-1`)}`,
        `XLEN ${k}`,
        `XINFO GROUPS ${k}`,
        `XINFO STREAM ${k}`,
        `XPENDING ${k} ${group}`,
      ),
    json: (k) =>
      pick(
        `JSON.SET ${k} $ []`,
        `JSON.ARRAPPEND ${k} $ "${text}"`,
        `JSON.ARRPOP ${k}`,
        `JSON.GET ${k}`,
      ),
    series: (k) =>
      pick(
        `TS.ADD ${k} ${1000 * step} 1.5 CHUNK_SIZE 128 LABELS a b n ${random(3)}`,
        `TS.MADD ${many(count, (i) => `${k} ${1000 * step + i} ${random(99)}`)}`,
        `TS.DEL ${k} 0 ${990 * step}`,
        `TS.RANGE ${k} - + AGGREGATION sum 100000`,
        `TS.QUERYINDEX n=${random(3)}`,
      ),
    array: (k) =>
      pick(
        `ARSET ${k} ${random(9)} ${text}`,
        `ARINSERT ${k} ${many(count, String)}`,
        `ARDELRANGE ${k} 2 9999`,
        `ARSCAN ${k} 0 99`,
      ),
    bloom: (k) =>
      pick(`BF.INSERT ${k} CAPACITY 4 ITEMS ${many(count, (i) => step + i)}`, `BF.CARD ${k}`),
    cuckoo: (k) =>
      pick(`CF.ADD ${k} ${random(9)}`, `CF.DEL ${k} ${random(9)}`, `CF.COUNT ${k} ${random(9)}`),
    cms: (k) => pick(`CMS.INITBYDIM ${k} ${text.length} 2`, `CMS.INCRBY ${k} ${random(9)} 1`),
    topk: (k) =>
      pick(`TOPK.RESERVE ${k} 3 999 1 0.9`, `TOPK.ADD ${k} ${text}`, `TOPK.LIST ${k} WITHCOUNT`),
    digest: (k) =>
      pick(`TDIGEST.CREATE ${k}`, `TDIGEST.ADD ${k} ${many(count, String)}`, `TDIGEST.MAX ${k}`),
    hash: (k) =>
      pick(
        `HSET ${k} ${many(2 * count, (i) => step + i)}`,
        `HSET ${k} ${random(3)} ${text}`,
        `HDEL ${k} ${many(count, (i) => step - i)} ${random(3)}`,
        `HEXPIREAT ${k} 9999999999 FIELDS 1 ${random(9)}`,
        `HMGET ${k} 0 ${step}`,
      ),
    set: (k) =>
      pick(
        `SADD ${k} ${text} ${many(count, (i) => step + i)}`,
        `SREM ${k} ${text} ${many(count, (i) => step - i)}`,
        `SUNIONSTORE ${k} set0 set1`,
        `SMOVE set0 set1 ${step}`,
        `ZINTERSTORE zset0 2 ${k} zset1`,
      ),
    zset: (k) =>
      pick(
        `ZADD ${k} ${many(2 * count, (i) => step + i)}`,
        `ZPOPMIN ${k} ${count}`,
        `ZRANK ${k} ${step}`,
      ),
  };
  const type = pick('stream', 'stream', 'stream', 'hash', 'set', ...Object.keys(byType));
  const [key, other, db] = [type + random(2), type + random(2), random(DATABASES)];
  if (random(150) === 0) return pick('FLUSHDB ASYNC', 'FLUSHDB', 'FLUSHDB', 'FLUSHALL');
  if (random(4) > 0) return byType[type](key);
  return pick(
    `MOVE ${key} ${db}`,
    `MOVE ${key} ${db}`,
    `COPY ${key} ${other} DB ${db} REPLACE`,
    `RENAME ${key} ${other}`,
    `EVAL ${RESTORE} 2 ${key} ${other}`,
    `EXPIREAT ${key} 9999999999`,
    `PERSIST ${key}`,
    `TYPE ${key}`,
    `SELECT ${db}`,
    pick(`DEL ${key}`, `SWAPDB 0 ${db}`),
  );
}

/** A pass for which every block is in a sparse segment. */
function moveAllBlocks({ databases }) {
  const spies = [
    vi.spyOn(Arena.prototype, 'isLeaving').mockReturnValue(true),
    vi.spyOn(Arena.prototype, 'sparseBytes').mockReturnValue(1),
    vi.spyOn(Arena.prototype, 'touchedIn').mockReturnValue(2 ** 25),
    vi.spyOn(Arena.prototype, 'wastedBytes', 'get').mockReturnValue(2 ** 30),
    ...['beginEmptying', 'endEmptying'].map((name) =>
      vi.spyOn(Arena.prototype, name).mockReturnValue(undefined),
    ),
  ];
  const counts = { hits: 0, misses: 0 };
  atOnce(defragment(databases, 2 ** 30, counts));
  for (const spy of spies) spy.mockRestore();
  return counts.hits;
}

/** Checks that a pass skips a packed value only after looking at each block that it would move. */
function countSkipped({ databases }) {
  const spy = vi.spyOn(Arena.prototype, 'isLeaving').mockReturnValue(false);
  let skipped = 0;
  for (const db of databases)
    for (let e = 1; e < db.dict.entryTop; e++) {
      spy.mockClear();
      if (!db.dict.isUsed(e) || !isObject(db.kind(e)) || !db.content.packed.staysInPlace(e))
        continue;
      const listed = spy.mock.calls.flat();
      atOnce(db.peekObject(e).evacuate(100));
      expect(new Set(spy.mock.calls.flat())).toEqual(new Set(listed));
      skipped++;
    }
  spy.mockRestore();
  return skipped;
}

test('packed and lent values behave like any others, and leave nothing behind', async () => {
  const random = seeded(SEED);
  const master = await start({ 'rdb-key-save-delay': 500 });
  const replica = await start({ debugArena: false });
  const plain = await start({ debugArena: false });
  plain.keyspace.openValues.add = () => {};
  const seen = { moved: 0, packed: 0, lent: 0, saving: 0, skipped: 0 };
  for (let step = 0; step < STEPS; step++) {
    if (step % SYNC_EVERY === 0)
      await replica.run('REPLICAOF NO ONE', `REPLICAOF 127.0.0.1 ${master.port}`);
    const request = requestOf(random, step + 1);
    const [ours, theirs] = await Promise.all([ask(master, request), ask(plain, request)]);
    expect(ours, `step ${step}: ${request.slice(0, 80)}`).toBe(theirs);
    expect(ours).not.toContain('internal error');
    if (step % 10 === 0) seen.skipped += countSkipped(master.keyspace);
    if (random(100) === 0) seen.moved += moveAllBlocks(master.keyspace);
    for (const { content, cut, loans } of master.keyspace.databases) {
      seen.packed += content.packed.counts[0];
      seen.lent += loans.size;
      seen.saving += Number(cut !== undefined);
    }
    if ((step + 1) % SYNC_EVERY !== 0) continue;
    await master.run('INCR syncs', 'WAIT 1 0');
    expect(await replica.ask('DEBUG DIGEST')).toBe(await master.ask('DEBUG DIGEST'));
  }
  expect(Object.values(seen)).not.toContain(0);
  const { databases, meter } = master.keyspace;
  for (const db of databases)
    for (let e = 1; e < db.dict.entryTop; e++) if (db.dict.isUsed(e)) db.remove(e);
  atOnce(master.keyspace.freeDeleted());
  for (const { arena, content } of databases) {
    expect(arena.leaks()).toEqual([]);
    expect([
      arena.usedBytes,
      arena.heldBytes,
      content.objectBytes,
      ...content.packed.counts,
    ]).toEqual(Array(7).fill(0));
  }
  expect(meter.usedBytes).toBe(master.keyspace.usedBytes);
});
