/**
 * The arena against a model: a list of live blocks, each filled with a pattern of its own. A block
 * that overlaps another, or whose bytes change while it is in use, breaks the pattern.
 */
import * as fc from 'fast-check';
import { describe, expect, it, test } from 'vitest';
import {
  Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
  sameClass,
} from '../../../src/datastructs/memory/arena.js';
import { type BigArray, RELEASE_MIN } from '../../../src/datastructs/memory/release.js';
import { SegmentPool } from '../../../src/datastructs/memory/segment-pool.js';

const PAGE = 64 * 1024;
const SEGMENT = 32 * 1024 * 1024;
const FIRST_SEGMENT = 4 * 1024 * 1024;

interface Block {
  address: number;
  size: number;
  fill: number;
}

/** An arena with checked frees, and what should be in it. */
class Model {
  readonly arena = new Arena({ debug: true });
  readonly live: Block[] = [];
  private fills = 0;

  alloc(size: number): Block {
    const address = this.arena.alloc(size);
    const block = { address, size, fill: (this.fills = (this.fills + 1) % 251) + 1 };
    this.bytes(block).fill(block.fill);
    this.live.push(block);
    return block;
  }

  free(index: number): void {
    const [block] = this.live.splice(index, 1);
    this.checkPattern(block!);
    this.arena.free(block!.address, block!.size);
  }

  bytes({ address, size }: Block): Uint8Array {
    const at = (address & SEGMENT_MASK) << 3;
    return this.arena.bytes[address >>> SEGMENT_SHIFT]!.subarray(at, at + size);
  }

  checkPattern(block: Block): void {
    const bytes = this.bytes(block);
    if (bytes.length !== block.size) expect.fail('a block reaches beyond its segment');
    const step = Math.max(1, Math.floor(block.size / 64));
    for (let i = 0; i < block.size; i += step) {
      if (bytes[i] !== block.fill) expect.fail(`byte ${i} of block ${block.address} has changed`);
    }
    if (bytes[block.size - 1] !== block.fill) expect.fail(`the end of ${block.address} changed`);
  }

  check(): void {
    const { arena, live } = this;
    for (const block of live) this.checkPattern(block);
    expect(arena.blocks).toBe(live.length);
    expect(arena.usedBytes).toBe(live.reduce((sum, b) => sum + blockBytes(b.size), 0));
    expect(arena.leaks().length).toBe(live.length);
    expect(arena.capacityBytes).toBe(arena.bytes.reduce((sum, b) => sum + b.length, 0));
    expect(arena.usedBytes).toBeLessThanOrEqual(arena.capacityBytes);
  }

  freeAll(): void {
    while (this.live.length > 0) this.free(this.live.length - 1);
    this.check();
  }
}

const sizes = fc.oneof(
  { weight: 6, arbitrary: fc.integer({ min: 1, max: 200 }) },
  { weight: 3, arbitrary: fc.integer({ min: 1, max: 5000 }) },
  { weight: 3, arbitrary: fc.integer({ min: 20_000, max: 40_000 }) },
  { weight: 2, arbitrary: fc.constantFrom(8, 128, 129, 4095, 4096, 4097, PAGE, PAGE + 1) },
  { weight: 1, arbitrary: fc.integer({ min: 100_000, max: 3_000_000 }) },
);

describe('an arena', () => {
  it('keeps every block intact through any allocations and frees', async () => {
    const step = fc.oneof(
      { weight: 3, arbitrary: fc.record({ size: sizes, times: fc.integer({ min: 1, max: 40 }) }) },
      {
        weight: 2,
        arbitrary: fc.record({ pick: fc.nat(), times: fc.integer({ min: 1, max: 60 }) }),
      },
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        const model = new Model();
        for (const s of steps) {
          for (let i = 0; i < s.times; i++) {
            if ('size' in s) {
              if (s.size < PAGE || i === 0) model.alloc(s.size);
            } else if (model.live.length > 0) {
              model.free((s.pick + i * 7) % model.live.length);
            }
          }
        }
        model.check();
        model.freeAll();
      }),
      { numRuns: 150 },
    );
  });

  it('never hands out address 0, not even from the first page', () => {
    for (const size of [1, 8, 64, 1000, 28_000, 32_768, 40_000, 20_000_000]) {
      const model = new Model();
      const block = model.alloc(size);
      expect(block.address).toBeGreaterThan(0);
      model.free(0);
      model.check();
    }
  });

  it('reuses a freed loose block once the current page is full', () => {
    const model = new Model();
    for (let i = 0; i < 100; i++) model.alloc(4096);
    const { address } = model.live[0]!;
    model.free(0);
    expect(Array.from({ length: 16 }, () => model.alloc(4096).address)).toContain(address);
    model.freeAll();
  });

  it('rounds up by at most an eighth, and above 8 KiB by at most a 32nd', () => {
    const sizes = [1, 8, 9, 128, 129, 4097, 32_768, 32_769, SEGMENT + 1];
    expect(sizes.map(blockBytes)).toEqual([
      8,
      8,
      16,
      128,
      144,
      4352,
      32_768,
      33_792,
      SEGMENT + PAGE,
    ]);
    for (let size = 1; size < 70_000; size += 37) {
      expect(blockBytes(size)).toBeGreaterThanOrEqual(size);
      expect(blockBytes(size)).toBeLessThan(size + 8 + size / (size > 8192 ? 32 : 8));
    }
  });

  it('gives the memory of small blocks to large ones, and back', () => {
    const model = new Model();
    for (const size of [1000, 100_000, 5000, 500, 1_000_000]) {
      while (model.arena.usedBytes < 10e6) model.alloc(size);
      model.freeAll();
    }
    expect(model.arena.touchedBytes).toBeLessThan(13e6);
  });

  it('puts two sizes in one class exactly when their blocks are the same size', async () => {
    const both = fc.tuple(sizes, sizes);
    await fc.assert(
      fc.property(both, ([a, b]) => {
        expect(sameClass(a, b)).toBe(blockBytes(a) === blockBytes(b));
      }),
    );
  });

  it('starts with 4 KiB, grows to 4 MiB, and then by whole segments', () => {
    const model = new Model();
    model.alloc(10);
    expect(model.arena.capacityBytes).toBe(4096);
    for (let i = 0; i < 800; i++) model.alloc(4000);
    expect(model.arena.capacityBytes).toBe(FIRST_SEGMENT);
    for (let i = 0; i < 800; i++) model.alloc(4000);
    expect(model.arena.capacityBytes).toBe(FIRST_SEGMENT + SEGMENT);
    model.check();
  });

  it.each([8, 100, 3000, 5000])(
    'stays in proportion to few blocks of %i bytes and more',
    (size) => {
      const model = new Model();
      for (let i = 0; model.arena.usedBytes < 200_000; i++) {
        model.alloc(size + ((i * 8) % 400));
        expect(model.arena.capacityBytes).toBeLessThanOrEqual(4096 + 6 * model.arena.usedBytes);
      }
      model.freeAll();
    },
  );

  it('has small segments for loose blocks of every size', () => {
    for (let size = 8; size <= 4096; size += 8) {
      const arena = new Arena();
      for (let i = 0; i < 40; i++) arena.alloc(size);
      expect(arena.capacityBytes).toBeLessThanOrEqual(256 * 1024);
    }
  });

  it('frees empty segments when it is trimmed, and reuses their numbers', () => {
    const model = new Model();
    const fill = () => {
      for (let i = 0; i < 11_000; i++) for (const size of [500, 3000, 9000]) model.alloc(size);
    };
    fill();
    const full = model.arena.capacityBytes;
    expect(full).toBeGreaterThan(FIRST_SEGMENT + 3 * SEGMENT);
    expect(model.arena.trim()).toBe(false);
    const kept = model.live[5]!;
    while (model.live.length > 1)
      model.free(model.live.at(-1) === kept ? 0 : model.live.length - 1);
    expect(model.arena.capacityBytes).toBe(full);
    let trimmed = 0;
    while (model.arena.trim()) trimmed++;
    expect(full - trimmed * SEGMENT).toBe(FIRST_SEGMENT);
    expect(model.arena.capacityBytes).toBe(FIRST_SEGMENT);
    model.check();
    model.free(0);
    fill();
    expect(model.arena.capacityBytes).toBe(full);
    model.freeAll();
  });

  it('gives a block longer than a segment a segment of its own', () => {
    const model = new Model();
    model.alloc(100);
    model.alloc(SEGMENT + 5);
    model.alloc(SEGMENT);
    model.alloc(200);
    model.check();
    model.free(1);
    model.free(1);
    model.check();
    while (model.arena.trim());
    expect(model.arena.capacityBytes).toBe(4096);
    model.alloc(3 * SEGMENT);
    model.freeAll();
  });

  it('uses an emptied page for blocks of any class', () => {
    const model = new Model();
    for (let i = 0; i < 20; i++) {
      for (let k = 0; k < 3000; k++) model.alloc(100 + i * 8);
      model.freeAll();
    }
    expect(model.arena.capacityBytes).toBeLessThanOrEqual(4 * 1024 * 1024);
  });
});

describe('an arena in debug mode', () => {
  it('refuses a block that is freed twice', () => {
    const arena = new Arena({ debug: true });
    const address = arena.alloc(100);
    arena.free(address, 100);
    expect(() => arena.free(address, 100)).toThrow(/not in use/);
    const large = arena.alloc(100_000);
    arena.free(large, 100_000);
    expect(() => arena.free(large, 100_000)).toThrow(/not in use/);
  });

  it('refuses a block that is freed with the size of another class', () => {
    const arena = new Arena({ debug: true });
    const address = arena.alloc(100);
    expect(() => arena.free(address, 10)).toThrow(/freed as/);
    expect(() => arena.free(address, 104)).not.toThrow();
  });

  it('lists what is still in use', () => {
    const arena = new Arena({ debug: true });
    const kept = arena.alloc(24);
    arena.free(arena.alloc(24), 24);
    expect(arena.leaks().map((b) => b.address)).toEqual([kept]);
  });
});

it('counts all of its short segments as resident, but for the open one', () => {
  const pool = Object.assign(new SegmentPool(), { segmentBytes: 4 << 20 });
  const arena = new Arena({ pool });
  for (let i = 0; i < 60; i++) arena.alloc(1_000_000 + ((i * 700_000) % 3_000_000));
  expect(arena.capacityBytes - arena.touchedBytes).toBeLessThan(8 << 20);
});

describe('the invariants of an arena without `debug`', () => {
  it.each([
    ['a small block twice', 40, [40, 40]],
    ['a small block with another size', 40, [400]],
    ['a large block twice', 9000, [9000, 9000]],
  ])('catch freeing %s', (_, size, freed) => {
    const arena = new Arena();
    const blocks = Array.from({ length: Math.ceil(600_000 / size) }, () => arena.alloc(size));
    expect(() => {
      for (const bytes of freed) arena.free(blocks.at(-2), bytes);
    }).toThrow(/Invariant violated/);
  });
});

describe('discarded big arrays', () => {
  it('are queued for later release', () => {
    const discarded: BigArray[] = [];
    const arena = new Arena({ discarded });
    const table = new Int32Array(RELEASE_MIN / 4);
    arena.discard(table);
    arena.discard(new Int32Array(8)); // too small to be worth it
    expect(discarded).toEqual([table]);
  });

  it('are freed at once by an arena without a discard queue', () => {
    const table = new Int32Array(RELEASE_MIN / 4);
    new Arena().discard(table);
    expect(table.length).toBe(0);
  });
});

test('a block is copied from one arena to another, whatever its size', () => {
  const from = new Arena();
  const to = new Arena();
  to.alloc(24); // so that addresses differ
  for (const size of [1, 7, 8, 9, 100, 512, 513, 4000, 40_000]) {
    const source = from.alloc(size);
    const target = to.alloc(size);
    const bytes = Uint8Array.from({ length: size }, (_, i) => i * 7 + size);
    from.bytes[source >>> SEGMENT_SHIFT]!.set(bytes, (source & SEGMENT_MASK) << 3);
    to.copyBlock(from, source, target, size);
    const at = (target & SEGMENT_MASK) << 3;
    expect(to.bytes[target >>> SEGMENT_SHIFT]!.slice(at, at + size)).toEqual(bytes);
  }
});
