/** `advance(ms, { moveDate: true })`. test/package/moved-date.ts tries it under each test runner. */
import { afterEach, describe, expect, test, vi } from 'vitest';
import { createCluster, createServer, spawnCluster, spawnServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';

const DAY = 86_400_000;
const MOVE = { moveDate: true };
const opened = new Opened();
const RealDate = Date;
const realNow = Date.now;

const daysAhead = (ms = Date.now()) => Math.round((ms - realNow()) / DAY) + 0;
const isUntouched = () =>
  Date === RealDate && Date.now === realNow && Date.prototype.constructor === RealDate;

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

describe.each([
  ['createServer', () => createServer()],
  ['spawnServer', () => spawnServer()],
  ['createCluster', () => createCluster({ masters: 1 })],
  ['spawnCluster', () => spawnCluster({ masters: 1 })],
])('%s', (_name, start) => {
  test('moves Date as far as the server, until reset() or close()', async () => {
    const target = opened.keep(await start());
    const server = target.nodes?.[0].server ?? target.nodes?.[0] ?? target;
    await target.advance(DAY);
    expect(isUntouched()).toBe(true);
    await target.reset();

    for (let i = 0; i < 20; i++) await target.advance(DAY / 10, MOVE);
    const before = Date.now();
    const [seconds, micros] = await server.call('TIME');
    const serverMs = Math.floor(seconds * 1000 + micros / 1000);
    // The server's time has a finer source, which may differ by a few milliseconds.
    expect(serverMs).toBeGreaterThanOrEqual(before - 3);
    expect(serverMs).toBeLessThanOrEqual(Date.now() + 3);
    expect(daysAhead()).toBe(2);
    await target.reset();
    expect(isUntouched()).toBe(true);

    await target.advance(DAY, MOVE);
    await target.close();
    expect(isUntouched()).toBe(true);
  });

  test('leaves Date alone after an invalid call', async () => {
    const target = opened.keep(await start());
    await expect(async () => target.advance(1e18, MOVE)).rejects.toThrow(RangeError);
    await expect(async () => target.advance(1, { date: true })).rejects.toThrow('{ moveDate }');
    await expect(async () => target.advance(1, { moveDate: 1 })).rejects.toThrow('true or false');
    expect(isUntouched()).toBe(true);
  });
});

test('the moved Date keeps running, and behaves as the real one', async () => {
  const server = await opened.server();
  const older = new Date(5);
  server.advance(DAY, MOVE);
  class Deadline extends Date {}
  const times = [new Date(), new Deadline(), new Date(Date()), new Date(RealDate.now())];
  expect(times.map((date) => daysAhead(date.getTime()))).toEqual([1, 1, 1, 1]);
  expect([new Deadline() instanceof Deadline, older instanceof Date]).toEqual([true, true]);
  expect([new Date(5), new Date().constructor, Date.UTC(1970)]).toStrictEqual([older, Date, 0]);
  expect(new Date(undefined).getTime()).toBeNaN();
  const first = Date.now();
  await expect.poll(() => Date.now(), { interval: 1 }).toBeGreaterThan(first);
});

test('each server takes back its own jumps, and a later server has the real time', async () => {
  const first = await opened.server();
  first.advance(DAY, MOVE);
  vi.resetModules();
  const { dateNow } = await import('../../src/platform/timers.js');
  const second = await opened.server();
  expect([daysAhead(dateNow()), daysAhead(second.call('TIME')[0] * 1000)]).toEqual([0, 0]);
  second.advance(2 * DAY, MOVE);
  await second.restart();
  expect(daysAhead()).toBe(3);
  await first.reset();
  expect(daysAhead()).toBe(2);
});

test.each([
  ['fake timers', () => vi.useFakeTimers({ toFake: ['Date'] })],
  ['a system time', () => vi.setSystemTime(5000)],
  ['a spy', () => vi.spyOn(Date, 'now').mockReturnValue(5000)],
])('names the conflict with %s, and moves no clock', async (_name, fake) => {
  const server = await opened.server();
  fake();
  expect(() => server.advance(DAY, MOVE)).toThrow('fake timers or a mock');
  expect(daysAhead(server.call('TIME')[0] * 1000)).toBe(0);
});

test("names the conflict with clock: 'date'", async () => {
  const server = await opened.server({ clock: 'date' });
  expect(() => server.advance(DAY, MOVE)).toThrow("clock: 'date'");
});

test('a second argument that is no object is ignored, as with forEach', async () => {
  const server = await opened.server({ clock: 'manual', startMs: 0 });
  [1000, 2000].forEach(server.advance, server);
  expect(server.call('TIME')[0]).toBe('3');
});
