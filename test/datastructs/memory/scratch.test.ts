import { describe, expect, it } from 'vitest';
import { RELEASE_MIN, release } from '../../../src/datastructs/memory/release.js';
import { abandon, clearScratch, scratch } from '../../../src/datastructs/memory/scratch.js';

function viewsOf({ buffer }: Uint8Array<ArrayBuffer>) {
  return { bytes: Buffer.from(buffer), words: new Int32Array(buffer), view: new DataView(buffer) };
}

describe('scratch objects', () => {
  it('drop their views of abandoned memory, even nested ones, and keep other views', () => {
    const [gone, kept] = [new Uint8Array(RELEASE_MIN), new Uint8Array(RELEASE_MIN)];
    const cursor = scratch({
      ...viewsOf(gone),
      table: { dict: viewsOf(gone) },
      other: viewsOf(kept),
    });
    abandon(gone);
    clearScratch();
    for (const { bytes, words, view } of [cursor, cursor.table.dict]) {
      expect([bytes, words, view].map(({ buffer }) => buffer.byteLength)).toEqual([0, 0, 0]);
      expect(
        Buffer.isBuffer(bytes) && words instanceof Int32Array && view instanceof DataView,
      ).toBe(true);
    }
    expect(Object.values(cursor.other).every(({ buffer }) => buffer === kept.buffer)).toBe(true);
  });

  it.each([false, true])(
    'may hold views of released memory (abandoned before: %s)',
    (isAbandoned) => {
      const segment = new Uint8Array(RELEASE_MIN);
      scratch(viewsOf(segment));
      if (isAbandoned) abandon(segment);
      release(segment);
      expect(clearScratch).not.toThrow();
    },
  );
});
