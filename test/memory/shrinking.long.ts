/**
 * used_memory follows the data down. Each load is filled, and 95% of its items are removed. The rest are spread
 * evenly, so that no page or block becomes free by luck.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ask, type RespClient, run } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { ELEMENT_LOADS, KEY_LOADS, requestsOf, type ShrinkLoad } from './shrink-loads.js';
import { info } from './small-heap.js';

const KEPT_ONE_IN = 20;
/** The share of the memory that may remain: tables grow and shrink by factors of two. */
const MAX_SHARE = 0.125;
const BATCH_REQUESTS = 500;
const POLL = { interval: 5, timeout: 10_000 };

const isKept = (item: number) => item % KEPT_ONE_IN === 0;

let server: ServerProcess;
let client: RespClient;

beforeAll(async () => {
  const dir = mkdtempSync(join(tmpdir(), 'respd-test-'));
  server = await ServerProcess.respd(
    dir,
    '--save',
    '',
    '--hz',
    '100',
    '--enable-debug-command',
    'yes',
  ).ready();
  client = await server.connect();
  await run(client, 'CONFIG SET maxmemory-policy allkeys-random maxmemory-eviction-tenacity 100');
});

afterAll(async () => {
  await server.kill();
  rmSync(server.dir, { recursive: true });
});

/** Uses a connection of its own, whose buffers are gone afterwards. */
async function send(template: string, items: readonly number[]): Promise<void> {
  const requests = requestsOf(template, items);
  const sender = await server.connect();
  for (let at = 0; at < requests.length; at += BATCH_REQUESTS) {
    const replies = await sender.pipeline(requests.slice(at, at + BATCH_REQUESTS));
    expect(replies.find(({ reply }) => reply.kind === 'error')?.reply).toBeUndefined();
  }
  await ask(client, `CLIENT KILL ID ${(await ask(sender, 'CLIENT ID')).slice(1)}`);
  await sender.closed();
}

/** The database's dict is the same for all loads, and shrinks only from thousands of keys on: see below. */
async function dictBytes(): Promise<number> {
  return Number(/hashtable\.main\D+(\d+)/.exec(await ask(client, 'MEMORY STATS'))?.[1] ?? 0);
}

/** used_memory without the database's dict. */
async function used(): Promise<number> {
  // This waits for queued keys, if there is an index.
  await ask(client, 'FT.SEARCH ix * LIMIT 0 0');
  return (await info(client, 'used_memory')) - (await dictBytes());
}

async function fill({ add, count, setup }: ShrinkLoad) {
  await run(client, 'CONFIG SET maxmemory 0', 'FLUSHALL');
  if (setup !== undefined) await send(setup, [0]);
  const items = [...Array(count).keys()];
  // The first item brings the fixed costs.
  await send(add, items.slice(0, 1));
  const base = await used();
  await send(add, items.slice(1));
  // Pending vectors are linked in the background.
  let full = await used();
  for (let before = 0; full !== before; full = await used()) before = full;
  return { base, grown: full - base, doomed: items.filter((i) => !isKept(i)) };
}

async function expectShrinks(load: ShrinkLoad, remove: string): Promise<void> {
  const { base, grown, doomed } = await fill(load);
  await send(remove, doomed);
  await expect
    .poll(async () => ((await used()) - base) / grown, POLL)
    .toBeLessThan(load.maxShare ?? MAX_SHARE);
}

describe.each(KEY_LOADS)('$name', (load) => {
  test('are freed by DEL', () => expectShrinks(load, 'DEL k#'));

  test('are freed by expiry', () => expectShrinks(load, 'PEXPIRE k# 1'));

  test('are evicted only until the rest fit', async () => {
    const { base, grown } = await fill(load);
    const limit = (await dictBytes()) + base + Math.round(MAX_SHARE * grown);
    await run(client, `CONFIG SET maxmemory ${limit}`);
    expect(await ask(client, 'SET x 1')).toBe('+OK');
    const kept = Number((await ask(client, 'DBSIZE')).slice(1)) / load.count;
    expect(kept).toBeGreaterThan(1 / KEPT_ONE_IN);
    expect(kept).toBeLessThan(2 * MAX_SHARE);
  });
});

test("the database's dict shrinks under eviction, so that keys are left", async () => {
  await run(client, 'CONFIG SET maxmemory 0', 'FLUSHALL', 'DEBUG POPULATE 200000');
  const full = await dictBytes();
  const limit = Math.round(MAX_SHARE * (await info(client, 'used_memory')));
  await run(client, `CONFIG SET maxmemory ${limit}`);
  await expect.poll(() => info(client, 'used_memory'), POLL).toBeLessThanOrEqual(limit);
  await expect.poll(dictBytes, POLL).toBeLessThan(2 * MAX_SHARE * full);
  expect(Number((await ask(client, 'DBSIZE')).slice(1))).toBeGreaterThan(200_000 / KEPT_ONE_IN);
});

test.each(ELEMENT_LOADS)('$name shrinks with its elements', (load) =>
  expectShrinks(load, load.remove!),
);

test.each([
  ['ZADD k # m#', 'ZREM k m#'],
  ['HSETEX k PXAT 9999999999# FIELDS 1 f# v#', 'HDEL k f#'],
  ['ARSET k # v#', 'ARDEL k #'],
  ['VADD k VALUES 20 {20:#.^} e# EF 8', 'VREM k e#'],
])(
  'a value built by %s keeps its other elements and its TTL as it shrinks',
  async (add, remove) => {
    const items = Array.from({ length: 900 }, (_, i) => 100 + i);
    await run(client, 'CONFIG SET maxmemory 0', 'FLUSHALL');
    await send(add, items.filter(isKept));
    const digest = await run(client, 'EXPIREAT k 9999999999', 'DEBUG DIGEST');
    expect(digest).toMatch(/[0-9a-f]{40}/);
    await send(add, items);
    await send(
      remove,
      items.filter((i) => !isKept(i)),
    );
    expect(await ask(client, 'DEBUG DIGEST')).toBe(digest);
  },
);
