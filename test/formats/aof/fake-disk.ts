/**
 * A disk for tests: it fails on demand, tears writes, and loses unsynced data in a crash.
 * Background fsyncs complete when the test says so.
 */
import type { Done } from '../../../src/formats/disk.js';
import { failure, MemoryDisk } from '../../support/memory-disk.js';

export { failure };

export class FakeDisk extends MemoryDisk {
  /** Operations so far, as `name path`. */
  readonly log: string[] = [];
  /** Pending background fsyncs; calling one completes it. */
  readonly laterSyncs: ((error?: unknown) => void)[] = [];
  /** Called before each operation; an error thrown here fails the operation. */
  before: (operation: string, path: string) => void = () => {};
  /**
   * Results of the next writes: the number of bytes accepted, or an error code such as 'ENOSPC'.
   */
  readonly nextWrites: (number | string)[] = [];

  /** Completes all pending fsyncs, including those that this starts. */
  finishSyncs(): void {
    for (let end = this.laterSyncs.shift(); end !== undefined; end = this.laterSyncs.shift()) end();
  }

  protected override begin(operation: string, path: string): void {
    if (operation !== 'close') this.before(operation, path);
    this.log.push(`${operation} ${path}`);
  }

  protected override room(len: number): number {
    const next = this.nextWrites.shift();
    if (typeof next === 'string') throw failure(next);
    return Math.min(len, next ?? len);
  }

  protected override later(operation: string, path: string, sync: () => void, done: Done): void {
    this.log.push(`${operation}Later ${path}`);
    this.laterSyncs.push((error = this.failureOf(operation, path)) => {
      if (error === null) sync();
      done(error);
    });
  }

  private failureOf(operation: string, path: string): unknown {
    try {
      this.before(operation, path);
      return null;
    } catch (error) {
      return error;
    }
  }
}
