/** A server with a small heap is filled in every way that clients can, and emptied in between. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask, type RespClient, run } from '../support/resp-client.js';
import type { ServerProcess } from '../support/server-process.js';
import { HEAP_LOADS, PACKED_LOADS } from './heap-loads.js';
import { addAll, addUntilRefused, BATCH_ITEMS, info, REMEDY, withHeap } from './small-heap.js';

const HEAP_MB = 36;
const HEAP_BYTES = HEAP_MB * 2 ** 20;
/**
 * The share of heap growth that used_memory must count. The rest is newly compiled code and spare
 * table capacity.
 */
const COUNTED_SHARE = 0.7;
/** A server for each load would take long; in one for all, their compiled code would fill the heap. */
const LOADS_PER_SERVER = 7;
const SERVERS = Math.ceil(HEAP_LOADS.length / LOADS_PER_SERVER);
/** Dealt out in turn, so that each ACL load, which no flush removes, is the last of its server. */
const GROUPS = Array.from({ length: SERVERS }, (_, i) => ({
  loads: HEAP_LOADS.filter((_, at) => at % SERVERS === i),
}));
const opened = new Opened();

describe.each(GROUPS)('server %$', ({ loads }) => {
  let server: ServerProcess;
  let admin: RespClient;

  beforeAll(async () => {
    server = await withHeap(HEAP_MB, mkdtempSync(join(tmpdir(), 'respd-test-'))).ready();
    admin = await server.connect();
  });

  afterAll(async () => {
    await server.kill();
    rmSync(server.dir, { recursive: true });
  });

  beforeEach(async () => {
    await expect.poll(() => info(admin, 'connected_clients')).toBe(1);
    await run(admin, 'FLUSHALL', 'SCRIPT FLUSH', 'FUNCTION FLUSH', 'CONFIG RESETSTAT');
    await run(admin, 'CONFIG SET maxmemory-policy noeviction');
    await expect.poll(async () => (await sizes()).heap).toBeLessThan(0.58 * HEAP_BYTES);
  });

  async function sizes(): Promise<{ counted: number; heap: number }> {
    await run(admin, 'MEMORY PURGE');
    return { heap: await info(admin, 'js_heap_used'), counted: await info(admin, 'used_memory') };
  }

  test.each(loads)('$name are counted, and refused or evicted near the limit', async (load) => {
    const before = await sizes();
    const items = await addUntilRefused(async () => opened.keep(await server.connect()), load);
    await server.logs(REMEDY);
    const after = await sizes();
    expect(after.heap).toBeGreaterThan(0.6 * HEAP_BYTES);
    const grown = after.heap - before.heap;
    expect(after.counted - before.counted).toBeGreaterThan(COUNTED_SHARE * grown);
    if (!load.isKeys) return;

    await run(admin, 'CONFIG SET maxmemory-policy allkeys-lru');
    await addAll(admin, load, items + BATCH_ITEMS, 2 * items);
    expect(await info(admin, 'evicted_keys')).toBeGreaterThan(items / 2);
    expect(Number((await ask(admin, 'DBSIZE')).slice(1))).toBeGreaterThan(items / 3);
  });
});

test('further small values of any type leave the heap as it is', async () => {
  const [client] = await opened.process(withHeap(128, opened.folder()));
  const heapAfter = async (load, from, to) => {
    await addAll(client, load, from, to);
    await run(client, 'MEMORY PURGE');
    return info(client, 'js_heap_used');
  };
  for (const load of PACKED_LOADS) {
    const before = await heapAfter(load, 0, 20_000);
    const bytesPerKey = ((await heapAfter(load, 20_000, 40_000)) - before) / 20_000;
    expect(bytesPerKey, load.name).toBeLessThan(20);
    expect(await ask(client, 'DBSIZE')).toBe(':40000');
    await run(client, 'FLUSHALL');
  }
});
