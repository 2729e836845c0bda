/**
 * The deleted collections of an arena whose blocks have yet to be freed. Redis frees them on a
 * thread (lazyfree.c). Here they are freed in steps between commands, and by any allocation that
 * would otherwise take more memory. Their bytes can therefore leave `used_memory` at once.
 */
import { invariant } from '../../platform/invariant.js';
import type { Work } from '../work.js';

/** A step frees about this many blocks, which takes 20 to 100 microseconds. */
export const FREED_AT_ONCE = 1024;
/** An allocation frees this many times its size, in at most MAX_STEPS. */
const GROWTH_FACTOR = 2;
const MAX_STEPS = 16;

interface ByteCount {
  readonly usedBytes: number;
  count(bytes: number): void;
}

export class LazyFree {
  /** The bytes that have yet to be freed. */
  bytes = 0;
  private readonly values: { readonly work: Work; bytes: number }[] = [];

  constructor(private readonly arena: ByteCount) {}

  get length(): number {
    return this.values.length;
  }

  /**
   * Takes the first step at once, which is all that a small value needs.
   * @param work frees blocks of `bytes` in all. It may run inside `alloc`, so it must neither
   *   allocate blocks nor use a scratch object.
   */
  add(work: Work, bytes: number): void {
    this.values.push({ work, bytes });
    this.bytes += bytes;
    this.arena.count(-bytes);
    this.step();
  }

  /** There must be a value. @returns the bytes that were freed */
  step(): number {
    const { arena, values } = this;
    const value = values.at(-1)!;
    const before = arena.usedBytes;
    const { done } = value.work.next();
    const freed = before - arena.usedBytes;
    // `add` has subtracted them already.
    arena.count(freed);
    this.bytes -= freed;
    value.bytes -= freed;
    if (done) values.pop();
    invariant(
      done ? value.bytes === 0 : value.bytes >= 0,
      'a value frees the bytes that it counts',
    );
    return freed;
  }

  /** Frees as many bytes as are waiting now, so it ends even if values keep coming. */
  *catchUp(): Work {
    for (let left = this.bytes; left >= 0 && this.length > 0; yield) left -= this.step();
  }

  beforeGrowth(bytes: number): void {
    let left = GROWTH_FACTOR * bytes;
    for (let i = 0; i < MAX_STEPS && left > 0 && this.length > 0; i++) left -= this.step();
  }

  /** For an arena that is discarded whole. */
  clear(): void {
    this.values.length = 0;
    this.bytes = 0;
  }
}
