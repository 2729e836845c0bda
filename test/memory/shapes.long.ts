/**
 * The quick form of `npm run bench -- shapes`: for generated shapes of each type, the process
 * allocates about what `used_memory` counts, and the blocks come back.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import { generateShapes, shapeBatches } from '../../bench/lib/shapes.mjs';
import { Keyspace } from '../../src/keyspace/keyspace.js';
import { v8Heap } from '../../src/platform/v8-heap.js';
import { Opened } from '../support/opened.js';

const MIB = 1024 * 1024;
const SHAPES = generateShapes(Number(process.env['MEMORY_SEED'] ?? 1), MIB);
const BYTES_PER_TYPE = 12 * MIB;
/** A partly filled page for each size class; and compiled code and spare buffers. */
const ARENA_SLACK = 4 * MIB;
const HEAP_SLACK = 2 * MIB;
const opened = new Opened();

async function allocatedBytes(): Promise<number> {
  await nextTurn(); // which lets weak references go
  // The second collection waits for the first one's buffers to be freed.
  for (let i = 0; i < 2; i++) v8Heap.collect('major');
  const { arrayBuffers, heapUsed } = process.memoryUsage();
  return arrayBuffers + heapUsed;
}

test.each([...new Set(SHAPES.map(({ type }) => type))])('%s', async (type) => {
  const clocks = vi.spyOn(Keyspace.prototype, 'setClock');
  const server = await opened.server({ clock: 'manual', debugArena: false });
  const db = (clocks.mock.contexts.at(-1) as Keyspace).databases[0];
  clocks.mockRestore();
  const { arena } = db;
  const shapes = SHAPES.filter((shape) => shape.type === type);
  for (const [i, shape] of shapes.entries()) {
    const batches = shapeBatches({ ...shape, databases: 1, history: undefined }, 4096, `${i}`);
    while (db.content.usedBytes < ((i + 1) / shapes.length) * BYTES_PER_TYPE)
      for (const command of batches.next().value) server.call(...command);
  }
  expect(arena.touchedBytes).toBeLessThan(1.05 * arena.usedBytes + ARENA_SLACK);

  const counted = db.content.objectBytes;
  const before = await allocatedBytes();
  for (let e = db.dict.entryTop - 1; e > 0; e--) db.remove(e);
  while (arena.lazyFree.length > 0) arena.lazyFree.step();
  expect([arena.blocks, arena.usedBytes, db.content.objectBytes]).toEqual([0, 0, 0]);
  expect(before - (await allocatedBytes())).toBeLessThan(1.1 * counted + HEAP_SLACK);
});
