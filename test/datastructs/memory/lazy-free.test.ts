import { describe, expect, it } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { FREED_AT_ONCE } from '../../../src/datastructs/memory/lazy-free.js';
import { MemoryMeter } from '../../../src/datastructs/memory/memory-meter.js';

const VALUE_BYTES = 1024 * 1024;

/** Allocates a value of equal blocks, and deletes it. */
function addAndDelete(arena: Arena, size: number, countedBytes = VALUE_BYTES): void {
  const blocks = Array.from({ length: VALUE_BYTES / size }, () => arena.alloc(size));
  function* free() {
    for (const [i, block] of blocks.entries()) {
      if (i % FREED_AT_ONCE === 0) yield;
      arena.free(block, size);
    }
  }
  arena.lazyFree.add(free(), countedBytes);
}

describe('lazy freeing', () => {
  it('takes a value out of the meter at once, and only once', () => {
    const arena = new Arena();
    const meter = new MemoryMeter();
    arena.setMeter(meter);
    addAndDelete(arena, 64);
    expect([meter.usedBytes, arena.lazyFree.bytes]).toEqual([0, VALUE_BYTES]);
    for (const _ of arena.lazyFree.catchUp()) expect(meter.usedBytes).toBe(0);
    expect([arena.blocks, arena.lazyFree.length, arena.lazyFree.bytes]).toEqual([0, 0, 0]);
  });

  it('keeps up with allocations of any size, without background work', () => {
    const arena = new Arena({ debug: true });
    for (let i = 0; i < 24; i++) addAndDelete(arena, [64, 64, 8192, 512][i % 4]);
    expect(arena.touchedBytes).toBeLessThan(2 * VALUE_BYTES);
    expect(arena.leaks()).toEqual([]);
  });

  it.each([-8, 8])('detects a value whose count is off by %i bytes', (error) => {
    const arena = new Arena();
    addAndDelete(arena, 8192, VALUE_BYTES + error);
    expect(() => arena.lazyFree.step()).toThrow(/Invariant violated/);
  });
});
