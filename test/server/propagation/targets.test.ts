/** Propagation to the AOF and to replicas: the same for most commands, with a few exceptions. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { PropagateTo } from '../../../src/server/api/propagation.js';
import { Recorder } from '../../support/recorder.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;
let log: Recorder;
let replica: Recorder;

beforeEach(async () => {
  rig = new WaitingRig({ save: [] });
  client = rig.connect();
  log = new Recorder(PropagateTo.Aof);
  replica = new Recorder(PropagateTo.Replicas);
  rig.server.propagation.feed(log, true);
  rig.server.propagation.feed(replica, true);
  await told('FLUSHALL');
});

afterEach(() => rig.close());

/** @returns what these requests propagate to the AOF and to replicas */
async function told(...requests: string[]): Promise<[string[], string[]]> {
  await rig.ask(client, ...requests);
  return [log.taken(), replica.taken()];
}

/** Returns what is propagated, and checks that the AOF and replicas get the same. */
async function toldBoth(...requests: string[]): Promise<string[]> {
  const [ours, theirs] = await told(...requests);
  expect(theirs).toEqual(ours);
  return ours;
}

describe('Replicas, independently of the AOF,', () => {
  it('receive PUBLISH and SPUBLISH', async () => {
    expect(await told('PUBLISH c m', 'SPUBLISH s m')).toEqual([
      [],
      ['PUBLISH c m', 'SPUBLISH s m'],
    ]);
    expect(await told('MULTI', 'PUBLISH c m', 'SET k v', 'PUBLISH c n', 'EXEC')).toEqual([
      ['SET k v'],
      ['MULTI', 'PUBLISH c m', 'SET k v', 'PUBLISH c n', 'EXEC'],
    ]);
  });

  it("receive a script's writes as redis.set_repl selects", async () => {
    const script = (targets: string, more = '') =>
      `EVAL "redis.set_repl(redis.${targets}) redis.call('SET','k','v') ${more}" 0`;
    expect(await told(script('REPL_REPLICA'))).toEqual([[], ['SET k v']]);
    expect(await told(script('REPL_AOF'))).toEqual([['SET k v'], []]);
    expect(await told(script('REPL_NONE'))).toEqual([[], []]);
    expect(await told(script('REPL_AOF', "redis.call('PUBLISH','c','m')"))).toEqual([
      ['SET k v'],
      [],
    ]);
    expect(await told('SET k w')).toEqual([['SET k w'], ['SET k w']]);
  });

  it('receive commands that WAITAOF does not wait for', async () => {
    const { propagation } = rig.server;
    const { sequence } = propagation;
    await told('PUBLISH c m');
    expect(propagation.sequence).toBe(sequence);
  });
});

describe('The AOF and replicas both receive', () => {
  it('a transaction in this order: MULTI, SELECT, the commands, EXEC', async () => {
    expect(await toldBoth('MULTI', 'SELECT 3', 'SET a 1', 'SET b 2', 'EXEC')).toEqual([
      'MULTI',
      'SELECT 3',
      'SET a 1',
      'SET b 2',
      'EXEC',
    ]);
  });

  it('a single write without MULTI', async () => {
    const script = `EVAL "redis.call('GET','a') redis.call('SET','b','2')" 0`;
    expect(await toldBoth('MULTI', 'GET a', 'SET a 1', 'EXEC', script)).toEqual([
      'SET a 1',
      'SET b 2',
    ]);
  });

  it('a separate DEL for each expired key that RANDOMKEY finds', async () => {
    await told('MSET a 1 b 1', 'PEXPIRE a 1', 'PEXPIRE b 1');
    rig.server.debug.activeExpire = false;
    await rig.advance(5);
    expect((await toldBoth('RANDOMKEY')).sort()).toEqual(['DEL a', 'DEL b']);
  });

  it('a DEL for an evicted key before the command that caused the eviction', async () => {
    const value = 'x'.repeat(1000);
    await told(...Array.from({ length: 200 }, (_, i) => `SET key:${i} ${value} EX 100`));
    const used = Number(rig.info('memory', 'used_memory'));
    await told('CONFIG SET maxmemory-policy volatile-random', `CONFIG SET maxmemory ${used}`);
    const lines = [
      ...(await toldBoth(`SET one ${value}`)),
      ...(await toldBoth(`SET two ${value}`)),
    ];
    expect(lines.map((line) => line.slice(0, 7))).toEqual(['SET one', 'DEL key', 'SET two']);
  });

  it('FLUSHDB and FLUSHALL, even on an empty dataset', async () => {
    expect(await toldBoth('FLUSHDB', 'FLUSHALL SYNC')).toEqual(['FLUSHDB', 'FLUSHALL SYNC']);
  });

  it('FUNCTION LOAD, DELETE and FLUSH', async () => {
    const library = '"#!lua name=lib\\nredis.register_function(\'f\', function() return 1 end)"';
    const lines = await toldBoth(
      `FUNCTION LOAD ${library}`,
      'FCALL f 0',
      'FUNCTION DELETE lib',
      'FUNCTION FLUSH',
    );
    expect(lines.map((line) => line.slice(0, 15))).toEqual([
      'FUNCTION LOAD #',
      'FUNCTION DELETE',
      'FUNCTION FLUSH',
    ]);
  });

  it('nothing for a script, transaction or command that changes nothing', async () => {
    const requests = [
      'SCRIPT LOAD "return 1"',
      "EVAL \"return redis.call('GET','a')\" 0",
      'SCRIPT FLUSH',
      'MULTI',
      'GET a',
      'EXEC',
      'DEL none',
      'EXPIRE none 1',
      'SPOP none',
      'WATCH a',
      'OBJECT HELP',
    ];
    expect(await toldBoth(...requests)).toEqual([]);
  });
});
