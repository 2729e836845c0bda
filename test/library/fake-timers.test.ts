/** A server keeps working under a test's fake timers, and can follow the faked time. */
import { afterEach, expect, test, vi } from 'vitest';
import { Opened } from '../support/opened.js';
import { type Arg, type RespClient, showReply } from '../support/resp-client.js';

const opened = new Opened();
afterEach(() => {
  vi.useRealTimers();
});

async function ask(client: RespClient, ...args: Arg[]): Promise<string> {
  return showReply(await client.send(...args));
}

test('a server replies, saves and closes under fake timers', async () => {
  const dir = opened.folder();
  const server = await opened.server({ dir });
  vi.useFakeTimers();
  const client = await opened.client(server);
  expect(await ask(client, 'SET', 'a', '1')).toBe('+OK');
  expect(await ask(client, 'SAVE')).toBe('+OK');
  expect(await ask(client, 'EVAL', "return redis.call('GET', 'a')", '0')).toBe('"1"');
});

test('a server can be created under fake timers', async () => {
  vi.useFakeTimers();
  const client = await opened.client(await opened.server());
  expect(await ask(client, 'PING')).toBe('+PONG');
});

test("with `clock: 'date'` keys expire and blocked clients time out as fake time advances", async () => {
  vi.useFakeTimers();
  const server = await opened.server({ clock: 'date' });
  const [client, other] = [await opened.client(server), await opened.client(server)];
  await ask(client, 'SET', 'session', 'x', 'EX', '60');
  await ask(client, 'SET', 'gone', 'x', 'EX', '60');
  const waits = ask(other, 'BLPOP', 'queue', '30');
  // The timeout starts when the command arrives.
  await expect.poll(() => ask(client, 'INFO', 'clients')).toContain('blocked_clients:1');
  vi.advanceTimersByTime(59_000);
  expect(await ask(client, 'GET', 'session')).toBe('"x"');
  expect(await waits).toMatch(/^null/);
  vi.advanceTimersByTime(1_001);
  expect(await ask(client, 'GET', 'session')).toMatch(/^null/);
  // The other key is deleted by active expiry.
  await expect.poll(() => ask(client, 'DBSIZE')).toBe(':0');
});

test("with `clock: 'date'` a server handles a jump of 20 years, and a return to real timers", async () => {
  vi.useFakeTimers();
  const server = await opened.server({ clock: 'date', hz: 500 });
  const client = await opened.client(server);
  await ask(client, 'SET', 'k', 'v', 'EX', '10');
  vi.setSystemTime(Date.now() + 20 * 365 * 86_400_000);
  expect(await ask(client, 'GET', 'k')).toMatch(/^null/);
  vi.useRealTimers();
  expect(await ask(client, 'BLPOP', 'queue', '0.01')).toMatch(/^null/);
});
