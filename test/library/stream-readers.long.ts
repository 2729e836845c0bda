/** The IDs that XADD generates after a control has removed entries: a reader gets them all, and others see no change. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, test } from 'vitest';
import { createSentinels } from '../../src/index.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';

const DAY = 86_400_000;
const MANUAL = { clock: 'manual', startMs: 1000 };
const ASCENDING = { 'test-ascending-stream-ids': true };
const opened = new Opened();
const add = (server, value = 'x', key = 's') => server.call('XADD', key, '*', 'value', value);
const valuesOf = (entries) => entries.map(([, [, value]]) => value);
const blocked = (server) => server.waitFor({ blocked: 1, timeoutMs: 50_000 });
const gone = (server) =>
  expect.poll(() => infoNumber(server.call('INFO'), 'connected_clients')).toBe(0);

/** Each is called before the entries are added, and returns the step that removes them. */
const CONTROLS = {
  flush: (server) => () => server.flush(),
  reset: (server) => () => server.reset(),
  FLUSHALL: (server) => () => opened.redis(server).flushall(),
  DEL: (server) => () => server.call('DEL', 's'),
  restore(server) {
    add(server, 'fixture');
    const snapshot = server.snapshot();
    return () => server.restore(snapshot);
  },
};

const CLOCKS = {
  'a manual clock': MANUAL,
  'a manual clock that returns': { ...MANUAL, 'test-reset-rewinds-clock': true },
  'a manual clock and ascending IDs': { ...MANUAL, ...ASCENDING },
  'the default clock': {},
};

describe.each(Object.keys(CLOCKS))('with %s', (clock) => {
  describe.each(Object.keys(CONTROLS))('after %s', (control) => {
    async function fill() {
      const server = await opened.server(CLOCKS[clock]);
      const remove = CONTROLS[control](server);
      server.advance(DAY);
      for (let i = 0; i < 3; i++) add(server);
      return { reader: opened.redis(server), remove, server };
    }

    test('a blocked reader gets the next entry', async () => {
      const { reader, remove, server } = await fill();
      const read = reader.xread('BLOCK', 0, 'STREAMS', 's', '$');
      await blocked(server);
      await remove();
      add(server, 'later');
      expect(valuesOf((await read)[0][1])).toEqual(['later']);
    });

    test('a reader between two reads gets all later entries', async () => {
      const { reader, remove, server } = await fill();
      const read = reader.xread('BLOCK', 0, 'STREAMS', 's', '$');
      await blocked(server);
      const first = add(server);
      await read;
      const last = add(server);
      await reader.xread('BLOCK', 0, 'STREAMS', 's', first);
      await remove();
      add(server, 'lost by the next step');
      await remove();
      add(server, 'a');
      add(server, 'b');
      expect(valuesOf((await reader.xread('STREAMS', 's', last))[0][1])).toEqual(['a', 'b']);
    });
  });
});

describe.each([
  ['the default clock', {}],
  ['a manual clock and ascending IDs', { ...MANUAL, ...ASCENDING }],
])('with %s, a reader gets the entries after a reset', (_name, options) => {
  async function start() {
    const server = await opened.server(options);
    server.advance(DAY);
    return { reader: opened.redis(server), server };
  }

  async function expectLater(reader, last) {
    expect(valuesOf((await reader.xread('STREAMS', 's', last))[0][1])).toEqual(['later']);
  }

  test('if it has never had to wait', async () => {
    const { reader, server } = await start();
    const last = add(server);
    await reader.xread('BLOCK', 0, 'STREAMS', 's', '0');
    await server.reset();
    add(server, 'later');
    await expectLater(reader, last);
  });

  test('if it polls with XRANGE', async () => {
    const { reader, server } = await start();
    const last = add(server);
    for (const from of ['0-1', last]) await reader.xrange('s', `(${from}`, '+');
    await server.reset();
    add(server, 'later');
    await expectLater(reader, last);
  });

  test('if it has polled until the first entry came', async () => {
    const { reader, server } = await start();
    await reader.xread('STREAMS', 's', '0');
    const last = add(server);
    await reader.xread('STREAMS', 's', '0');
    await server.reset();
    add(server, 'later');
    await expectLater(reader, last);
  });

  test('if it polls on the connection that adds them', async () => {
    const { reader, server } = await start();
    const last = add(server);
    await reader.xread('STREAMS', 's', '0');
    await reader.xread('STREAMS', 's', last);
    await server.reset();
    await reader.xadd('s', '*', 'value', 'later');
    await expectLater(reader, last);
  });

  test.each(['kill', 'dropConnections'])('if it comes back after %s', async (outage) => {
    const { reader, server } = await start();
    const last = add(server);
    reader.xread('BLOCK', 0, 'STREAMS', 's', last).catch(() => {});
    await blocked(server);
    await server[outage]();
    await server.reset();
    add(server, 'later');
    await expectLater(opened.redis(server), last);
  });

  test('if a failover has closed its connection', async () => {
    const deployment = opened.keep(await createSentinels(options));
    const { server } = deployment.master;
    await deployment.advance(DAY);
    const last = add(server);
    const reader = opened.redis(server);
    reader.xread('BLOCK', 0, 'STREAMS', 's', last).catch(() => {});
    await blocked(server);
    await deployment.reset();
    const successor = await deployment.failover();
    await expect.poll(() => reader.status).toBe('end');
    add(successor.server, 'later');
    await expectLater(opened.redis(successor.server), last);
  });
});

test('ascending IDs need no reader, and do not follow an explicit ID in the future', async () => {
  const server = await opened.server({ ...MANUAL, ...ASCENDING });
  server.call('XADD', 'future', '5000-0', 'a', 1);
  expect([add(server), add(server, 'x', 'future'), add(server, 'x', 'other')]).toEqual([
    '1000-0',
    '5000-1',
    '1000-1',
  ]);
  await server.kill();
  await server.reset();
  expect(add(server)).toBe('1000-2');
});

describe('a reader also gets later entries', () => {
  test('from as many streams as the limit allows', async () => {
    const server = await opened.server({ ...MANUAL, debugArena: false });
    const keys = Array.from({ length: 10_000 }, (_, i) => `s${i}`);
    for (const key of keys) add(server, 'x', key);
    const read = opened
      .redis(server)
      .xread(['BLOCK', 0, 'STREAMS', keys, keys.map(() => '$')].flat());
    await blocked(server);
    server.flush();
    expect(new Set(keys.map((key) => add(server, 'x', key)))).toEqual(new Set(['1000-1']));
    await read;
  });

  test('from another node', async () => {
    const deployment = opened.keep(await createSentinels({ replicas: 1 }));
    const [{ server: replica }] = deployment.replicas;
    await deployment.advance(DAY);
    const last = add(deployment.master.server);
    await expect.poll(() => replica.call('XLEN', 's')).toBe(1);
    const read = opened.redis(replica).xread('BLOCK', 0, 'STREAMS', 's', last);
    await blocked(replica);
    await deployment.reset();
    add(deployment.master.server, 'later');
    expect(valuesOf((await read)[0][1])).toEqual(['later']);
  });
});

describe('IDs start at the time of the clock again', () => {
  test('without a reader, and in the streams that a reader does not read', async () => {
    const server = await opened.server(MANUAL);
    for (const key of ['s', 's', 'read', 'read']) add(server, 'x', key);
    const read = opened.redis(server).xread('BLOCK', 0, 'STREAMS', 'read', '$');
    await blocked(server);
    add(server, 'x', 'read');
    await read;
    await opened.redis(server).xrange('s', '-', '+');
    server.call('XREAD', 'STREAMS', 's', '0');
    server.flush();
    expect(await opened.redis(server).xadd('s', '*', 'a', 1)).toBe('1000-0');
    expect(server.callWith({ db: 1 }, 'XADD', 'read', '*', 'a', 1)).toBe('1000-0');
  });

  test('for a client that adds entries and looks at them, in test after test', async () => {
    const server = await opened.server(MANUAL);
    const redis = opened.redis(server);
    for (let i = 0; i < 3; i++) {
      expect(await redis.xread('STREAMS', 's', '0')).toBe(null);
      expect(await redis.eval("return redis.call('XADD', 's', '*', 'a', 1)", 0)).toBe('1000-0');
      expect(await redis.xadd('s', '*', 'a', 1)).toBe('1000-1');
      await redis.xread([...(i === 0 ? ['BLOCK', 0] : []), 'STREAMS', 's', '0']);
      server.flush();
    }
  });

  test('for a client that checks the entries of another, in test after test', async () => {
    const server = await opened.server(MANUAL);
    const [application, checker] = [opened.redis(server), opened.redis(server)];
    for (let i = 0; i < 3; i++) {
      expect([add(server), await application.xadd('s', '*', 'a', 1)]).toEqual(['1000-0', '1000-1']);
      await checker.xread('STREAMS', 's', i === 1 ? '1000-0' : '0');
      server.flush();
    }
  });

  test.each([
    ['pages through a stream', (id) => ['XRANGE', 's', `(${id}`, '+']],
    ['checks that nothing is new', (id) => ['XREAD', 'STREAMS', 's', id]],
  ])('on a manual clock, for a client that %s', async (_name, readAfter) => {
    const server = await opened.server(MANUAL);
    const checker = opened.redis(server);
    for (let i = 0; i < 3; i++) {
      await checker.call(...readAfter('0-1'));
      expect(add(server)).toBe('1000-0');
      for (const id of ['0-1', '1000-0']) await checker.call(...readAfter(id));
      server.flush();
    }
  });

  test('on a manual clock, for a client that has BLOCK but never waits', async () => {
    const server = await opened.server(MANUAL);
    const checker = opened.redis(server);
    for (let i = 0; i < 3; i++) {
      expect(add(server)).toBe('1000-0');
      await checker.xread('BLOCK', 100, 'STREAMS', 's', '0');
      await server.reset();
    }
  });

  test.each(['kill', 'dropConnections'])('on a manual clock, after %s', async (outage) => {
    const server = await opened.server(MANUAL);
    const read = opened.redis(server).xread('BLOCK', 0, 'STREAMS', 's', add(server));
    read.catch(() => {});
    await blocked(server);
    await server[outage]();
    await server.reset();
    expect(add(server)).toBe('1000-0');
  });

  test('once a reader has come back from an outage, and left', async () => {
    const server = await opened.server();
    server.advance(DAY);
    const last = add(server);
    const read = opened.redis(server).xread('BLOCK', 0, 'STREAMS', 's', last);
    read.catch(() => {});
    await blocked(server);
    await server.dropConnections();
    await server.reset();
    add(server);
    const again = opened.redis(server);
    await again.xread('BLOCK', 0, 'STREAMS', 's', last);
    await again.quit();
    await gone(server);
    server.flush();
    expect(Number.parseInt(add(server), 10)).toBeLessThanOrEqual(Date.now());
  });

  test.each(['quit', 'disconnect'])('once the reader has left by %s', async (leave) => {
    const server = await opened.server(MANUAL);
    const reader = opened.redis(server);
    const read = reader.xread('BLOCK', 0, 'STREAMS', 's', '0');
    await blocked(server);
    add(server);
    await read;
    await reader[leave]();
    await gone(server);
    server.flush();
    expect(add(server)).toBe('1000-0');
  });

  test('as in Redis, if the reader is at an explicit ID in the future', async () => {
    const server = await opened.server(MANUAL);
    const read = opened.redis(server).xread('BLOCK', 0, 'STREAMS', 's', '0');
    await blocked(server);
    server.call('XADD', 's', '5000-0', 'a', 1);
    await read;
    server.flush();
    expect(add(server)).toBe('1000-0');
  });
});

describe('while connections read ever new names', () => {
  const names = (prefix, count) => Array.from({ length: count }, (_, i) => `${prefix}${i}`);
  const streams = (keys, id) => ['STREAMS', keys, keys.map(() => id)].flat();
  const start = () => opened.server({ ...MANUAL, debugArena: false });

  /** Reads more streams than all connections together may remember. */
  async function churn(redis, prefix) {
    for (const batch of names(prefix, 20))
      await redis.xread(streams(names(`${batch}:`, 5000), '1-1'));
  }

  /** Blocks a new reader on new streams, and flushes them. @returns the number of streams that remember it */
  async function remembered(server, count, meanwhile = async () => {}) {
    const keys = names('s', count);
    for (const key of keys) add(server, 'x', key);
    const reader = opened.redis(server);
    const read = reader.xread(['BLOCK', 0, ...streams(keys, '$')]);
    await blocked(server);
    await meanwhile();
    server.flush();
    const ids = keys.map((key) => add(server, 'x', key));
    await read;
    await reader.quit();
    server.flush();
    return ids.filter((id) => id === '1000-1').length;
  }

  test('an earlier reader is not forgotten', async () => {
    const server = await start();
    expect(await remembered(server, 1000, () => churn(opened.redis(server), 'a'))).toBe(1000);
  });

  test('they share one limit, which spares 32 streams of a later reader, until they close', async () => {
    const server = await start();
    const churners = names('c', 3).map((prefix) => ({ prefix, redis: opened.redis(server) }));
    for (const { prefix, redis } of churners) await churn(redis, prefix);
    expect(await remembered(server, 1000)).toBe(32);
    for (const { redis } of churners) redis.disconnect();
    await gone(server);
    expect(await remembered(server, 10_000)).toBe(10_000);
  });

  test('they keep no names in memory', async () => {
    const server = await start();
    const redis = opened.redis(server);
    setFlagsFromString('--expose-gc');
    const usedBytes = () => {
      runInNewContext('gc')();
      return process.memoryUsage().heapUsed;
    };
    await redis.ping();
    const before = usedBytes();
    for (const batch of names('n'.repeat(2000), 100))
      await redis.xread(streams(names(`${batch}:`, 100), '1-1'));
    expect(usedBytes() - before).toBeLessThan(8_000_000);
  });
});
