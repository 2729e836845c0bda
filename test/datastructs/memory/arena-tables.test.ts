import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { bytesInArena, bytesOutsideArena } from '../../../src/datastructs/memory/arena-tables.js';

describe('a table in an arena', () => {
  it('keeps its content as it grows and moves, in small steps of whole records', async () => {
    const moves = fc.array(fc.boolean(), { maxLength: 22, size: 'max' });
    await fc.assert(
      fc.property(
        fc.constantFrom(3, 4, 32),
        fc.integer({ min: 8, max: 256 }),
        moves,
        (record, first, steps) => {
          let [arena, other] = [new Arena({ debug: true }), new Arena({ debug: true })];
          const full = 256 * record;
          let words = first * record;
          let segments = [arena.tables.zeroed(words)];
          expect(segments[0].every((word) => word === 0)).toBe(true);
          for (const isMoved of steps) {
            for (const [i, segment] of segments.entries()) segment.fill(words + i);
            const added = arena.tables.extend(segments, full, record) / 4;
            if (isMoved) {
              segments = segments.map((segment) => other.tables.adopt(segment, arena.tables));
              [arena, other] = [other, arena];
            }
            const kept = (segment, i) =>
              segment.subarray(0, words - i * full).every((word) => word === words + i);
            expect(segments.every(kept)).toBe(true);
            expect([added > 0, added < words / 2, added % record]).toEqual([true, true, 0]);
            words += added;
            expect((segments.length - 1) * full + segments.at(-1).length).toBe(words);
            expect(segments.reduce((sum, each) => sum + bytesInArena(each), 0)).toBe(
              arena.usedBytes,
            );
          }
          for (const segment of segments) arena.tables.free(segment);
          expect([arena.leaks(), other.leaks()]).toEqual([[], []]);
        },
      ),
      { numRuns: 50 },
    );
  });

  it('has a buffer of its own above 1 MiB', () => {
    const discarded = [];
    const arena = new Arena({ discarded });
    const table = arena.tables.resized(arena.tables.zeroed(1 << 18).fill(7), 1 << 19);
    expect([arena.usedBytes, bytesOutsideArena(table), table[(1 << 18) - 1]]).toEqual([
      0,
      2 << 20,
      7,
    ]);
    arena.tables.free(table);
    expect(discarded[0]).toBe(table);
  });
});
