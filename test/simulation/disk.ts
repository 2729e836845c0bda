/**
 * A simulated disk: syncs take time, it can fill up or fail, and a power failure keeps a random part of the
 * unsynced data.
 */
import type { Done } from '../../src/formats/disk.js';
import { failure, MemoryDisk } from '../support/memory-disk.js';
import type { Draws } from './random.js';
import type { Host } from './world.js';

const SYNC_US = 200;
const HUNG_US = 20_000;

export class SimulatedDisk extends MemoryDisk {
  freeBytes = Number.POSITIVE_INFINITY;
  /** How long a sync takes, in µs. */
  syncUs = SYNC_US;
  /** While it is set, no background sync finishes. */
  isHung = false;
  /** The time of the first write that failed. */
  fullAtUs = Number.POSITIVE_INFINITY;
  /** The operations that fail with EIO, and how likely that is. */
  errors: { operations: RegExp; chance: number } | undefined = undefined;
  /** Called before each operation. What it throws is that operation's failure. */
  onOperation: (path: string) => void = () => {};

  constructor(
    private readonly host: Host,
    private readonly draws: Draws,
  ) {
    super();
  }

  heal(): void {
    this.freeBytes = Number.POSITIVE_INFINITY;
    this.syncUs = SYNC_US;
    this.errors = undefined;
    this.isHung = false;
  }

  powerFails(): void {
    const { draws } = this;
    this.crash((count) => (count === 0 || draws.chance(0.5) ? 0 : draws.below(count + 1)));
  }

  protected override begin(operation: string, path: string): void {
    this.onOperation(path);
    if (operation.startsWith('sync')) this.host.world.spentUs += this.syncUs;
    if (!this.fails(operation)) return;
    if (operation === 'write') this.fullAtUs = Math.min(this.fullAtUs, this.host.world.nowUs);
    throw failure('EIO');
  }

  private fails(operation: string): boolean {
    const { draws, errors } = this;
    return errors?.operations.test(operation) === true && draws.chance(errors.chance);
  }

  protected override room(len: number): number {
    const taken = Math.min(len, this.freeBytes);
    if (taken < len) this.fullAtUs = Math.min(this.fullAtUs, this.host.world.nowUs);
    if (taken === 0 && len > 0) throw failure('ENOSPC');
    this.freeBytes -= taken;
    return taken;
  }

  protected override later(operation: string, path: string, sync: () => void, done: Done): void {
    const { draws, host, isHung, syncUs } = this;
    host.world.after(isHung ? HUNG_US : syncUs * (1 + 2 * draws.fraction()), host, 'synced', () => {
      if (this.isHung) return this.later(operation, path, sync, done);
      if (this.fails(operation)) return done(failure('EIO'));
      sync();
      done(null);
    });
  }
}
