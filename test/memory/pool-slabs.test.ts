// @slow
/** Nothing that a server keeps holds a slab of Node's Buffer pool: see own-bytes.ts. */
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ownBytes, ownLatin1, unpooled } from '../../src/datastructs/memory/own-bytes.js';
import { v8Heap } from '../../src/platform/v8-heap.js';
import { OutputBudget } from '../../src/server/clients/output-budget.js';
import { OutputQueue } from '../../src/server/clients/output-queue.js';
import { StreamTransport } from '../../src/server/clients/stream-transport.js';
import { BUILT, COPIED } from '../matrix/fixtures.js';
import { Opened } from '../support/opened.js';
import type { Arg, RespClient } from '../support/resp-client.js';
import { HEAP_LOADS, PACKED_LOADS } from './heap-loads.js';

const STEPS = 16;
/** What is kept only once, such as the last request, may hold a slab. */
const SLABS_MAX = 3;
/** Longer than the typed arrays that V8 keeps on its heap. */
const LONG = 'x'.repeat(100);
const opened = new Opened();

/** Uses up the current slab, as other clients' commands would. */
function nextSlab(): WeakRef<ArrayBufferLike> {
  const take = () => Buffer.allocUnsafe(1024).buffer;
  const used = take();
  for (;;) {
    const slab = take();
    if (slab !== used) return new WeakRef(slab);
  }
}

/** Gives each step a new slab. @returns how many of them stay alive */
async function keptSlabs(step: (i: number) => unknown): Promise<number> {
  const slabs: WeakRef<ArrayBufferLike>[] = [];
  for (let i = 0; i < STEPS; i++) {
    slabs.push(nextSlab());
    await step(i);
  }
  nextSlab();
  await nextTurn(); // which lets weak references go
  v8Heap.collect('major');
  return slabs.filter((slab) => slab.deref() !== undefined).length;
}

async function send(client: RespClient, requests: readonly (readonly Arg[])[]): Promise<void> {
  for (const { reply } of await client.pipeline(requests)) expect(reply.kind).not.toBe('error');
}

test('a pooled copy keeps its slab, and the other copies do not', async () => {
  const kept: Buffer[] = [];
  expect(await keptSlabs(() => kept.push(Buffer.from(LONG)))).toBe(STEPS);
  kept.length = 0;
  const copies = () => [ownBytes(Buffer.from(`-${LONG}-`), 1, 100), unpooled(Buffer.from(LONG))];
  expect(await keptSlabs(() => kept.push(...copies(), ownLatin1(LONG)))).toBe(0);
  expect(new Set(kept.map(String))).toEqual(new Set([LONG]));
});

test.each([...HEAP_LOADS, ...PACKED_LOADS])('$name', async (load) => {
  const client = await opened.start();
  await send(client, load.setup);
  expect(await keptSlabs((i) => send(client, load.item(i)))).toBeLessThanOrEqual(SLABS_MAX);
});

test.each(['small', 'large'] as const)('%s values, written and restored', async (size) => {
  const client = await opened.start();
  const write = async (i: number) => {
    for (const [type, requests] of Object.entries({ ...COPIED, ...BUILT })) {
      const key = `${type}${i}`;
      await client.pipeline(requests(key, size));
      const dump = await client.send('DUMP', key);
      if (dump.kind === 'bulk') await send(client, [['RESTORE', `${key}.`, 0, dump.bytes]]);
    }
  };
  expect(await keptSlabs(write)).toBeLessThanOrEqual(SLABS_MAX);
});

test.each([
  ['queued values', 'MULTI', `SET k# ${LONG.repeat(30)}`],
  ['ACL patterns', 'PING', 'ACL SETUSER u# ~key#* &channel#'],
  ['ACL password hashes', 'PING', `ACL SETUSER u# ${'#'.padEnd(65, 'a')}`],
  [
    'the slow log',
    'CONFIG SET slowlog-log-slower-than 0',
    `EXISTS ${LONG.repeat(2)}${' k'.repeat(40)}`,
  ],
  ['hot keys', 'HOTKEYS START METRICS 1 NET COUNT 32', 'SET k# v'],
  ['the paths of a search', 'FT.CREATE i SCHEMA t TAG', 'FT.ALTER i SCHEMA ADD f# TAG;HSET d f# v'],
])('%s', async (_name, setup, requests) => {
  const client = await opened.start({}, [setup]);
  const item = (i: number) => requests.replace(/(?<=\w)#/g, `${i}`).split(';');
  expect(await keptSlabs((i) => client.run(...item(i)))).toBeLessThanOrEqual(SLABS_MAX);
});

test.each(['BLPOP k# 0', 'XREAD BLOCK 0 STREAMS k# $'])('clients that wait in %s', async (line) => {
  const admin = await opened.start();
  const block = async (i: number) => {
    (await opened.client(admin)).write(...line.replace('#', `${i}`).split(' '));
    await expect.poll(() => admin.field('blocked_clients'), { interval: 1 }).toBe(i + 1);
  };
  expect(await keptSlabs(block)).toBeLessThanOrEqual(SLABS_MAX);
});

test('output that waits for slow clients', async () => {
  const queues = Array.from({ length: STEPS }, () => new OutputQueue(new OutputBudget(1000)));
  expect(await keptSlabs((i) => queues[i].add(Buffer.from(LONG)))).toBe(0);
  expect(queues.map(({ bytes }) => bytes)).toEqual(queues.map(() => LONG.length));

  const unread = new PassThrough({ highWaterMark: 0 });
  const transport = new StreamTransport(unread, -1);
  expect(await keptSlabs(() => transport.write(Buffer.from(LONG), 0, LONG.length))).toBe(0);
  transport.write(Buffer.alloc(100_000), 0, 100_000);
  expect(await keptSlabs(() => transport.writeOwned(Buffer.from(LONG)))).toBe(0);
  expect(transport.buffered).toBeGreaterThan(100_000 + STEPS * LONG.length);
});
