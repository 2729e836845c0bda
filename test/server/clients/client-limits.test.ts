// @slow
/** Limits on client memory: output buffer limits, backpressure and client eviction. */

import * as fc from 'fast-check';
import { afterEach, describe, expect, test } from 'vitest';
import { SlowRig } from '../../support/slow-client.js';
import { until } from '../../support/wait.js';

const KB = 1024;
let rig: SlowRig;

afterEach(() => rig.close());

function field(list: string, client: string, name: string): string | undefined {
  const line = list.split('\n').find((each) => each.includes(` name=${client} `));
  return line === undefined ? undefined : new RegExp(` ${name}=(\\S*)`).exec(line)?.[1];
}

describe('a client that does not read', () => {
  test('is closed without any reply when its output exceeds the hard limit of its class', async () => {
    rig = new SlowRig({ 'client-output-buffer-limit': 'normal 100kb 0 0' });
    const [greedy, other] = [rig.connect(), rig.connect()];
    await rig.ask(other, `SETRANGE k ${200 * KB} v`);
    greedy.send('GET k\r\nSET after it\r\n');
    await rig.settle();
    expect(greedy.isClosed).toBe(true);
    expect(greedy.received).toBe(0);
    expect(rig.logged.at(-1)).toMatch(
      /^Client id=1 .* flags=N .* scheduled to be closed ASAP for overcoming of output buffer limits\.$/,
    );
    expect(await rig.ask(other, 'EXISTS after')).toBe(':0\r\n');
  });

  test('is closed when the small replies of one event-loop iteration add up to the hard limit', async () => {
    rig = new SlowRig({ 'client-output-buffer-limit': 'normal 100kb 0 0' });
    const client = rig.connect();
    await rig.ask(client, `SETRANGE k ${10 * KB} v`);
    client.received = 0;
    client.send('GET k\r\n'.repeat(15));
    await rig.settle();
    expect(client.isClosed).toBe(true);
    expect(client.received).toBe(0);
  });

  test('has its transaction run to the end before it is closed', async () => {
    rig = new SlowRig({ 'client-output-buffer-limit': 'normal 100kb 0 0' });
    const [client, other] = [rig.connect(), rig.connect()];
    await rig.ask(other, `SETRANGE k ${200 * KB} v`);
    client.send('MULTI\r\nSET a 1\r\nGET k\r\nSET b 2\r\nEXEC\r\n');
    await rig.settle();
    expect(client.isClosed).toBe(true);
    expect(await rig.ask(other, 'MGET a b')).toBe('*2\r\n$1\r\n1\r\n$1\r\n2\r\n');
  });

  test('is closed by the cron after staying above the soft limit for the configured seconds', async () => {
    rig = new SlowRig({ 'client-output-buffer-limit': 'normal 0 100kb 3' });
    const client = rig.connect();
    await rig.ask(client, `SETRANGE k ${600 * KB} v`);
    client.stopReading();
    client.send('GET k\r\nGET k\r\n');
    await rig.settle();
    for (let i = 0; i < 3; i++) await rig.advance(1000);
    expect(client.isClosed).toBe(false);
    for (let i = 0; i < 2; i++) await rig.advance(1000);
    expect(client.isClosed).toBe(true);
    expect(rig.logged.at(-1)).toMatch(/ closed for overcoming of output buffer limits\.$/);
  });

  test('gets backpressure while the output of all clients exceeds the budget', async () => {
    rig = new SlowRig({}, 1000 * KB);
    const [greedy, other] = [rig.connect(), rig.connect()];
    await rig.ask(greedy, `SETRANGE k ${99 * KB} v`);
    await rig.ask(greedy, 'CLIENT SETNAME greedy');
    greedy.stopReading();
    greedy.send('GET k\r\n'.repeat(100).concat('INCR done\r\n'));
    await rig.settle();
    expect(greedy.isRead).toBe(false);
    const list = await rig.ask(other, 'CLIENT LIST');
    expect(Number(field(list, 'greedy', 'omem'))).toBeLessThan(1500 * KB);
    expect(field(list, 'greedy', 'events')).toBe('w');
    expect(await rig.ask(other, 'EXISTS done')).toBe(':0\r\n');

    greedy.read();
    for (let i = 0; i < 60; i++) await rig.settle();
    expect(greedy.isRead).toBe(true);
    expect(await rig.ask(other, 'GET done')).toBe('$1\r\n1\r\n');
    expect(greedy.received).toBeGreaterThan(9900 * KB);
  });

  test('does not keep others from being served', async () => {
    rig = new SlowRig({}, 100 * KB);
    const [greedy, other] = [rig.connect(), rig.connect()];
    await rig.ask(other, `SETRANGE k ${99 * KB} v`);
    greedy.stopReading();
    greedy.send('GET k\r\n'.repeat(100));
    await rig.settle();
    other.received = 0;
    other.send('GET k\r\n'.repeat(10));
    for (let i = 0; i < 20; i++) await rig.settle();
    expect(other.received).toBeGreaterThan(990 * KB);
  });

  test('resumes as soon as the clients that used up the budget disconnect', async () => {
    rig = new SlowRig({}, 500 * KB);
    const [one, two] = [rig.connect(), rig.connect()];
    await rig.ask(one, `SETRANGE k ${99 * KB} v`);
    one.stopReading();
    two.stopReading();
    one.send('GET k\r\n'.repeat(100));
    await rig.settle();
    two.send('GET k\r\n'.repeat(4).concat('INCR done\r\n'));
    await rig.settle();
    expect(two.isRead).toBe(false);
    one.hangUp();
    await rig.settle();
    expect(two.isRead).toBe(true);
    expect(await rig.ask(rig.connect(), 'GET done')).toBe('$1\r\n1\r\n');
  });
});

describe('with maxmemory', () => {
  const MAX_MEMORY = 64 * 1024 * KB;
  const QUARTER = MAX_MEMORY / 4;

  /**
   * Returns requests for replies of these sizes, followed by an INCR that shows that all have run.
   */
  async function prepare(sizes: readonly number[]): Promise<string> {
    const client = rig.connect();
    for (const size of sizes) await rig.ask(client, `SETRANGE v:${size} ${size - 1} v`);
    return sizes
      .map((size) => `GET v:${size}\r\n`)
      .join('')
      .concat('INCR done\r\n');
  }

  function unread(): number {
    let bytes = 0;
    for (const client of rig.server.clients.all()) bytes += client.output.bytes;
    return bytes;
  }

  test('unread output of all clients stays within a quarter of maxmemory, and none is lost', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 1, max: 200 * KB }), { minLength: 60, maxLength: 100 }),
        fc.integer({ min: 2, max: 12 }),
        async (sizes, count) => {
          rig = new SlowRig({ maxmemory: MAX_MEMORY, 'maxmemory-policy': 'allkeys-lru' });
          const requests = await prepare(sizes);
          const clients = Array.from({ length: count }, () => rig.connect());
          for (const client of clients) client.stopReading();
          for (const client of clients) client.send(requests);
          for (let i = 0; i < 10; i++) {
            await rig.settle();
            expect(unread()).toBeLessThanOrEqual(QUARTER);
          }
          for (const client of clients) client.read();
          const other = rig.connect();
          await expect
            .poll(() => rig.ask(other, 'GET done'), { interval: 1 })
            .toMatch(new RegExp(`\r\n${count}\r\n$`));
          const bytes = sizes.reduce((sum, size) => sum + `$${size}\r\n`.length + size + 2, 0);
          await expect
            .poll(() => clients.every(({ received }) => received >= bytes + 4))
            .toBe(true);
          expect(rig.server.info.render(['stats'])).toContain('evicted_keys:0\r\n');
          await rig.close();
        },
      ),
      { numRuns: 5, seed: 22, endOnFailure: true },
    );
    rig = new SlowRig();
  });

  test('a client that never reads is closed once it has stopped sending, and the reason is logged', async () => {
    rig = new SlowRig({ maxmemory: MAX_MEMORY });
    const requests = await prepare([100 * KB]);
    const [greedy, slow] = [rig.connect(), rig.connect()];
    greedy.stopReading();
    slow.stopReading();
    for (const client of [greedy, slow]) client.send(requests.repeat(1000));
    await rig.settle();
    const long = `SET k ${'v'.repeat(50 * KB)}\r\n`;
    const pass = async (seconds: number, greedySends: string) => {
      for (let i = 0; i < seconds; i++) {
        slow.read();
        slow.stopReading();
        greedy.send(greedySends);
        await rig.advance(1000);
      }
    };
    await pass(15, long.repeat(20));
    expect(greedy.isClosed).toBe(false);
    await pass(12, '');
    expect([greedy.isClosed, slow.isClosed]).toEqual([true, false]);
    expect(rig.logged.at(-1)).toMatch(
      / closed: it is not reading its replies, and the total of all/,
    );
  });

  test.each([
    ['GETSET', {}],
    ['GET', {}],
    ['GET', { 'client-query-buffer-limit': 1024 * KB }],
  ])('a pipeline of %s is read in full before its replies are, with %j', async (name, limits) => {
    rig = new SlowRig({ maxmemory: MAX_MEMORY / 4, ...limits });
    const client = rig.connect();
    const [key, value] = ['k'.repeat(2 * KB), 'v'.repeat(10 * KB)];
    await rig.ask(client, `SET ${key} ${value}`);
    client.received = 0;
    client.stopReading();
    const request = name === 'GET' ? `GET ${key}\r\n` : `GETSET ${key} ${value}\r\n`;
    for (let i = 0; i < 1000; i++) client.send(request);
    await until(() => client.unreadBytes === 0, { step: () => rig.advance(100), maxSteps: 1000 });
    // Long replies are still held back, unless the query buffer is full.
    if (name === 'GET' && Object.keys(limits).length === 0)
      expect(unread()).toBeLessThan(5000 * KB);
    client.read();
    await expect.poll(() => client.received).toBe(1000 * `$10240\r\n${value}\r\n`.length);
  });

  test('a MONITOR client that does not read is closed', async () => {
    rig = new SlowRig({ maxmemory: MAX_MEMORY });
    const [monitor, other] = [rig.connect(), rig.connect()];
    await rig.ask(monitor, 'MONITOR');
    monitor.stopReading();
    const turn = `SET k ${'v'.repeat(60 * KB)}\r\n`.repeat(20);
    for (let i = 0; i < 10; i++) await rig.ask(other, turn);
    await rig.advance(1000);
    expect(monitor.isClosed).toBe(false);
    for (let i = 0; i < 10; i++) await rig.ask(other, turn);
    await rig.advance(1000);
    expect([monitor.isClosed, other.isClosed]).toEqual([true, false]);
  });
});

test('other clients are served between the slow commands of one pipeline', async () => {
  rig = new SlowRig();
  const [busy, other] = [rig.connect(), rig.connect()];
  const loop = "EVAL 'for i = 1, 300000 do local t = {i} end' 0\r\n";
  busy.send(`${loop}INCR done\r\n`.repeat(20));
  const done = await rig.ask(other, 'INCR done');
  expect(Number(done.slice(1))).toBeLessThan(10);
  await expect.poll(() => rig.ask(other, 'GET done')).toBe('$2\r\n21\r\n');
  expect(busy.text).toMatch(/^(\$-1\r\n:\d+\r\n){20}$/);
});

describe('when clients exceed maxmemory-clients', () => {
  /** Sends an incomplete request, which stays in the query buffer. */
  function fill(client: { send(text: string): void }, bytes: number): void {
    client.send(`*2\r\n$${bytes}\r\n${'v'.repeat(bytes)}`);
  }

  test('the largest client is evicted first, and no more than needed', async () => {
    rig = new SlowRig({ 'maxmemory-clients': 1000 * KB });
    const small = rig.connect();
    const big = rig.connect();
    await rig.settle();
    fill(small, 300 * KB);
    fill(big, 600 * KB);
    await rig.settle();
    expect([small.isClosed, big.isClosed]).toEqual([false, false]);
    const third = rig.connect();
    fill(third, 200 * KB);
    await rig.settle();
    expect([small.isClosed, big.isClosed, third.isClosed]).toEqual([false, true, false]);
    expect(rig.logged.at(-1)).toMatch(/^Evicting client: id=2 /);
    expect(rig.server.info.render(['stats'])).toContain('evicted_clients:1\r\n');
  });

  test.each([
    ['new', ''],
    ['buffered', 'BLPOP go 0\r\n'],
  ])('the replies to %s requests are counted before the next client runs', async (_, wait) => {
    rig = new SlowRig({ 'maxmemory-clients': 2000 * KB });
    const [greedy, other, writer] = [rig.connect(), rig.connect(), rig.connect()];
    await rig.ask(writer, `SETRANGE k ${3000 * KB} v`);
    greedy.stopReading();
    greedy.send(`${wait}GET k\r\n`);
    other.send(`${wait}CLIENT KILL ID 1\r\n`);
    await rig.settle();
    await rig.ask(writer, 'RPUSH go a b');
    expect(rig.logged.at(-1)).toMatch(/^Evicting client: id=1 /);
  });

  test('a client with CLIENT NO-EVICT ON is spared until it turns that off', async () => {
    rig = new SlowRig({ 'maxmemory-clients': 500 * KB });
    const client = rig.connect();
    await rig.ask(client, `SETRANGE k ${600 * KB} v`);
    await rig.ask(client, 'CLIENT NO-EVICT ON');
    client.stopReading();
    client.send('GET k\r\nGET k\r\n');
    await rig.settle();
    expect(client.isClosed).toBe(false);
    expect(rig.logged.at(-1)).toBe('Over client maxmemory after evicting all evictable clients');
    client.send('CLIENT NO-EVICT OFF\r\n');
    await rig.settle();
    expect(client.isClosed).toBe(true);
  });

  test('queued commands, watched keys and subscriptions count toward the limit', async () => {
    rig = new SlowRig({ 'maxmemory-clients': 200 * KB });
    const requests: ((i: number) => string)[] = [
      (i) => (i === 0 ? 'MULTI' : `SET key ${'v'.repeat(2000)}`),
      (i) => `WATCH key:${i}`,
      (i) => `SUBSCRIBE channel:${i}`,
      (i) => `PSUBSCRIBE pattern:${i}`,
    ];
    for (const request of requests) {
      const client = rig.connect();
      for (let i = 0; i < 3000 && !client.isClosed; i += 50) {
        client.send(Array.from({ length: 50 }, (_, j) => `${request(i + j)}\r\n`).join(''));
        await rig.settle();
      }
      expect([request(1), client.isClosed]).toEqual([request(1), true]);
    }
  });

  test('a percentage refers to maxmemory, and lowering the limit evicts clients at once', async () => {
    rig = new SlowRig({ maxmemory: 10_000 * KB, 'maxmemory-clients': '10%' });
    const [client, other] = [rig.connect(), rig.connect()];
    await rig.settle();
    fill(client, 500 * KB);
    await rig.settle();
    expect(client.isClosed).toBe(false);
    expect(await rig.ask(other, 'CONFIG SET maxmemory-clients 4%')).toBe('+OK\r\n');
    expect(client.isClosed).toBe(true);
    expect(other.isClosed).toBe(false);
  });

  test('a percentage means no limit when maxmemory is 0', async () => {
    rig = new SlowRig({ maxmemory: 10_000 * KB, 'maxmemory-clients': '5%' });
    const [client, other] = [rig.connect(), rig.connect()];
    await rig.settle();
    fill(client, 400 * KB);
    await rig.settle();
    expect(await rig.ask(other, 'CONFIG SET maxmemory 0')).toBe('+OK\r\n');
    const third = rig.connect();
    await rig.settle();
    fill(third, 900 * KB);
    await rig.settle();
    expect(await rig.ask(other, 'PING')).toBe('+PONG\r\n');
    expect([client.isClosed, third.isClosed, other.isClosed]).toEqual([false, false, false]);
  });
});

describe('CLIENT LIST', () => {
  test('shows the size of an incomplete request in argv-mem, qbuf and tot-mem', async () => {
    rig = new SlowRig();
    const [client, other] = [rig.connect(), rig.connect()];
    await rig.ask(client, 'CLIENT SETNAME sender');
    client.send(`*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$100000\r\n${'v'.repeat(5000)}`);
    await rig.settle();
    const list = await rig.ask(other, 'CLIENT LIST');
    expect(field(list, 'sender', 'argv-mem')).toBe('6');
    expect(field(list, 'sender', 'qbuf')).toBe('5000');
    expect(Number(field(list, 'sender', 'tot-mem'))).toBeGreaterThan(100_000);
  });

  test('has `d` for a client whose watched key has changed', async () => {
    rig = new SlowRig();
    const [client, other] = [rig.connect(), rig.connect()];
    await rig.ask(client, 'CLIENT SETNAME watcher');
    await rig.ask(client, 'WATCH key');
    expect(field(await rig.ask(other, 'CLIENT LIST'), 'watcher', 'flags')).toBe('N');
    await rig.ask(other, 'SET key v');
    expect(field(await rig.ask(other, 'CLIENT LIST'), 'watcher', 'flags')).toBe('d');
    await rig.ask(client, 'UNWATCH');
    expect(field(await rig.ask(other, 'CLIENT LIST'), 'watcher', 'flags')).toBe('N');
  });

  test('shows the size of recent replies in rbs and rbp', async () => {
    rig = new SlowRig();
    const client = rig.connect();
    await rig.ask(client, 'CLIENT SETNAME me');
    await rig.ask(client, `SETRANGE k ${40 * KB} v`);
    expect(field(await rig.ask(client, 'CLIENT LIST'), 'me', 'rbs')).toBe('1024');
    await rig.ask(client, 'GET k');
    const busy = await rig.ask(client, 'CLIENT LIST');
    expect([field(busy, 'me', 'rbs'), field(busy, 'me', 'rbp')]).toEqual(['16384', '16384']);
    for (let i = 0; i < 11; i++) await rig.advance(1000);
    expect(field(await rig.ask(client, 'CLIENT LIST'), 'me', 'rbs')).toBe('1024');
  });
});
