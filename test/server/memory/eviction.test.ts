/** When maxmemory is checked: as soon as usage exceeds it, and not before. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ServerGate } from '../../../src/server/execution/gate.js';
import { until } from '../../support/wait.js';
import { type RigClient, WaitingRig } from '../../support/waiting-rig.js';

let rig: WaitingRig;
let client: RigClient;

beforeEach(async () => {
  rig = new WaitingRig({ 'maxmemory-policy': 'allkeys-lru', save: [] });
  client = rig.connect();
  await rig.ask(client, 'SET first 1');
});
afterEach(() => rig.close());

/** Whether commands go through the maxmemory check. */
function asks(): boolean {
  return rig.server.gate.has(ServerGate.MemoryLimited);
}

/** Sets maxmemory to the current usage plus `room` bytes. */
async function limit(room: number): Promise<void> {
  const bytes = rig.server.memory.used() + room;
  await rig.ask(client, `CONFIG SET maxmemory ${bytes}`);
}

describe('maxmemory', () => {
  it('adds no check to commands while usage is below it', async () => {
    await limit(100_000);
    expect(asks()).toBe(false);
    await rig.ask(client, `SET a ${'x'.repeat(1000)}`);
    expect(asks()).toBe(false);
    expect(rig.server.keyspace.evicted).toBe(0);
  });

  it('is enforced by the command after the one that exceeded it, which evicts until usage is below it', async () => {
    await limit(500);
    await rig.ask(client, `SET a ${'x'.repeat(1000)}`);
    expect(asks()).toBe(true);
    expect(rig.server.keyspace.evicted).toBe(0);
    expect(await rig.ask(client, 'PING')).toBe('+PONG');
    expect(rig.server.keyspace.evicted).toBeGreaterThan(0);
    expect(asks()).toBe(false);
    const { evicted } = rig.server.keyspace;
    await rig.ask(client, 'SET small 1');
    expect(rig.server.keyspace.evicted).toBe(evicted);
  });

  it.each(['ttl', 'lru', 'lrm', 'lfu', 'adaptive'])(
    'under volatile-%s spares a candidate that has lost its TTL',
    async (order) => {
      const carts = Array.from({ length: 100 }, (_, i) => `cart:${i}`);
      await rig.ask(client, `CONFIG SET maxmemory-policy volatile-${order} lfu-log-factor 1000000`);
      await rig.ask(client, ...carts.map((key) => `SET ${key} ${'x'.repeat(1000)} EX 100`));
      await limit(-3000);
      await rig.ask(client, 'CONFIG SET maxmemory 0', 'CLIENT NO-TOUCH ON');
      await rig.ask(client, ...carts.map((key) => `PERSIST ${key}`));
      const count = await rig.ask(client, 'DBSIZE');
      await rig.ask(client, `SET page ${'x'.repeat(1000)} EX 1000`);
      await limit(-20_000);
      expect(await rig.ask(client, 'DBSIZE')).toBe(count);
    },
  );

  it('is enforced within a pipeline', async () => {
    await limit(5000);
    const sets = Array.from({ length: 50 }, (_, i) => `SET key:${i} ${'x'.repeat(1000)}`);
    await rig.ask(client, ...sets);
    expect(rig.server.keyspace.evicted).toBeGreaterThan(40);
    expect(rig.server.keyspace.databases[0]!.size).toBe(51 - rig.server.keyspace.evicted);
  });

  it('under noeviction refuses writes with -OOM until a key is deleted', async () => {
    await rig.ask(client, 'CONFIG SET maxmemory-policy noeviction');
    await rig.ask(client, `SET a ${'x'.repeat(1000)}`);
    await limit(500);
    await rig.ask(client, `SET b ${'x'.repeat(1000)}`);
    expect(await rig.ask(client, 'SET c 1')).toContain('OOM');
    expect(asks()).toBe(true);
    await rig.ask(client, 'DEL b');
    expect(await rig.ask(client, 'SET c 1')).toBe('+OK');
    expect(asks()).toBe(false);
    expect(rig.server.databasesCron.memoryLimit.isOutOfMemory).toBe(false);
  });

  it('applies as soon as it is set, and no longer once it is 0', async () => {
    await rig.ask(client, `SET a ${'x'.repeat(1000)}`);
    await limit(-500);
    await rig.settle();
    expect(rig.server.keyspace.evicted).toBeGreaterThan(0);
    await rig.ask(client, 'CONFIG SET maxmemory-policy noeviction');
    await limit(-1);
    expect(await rig.ask(client, 'SET c 1')).toContain('OOM');
    await rig.ask(client, 'CONFIG SET maxmemory 0');
    expect(await rig.ask(client, 'SET c 1')).toBe('+OK');
    expect(asks()).toBe(false);
  });

  it('counts an incomplete request in a query buffer at once', async () => {
    await limit(100_000);
    const other = rig.connect();
    other.send(`*3\r\n$3\r\nSET\r\n$3\r\nbig\r\n$200000\r\n${'x'.repeat(150_000)}`); // the request stays incomplete
    await rig.settle();
    expect(asks()).toBe(true);
    expect(await rig.ask(client, 'GET first')).toBe('$-1');
  });

  it('does not evict further keys because of the invalidation messages for evicted keys', async () => {
    const tracking = rig.connect();
    await rig.ask(tracking, 'HELLO 3', 'CLIENT TRACKING ON');
    for (let i = 0; i < 50; i++) {
      const key = `key-${i}-${'x'.repeat(1000)}`;
      await rig.ask(client, `SET ${key} 1`);
      await rig.ask(tracking, `GET ${key}`);
    }
    client.send(`CONFIG SET maxmemory ${rig.server.memory.used() - 20_000}`);
    await until(() => rig.server.keyspace.evicted > 0);
    for (const { output } of rig.server.clients.all()) expect(output.bytes).toBe(0);
    expect(rig.server.keyspace.evicted).toBeLessThan(25);
  });

  it('counts the tracking table', async () => {
    const { keyspace } = rig.server;
    await rig.ask(client, 'HELLO 3', 'CLIENT TRACKING ON', 'GET warm-up');
    const before = keyspace.meter.usedBytes;
    for (let i = 0; i < 50; i++) await rig.ask(client, `GET key-that-is-tracked:${i}`);
    expect(keyspace.meter.usedBytes).toBe(keyspace.usedBytes + rig.server.tracking.bytes);
    expect(keyspace.meter.usedBytes).toBeGreaterThan(before + 500);
  });
});
