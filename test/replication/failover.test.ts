/** FAILOVER between servers in one process: which replica is promoted, and when none is. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { pair } from '../support/connection.js';
import { until } from '../support/wait.js';
import { type RigClient, WaitingRig } from '../support/waiting-rig.js';

const PORTS = [7000, 7001, 7002];

let rigs: Map<number, WaitingRig>;
let clients: RigClient[];

beforeEach(async () => {
  rigs = new Map();
  for (const port of PORTS) rigs.set(port, makeRig(port));
  clients = [...rigs.values()].map((rig) => rig.connect());
  for (const { server } of rigs.values()) server.begin();
  await ask(0, 'SET k 1');
  for (const i of [1, 2]) expect(await ask(i, 'REPLICAOF host 7000')).toBe('+OK');
  await advanceUntil(
    () => info(0, 'connected_slaves') === '2' && /online.*online/s.test(replicas(0)),
  );
});

afterEach(async () => {
  for (const rig of rigs.values()) await rig.close();
});

function makeRig(port: number): WaitingRig {
  const directives = {
    save: [],
    'replica-announce-ip': 'host',
    'replica-announce-port': port,
    'repl-diskless-sync-delay': 0,
    'repl-diskless-load': 'swapdb',
  } as const;
  return new WaitingRig(directives, {
    dial(target, onReady) {
      const [mine, its] = pair();
      setImmediate(() => {
        rigs.get(target.port)!.server.attach(its);
        onReady();
      });
      return mine;
    },
  });
}

function ask(i: number, request: string): Promise<string> {
  return rigs.get(PORTS[i]!)!.ask(clients[i]!, request);
}

function info(i: number, field: string): string | undefined {
  return rigs.get(PORTS[i]!)!.info('replication', field);
}

function replicas(i: number): string {
  return `${info(i, 'slave0')} ${info(i, 'slave1')}`;
}

/** Advances time in small steps, for at most ten seconds, until the condition holds. */
function advanceUntil(isMet: () => boolean): Promise<void> {
  const step = async () => {
    for (const rig of rigs.values()) await rig.advance(50);
  };
  return until(isMet, { step, maxSteps: 200 });
}

const isOver = (i: number) => info(i, 'master_failover_state') === 'no-failover';

describe('FAILOVER', () => {
  test('TO promotes the target, and the others follow it by partial resync', async () => {
    await ask(0, 'SET k 2');
    expect(await ask(0, 'FAILOVER TO host 7001')).toBe('+OK');
    await advanceUntil(() => isOver(0) && info(1, 'role') === 'master');
    expect(info(0, 'role')).toBe('slave');
    expect(await ask(2, 'REPLICAOF host 7001')).toBe('+OK');
    await advanceUntil(() => /online.*online/s.test(replicas(1)));
    expect(rigs.get(7001)!.info('stats', 'sync_full')).toBe('0');
    expect(rigs.get(7001)!.info('stats', 'sync_partial_ok')).toBe('2');
    await ask(1, 'SET k 3');
    await advanceUntil(() => info(0, 'master_repl_offset') === info(1, 'master_repl_offset'));
    expect(await ask(0, 'GET k')).toBe('$1 3');
    expect(await ask(0, 'SET k 4')).toMatch(/^-READONLY/);
  });

  test('there and back leaves each write in its database', async () => {
    for (const i of [0, 1]) await ask(i, `SELECT ${i + 1}`);
    for (const from of [0, 1]) {
      const to = 1 - from;
      await ask(from, `SET k ${from}`);
      await ask(from, `FAILOVER TO host ${PORTS[to]}`);
      await advanceUntil(() => isOver(from) && info(to, 'role') === 'master');
    }
    await ask(0, 'SET k 2');
    await advanceUntil(() => info(0, 'master_repl_offset') === info(1, 'master_repl_offset'));
    expect(await ask(1, 'GET k')).toBe('$1 1');
    await ask(1, 'SELECT 1');
    expect(await ask(1, 'GET k')).toBe('$1 2');
  });

  test('does not promote a replica of another history', async () => {
    expect(await ask(1, `PSYNC ${'a'.repeat(40)} 1 FAILOVER`)).toMatch(/replid must match/);
    expect(info(1, 'role')).toBe('slave');
  });

  test('without a target promotes a replica that has caught up', async () => {
    await ask(0, 'FAILOVER');
    await advanceUntil(() => isOver(0) && info(0, 'role') === 'slave');
    expect([info(1, 'role'), info(2, 'role')].sort()).toEqual(['master', 'slave']);
  });

  test('keeps the roles if the target refuses PSYNC', async () => {
    await ask(1, 'ACL SETUSER default -psync');
    await ask(0, 'FAILOVER TO host 7001');
    await advanceUntil(() => isOver(0));
    expect([info(0, 'role'), info(1, 'role')]).toEqual(['master', 'slave']);
    expect(await ask(0, 'SET k 2')).toBe('+OK');
  });

  test('with lagging replicas is cancelled by ABORT or TIMEOUT, and proceeds with FORCE', async () => {
    // A paused replica does not apply its master's stream.
    for (const i of [1, 2]) await ask(i, 'CLIENT PAUSE 100000');
    await ask(0, 'SET k 2');
    await ask(0, 'FAILOVER');
    expect(info(0, 'master_failover_state')).toBe('waiting-for-sync');
    expect(await ask(0, 'REPLICAOF host 7001')).toMatch(/not allowed while failing over/);
    expect(await ask(0, 'FAILOVER ABORT')).toBe('+OK');
    expect(isOver(0)).toBe(true);
    for (const target of ['', 'TO host 7001']) {
      await ask(0, `FAILOVER ${target} TIMEOUT 500`);
      await advanceUntil(() => isOver(0));
      expect(info(0, 'role')).toBe('master');
    }
    await ask(0, 'FAILOVER TO host 7001 TIMEOUT 500 FORCE');
    await advanceUntil(() => info(0, 'role') === 'slave');
  });

  test.each([
    ['FAILOVER TO host 7009', '-ERR FAILOVER target HOST and PORT is not a replica.'],
    ['FAILOVER TO host x', '-ERR value is not an integer or out of range'],
    ['FAILOVER TO host 7001 FORCE', '-ERR FAILOVER with force option requires both a timeout'],
    ['FAILOVER TIMEOUT 0', '-ERR FAILOVER timeout must be greater than 0'],
    ['FAILOVER ABORT', '-ERR No failover in progress.'],
  ])('%s is refused', async (request, answer) => {
    expect(await ask(0, request)).toContain(answer);
    expect(isOver(0)).toBe(true);
  });
});
