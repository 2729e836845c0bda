/** Command propagation: the rewritten form, the order, and wrapping in MULTI/EXEC. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { PropagateTo } from '../../../src/server/api/propagation.js';
import { Recorder } from '../../support/recorder.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
let log: Recorder;

beforeEach(async () => {
  rig = new WaitingRig({ save: [] });
  client = rig.connect();
  log = new Recorder();
  rig.server.propagation.feed(log, true);
  expect(await told('FLUSHALL')).toEqual(['SELECT 0', 'FLUSHALL']);
});

afterEach(() => rig.close());

async function told(...requests: string[]): Promise<string[]> {
  await rig.ask(client, ...requests);
  return log.taken();
}

describe('a command', () => {
  it('is propagated verbatim if it changed the dataset', async () => {
    expect(await told('SET k v', 'GET k', 'Append k w', 'DEL none', 'INCR k')).toEqual([
      'SET k v',
      'Append k w',
    ]);
  });

  it('is preceded by SELECT when the database differs from the last one', async () => {
    expect(await told('SELECT 3', 'SET k v', 'MOVE k 4', 'SELECT 0', 'SET k v')).toEqual([
      'SELECT 3',
      'SET k v',
      'MOVE k 4',
      'SELECT 0',
      'SET k v',
    ]);
  });

  it('is propagated in a deterministic form, with absolute expiry times', async () => {
    expect(await told('SET k v EX 10', 'EXPIRE k 20', 'INCRBYFLOAT k2 1.5')).toEqual([
      'SET k v PXAT 1700000010000',
      'PEXPIREAT k 1700000020000',
      'SET k2 1.5 KEEPTTL',
    ]);
  });

  it('is propagated in a syntax that older servers know', async () => {
    await told('GEOADD g 1 1 m', 'SET k v', 'XADD s 1-1 a b', 'XADD s 2-1 a b');
    expect(await told('GEOSEARCHSTORE d g FROMMEMBER m BYRADIUS 1 KM', 'PEXPIRE k 9 NX')).toEqual([
      'GEOSEARCHSTORE d g FROMMEMBER m BYRADIUS 1 km',
      'PEXPIREAT k 1700000000009',
    ]);
    expect(await told('XGROUP CREATE s g 0 ENTRIESREAD 2')).toEqual([
      'MULTI',
      'XGROUP CREATE s g 0-0',
      'XGROUP SETID s g 0-0',
      'XGROUP SETID s g 0-0 ENTRIESREAD 2',
      'EXEC',
    ]);
  });

  it('propagates a consumer that it creates, even if the consumer gets no entry', async () => {
    await told('XGROUP CREATE s g $ MKSTREAM');
    const created = (name: string) => [
      'MULTI',
      `XGROUP CREATECONSUMER s g ${name}`,
      `XCLAIM s g ${name} 0 0-0 IDLE 1700000000001 TIME 1700000000000`,
      'EXEC',
    ];
    expect(await told('XREADGROUP GROUP g a STREAMS s 0')).toEqual(created('a'));
    expect(await told('XREADGROUP GROUP g b STREAMS s >')).toEqual(created('b'));
    expect(await told('XCLAIM s g c 0 1-1')).toEqual(created('c'));
    expect(await told('XAUTOCLAIM s g d 0 0')).toEqual(created('d'));
    const waiting = rig.connect();
    await rig.ask(waiting, 'XREADGROUP GROUP g e BLOCK 0 STREAMS s >');
    expect(log.taken()).toEqual(created('e'));
  });

  it('that polls a stream without result is propagated once a minute', async () => {
    await told('XGROUP CREATE s g $ MKSTREAM', 'XGROUP CREATECONSUMER s g c');
    const counts = [];
    for (let i = 0; i < 4; i++) {
      await rig.advance(30_000);
      counts.push((await told('XREADGROUP GROUP g c STREAMS s >')).length);
    }
    expect(counts).toEqual([0, 1, 0, 1]);
  });

  it('with several effects is propagated in MULTI/EXEC', async () => {
    await told('XGROUP CREATE s g $ MKSTREAM', 'XADD s 1-1 a b', 'XADD s 2-1 a b');
    expect(await told('XREADGROUP GROUP g me STREAMS s >')).toEqual([
      'MULTI',
      'XCLAIM s g me 0 1-1 TIME 1700000000000 RETRYCOUNT 1 FORCE JUSTID LASTID 1-1',
      'XCLAIM s g me 0 2-1 TIME 1700000000000 RETRYCOUNT 1 FORCE JUSTID LASTID 2-1',
      'XGROUP SETID s g 2-1 ENTRIESREAD 2',
      'EXEC',
    ]);
  });

  it('that flushes is propagated even if the database is empty', async () => {
    expect(await told('FLUSHDB', 'FLUSHALL ASYNC')).toEqual(['FLUSHDB', 'FLUSHALL ASYNC']);
  });

  it('that fails or changes nothing is not propagated', async () => {
    expect(await told('SET k v', 'SET k v NX', 'LPUSH k x')).toEqual(['SET k v']);
  });
});

describe('an expired key', () => {
  it('is propagated as DEL when a read finds it', async () => {
    await told('SET k v PX 1');
    await rig.server.clock.now();
    rig.server.debug.activeExpire = false;
    await rig.advance(5);
    expect(await told('GET k')).toEqual(['DEL k']);
  });

  it('is propagated as DEL in one MULTI/EXEC with the write that finds it', async () => {
    await told('SET k v PX 1');
    rig.server.debug.activeExpire = false;
    await rig.advance(5);
    expect(await told('INCR k')).toEqual(['MULTI', 'DEL k', 'INCR k', 'EXEC']);
  });

  it('is propagated as UNLINK with lazyfree-lazy-expire', async () => {
    await told('CONFIG SET lazyfree-lazy-expire yes', 'SET k v PX 1');
    rig.server.debug.activeExpire = false;
    await rig.advance(5);
    expect(await told('EXISTS k')).toEqual(['UNLINK k']);
  });

  it('is propagated without MULTI when SCAN or the expire cycle finds several', async () => {
    await told('SET a v PX 1', 'SET b v PX 1', 'SET c v');
    rig.server.debug.activeExpire = false;
    await rig.advance(5);
    expect((await told('SCAN 0 COUNT 100')).sort()).toEqual(['DEL a', 'DEL b']);
    await told('SET a v PX 1', 'SET b v PX 1');
    rig.server.debug.activeExpire = true;
    await rig.advance(5);
    rig.server.databasesCron.expireCycle.slow();
    expect(log.taken().sort()).toEqual(['DEL a', 'DEL b']);
  });

  it('is propagated as HDEL if it is a hash field', async () => {
    await told('HSET h a 1 b 2', 'HPEXPIRE h 1 FIELDS 1 a');
    rig.server.debug.activeExpire = false;
    await rig.advance(5);
    expect(await told('HLEN h', 'HSETNX h a 2')).toEqual([
      'MULTI',
      'HDEL h a',
      'HSETNX h a 2',
      'EXEC',
    ]);
  });
});

describe('a transaction', () => {
  it('is propagated in MULTI/EXEC if it has several writes', async () => {
    expect(await told('MULTI', 'SET a 1', 'GET a', 'SELECT 2', 'INCR b', 'EXEC')).toEqual([
      'MULTI',
      'SET a 1',
      'SELECT 2',
      'INCR b',
      'EXEC',
    ]);
  });

  it('with a single write is propagated without MULTI and EXEC', async () => {
    expect(await told('MULTI', 'SET a 1', 'GET a', 'EXEC')).toEqual(['SET a 1']);
    expect(await told('MULTI', 'GET a', 'EXEC')).toEqual([]);
  });

  it('contains the rewritten form of its commands', async () => {
    expect(await told('MULTI', 'SET a 1 EX 1', 'SPOP none', 'EXPIRE a 9', 'EXEC')).toEqual([
      'MULTI',
      'SET a 1 PXAT 1700000001000',
      'PEXPIREAT a 1700000009000',
      'EXEC',
    ]);
  });
});

describe('the command of a blocked client', () => {
  it('is propagated after the write that unblocked it', async () => {
    const waiting = rig.connect();
    await rig.ask(waiting, 'BLPOP list 0');
    expect(await told('RPUSH list a b')).toEqual(['RPUSH list a b', 'LPOP list']);
  });

  it('is propagated after the whole transaction that unblocked it', async () => {
    const waiting = rig.connect();
    await rig.ask(waiting, 'BLMOVE list other LEFT RIGHT 0');
    expect(await told('MULTI', 'RPUSH list a', 'SET k v', 'EXEC')).toEqual([
      'MULTI',
      'RPUSH list a',
      'SET k v',
      'EXEC',
      'LMOVE list other LEFT RIGHT',
    ]);
  });
});

describe('propagation sinks', () => {
  it('get nothing that was written while they were detached', async () => {
    rig.server.propagation.feed(log, false);
    expect(await told('SET k v', 'SPOP none')).toEqual([]);
    rig.server.propagation.feed(log, true);
    expect(await told('GET k', 'SET k w')).toEqual(['SET k w']);
  });

  it('get no commands while the propagation targets exclude them', async () => {
    rig.server.propagation.begin();
    rig.server.propagation.targets = PropagateTo.None;
    await told('SET a 1');
    rig.server.propagation.targets = PropagateTo.Replicas;
    await told('SET b 1');
    rig.server.propagation.targets = PropagateTo.All;
    await told('SET c 1');
    rig.server.propagation.end();
    expect(await told('SET d 1')).toEqual(['MULTI', 'SET c 1', 'SET d 1', 'EXEC']);
  });

  it('see the sequence number rise by one per propagated command', async () => {
    const { propagation } = rig.server;
    const before = propagation.sequence;
    await told('SET a 1', 'GET a', 'MULTI', 'SET a 2', 'SET a 3', 'EXEC');
    expect(propagation.sequence - before).toBe(3);
  });
});

describe('CONFIG SET and the like', () => {
  it('are never propagated to the AOF', async () => {
    expect(
      await told('CONFIG SET hz 20', 'CLIENT SETNAME x', 'PUBLISH c m', 'SELECT 1', 'SCAN 0'),
    ).toEqual([]);
  });
});

describe('an evicted key', () => {
  it('is propagated as a DEL of its own', async () => {
    await told('SET a 1', 'SET b 1');
    await told('CONFIG SET maxmemory-policy allkeys-random maxmemory 1');
    log.taken();
    const keys = await told('SET c 1', 'GET a');
    expect(keys.every((line) => /^DEL [abc]$/.test(line))).toBe(true);
  });
});
