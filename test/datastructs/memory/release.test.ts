import { describe, expect, it } from 'vitest';
import { RELEASE_MIN, release } from '../../../src/datastructs/memory/release.js';

describe('releasing an array', () => {
  it('detaches a big one and leaves a small one to the collector', () => {
    const big = new Int32Array(RELEASE_MIN);
    const small = new Uint8Array(100);
    release(big);
    release(small);
    expect(big.length).toBe(0);
    expect(big.buffer.byteLength).toBe(0);
    expect(small.length).toBe(100);
  });
});
