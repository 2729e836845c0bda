import { describe, expect, it, vi } from 'vitest';
import {
  ALLOWANCE_BYTES,
  CollectorRelease,
  leaveToCollector,
} from '../../../src/datastructs/memory/collector-release.js';

const MIB = 1024 * 1024;

function setup() {
  const collect = vi.fn();
  // Other tests of this process may have left bytes to the next tick.
  leaveToCollector(ALLOWANCE_BYTES);
  new CollectorRelease(() => {}).tick(() => {});
  const collector = new CollectorRelease(collect);
  const release = vi.fn();
  const tick = (times: number) => {
    for (let i = 0; i < times; i++) collector.tick(release);
  };
  return { collect, collector, release, tick };
}

describe('leaving arrays to the garbage collector', () => {
  it('requests one collection once no more arrays arrive', () => {
    const { collect, collector, tick } = setup();
    for (let i = 0; i < 10; i++) {
      expect(collector.takes(new Uint8Array(MIB))).toBe(true);
      tick(1);
    }
    expect(collect).not.toHaveBeenCalled();
    tick(100);
    expect(collect).toHaveBeenCalledOnce();
  });

  it('requests a collection for memory that only the collector can free', () => {
    const { collect, tick } = setup();
    leaveToCollector(100 * MIB);
    tick(100);
    expect(collect).toHaveBeenCalledOnce();
  });

  it('requests no collection for a small amount', () => {
    const { collect, collector, tick } = setup();
    collector.takes(new Uint8Array(MIB));
    tick(100);
    expect(collect).not.toHaveBeenCalled();
  });

  it('accepts any amount that arrives slowly', () => {
    const { collector, tick } = setup();
    const segment = new Uint8Array(32 * MIB);
    for (let i = 0; i < 100; i++) {
      expect(collector.takes(segment)).toBe(true);
      tick(10);
    }
  });

  it('releases a segment explicitly if it is still referenced after two collections', () => {
    const { collect, collector, release, tick } = setup();
    const segment = new Uint8Array(32 * MIB);
    collector.takes(segment);
    collector.takes(new Uint8Array(MIB));
    tick(100);
    expect(collect).toHaveBeenCalledTimes(2);
    expect(release).toHaveBeenCalledOnce();
    expect(release.mock.calls[0]![0].buffer === segment.buffer).toBe(true);
    expect(collector.takes(new Uint8Array(MIB))).toBe(false);
  });

  it('accepts nothing more after a burst exceeds the allowance, and collects what it has', () => {
    const { collect, collector, tick } = setup();
    tick(1000);
    for (let bytes = 0; bytes < ALLOWANCE_BYTES; bytes += MIB) {
      expect(collector.takes(new Uint8Array(MIB))).toBe(true);
    }
    expect(collector.takes(new Uint8Array(MIB))).toBe(false);
    tick(1000);
    expect(collector.takes(new Uint8Array(MIB))).toBe(false);
    expect(collect).toHaveBeenCalledOnce();
  });
});
