/**
 * A disk with one file that is replaced atomically. After a power failure it holds the last written
 * or the last synced version.
 */
import type { Draws } from '../../random.js';

export class OneFile {
  freeBytes = Number.POSITIVE_INFINITY;
  /** Whether it is full whatever `heal` does. */
  staysFull = false;
  /** How long a sync takes, in µs. */
  syncUs = 0;
  private synced: string;

  constructor(
    public text: string,
    private readonly draws: Draws,
  ) {
    this.synced = text;
  }

  heal(): void {
    this.freeBytes = Number.POSITIVE_INFINITY;
    this.syncUs = 0;
  }

  /** @returns false if the disk is full */
  write(text: string): boolean {
    if (this.staysFull || text.length > this.freeBytes) return false;
    this.text = text;
    return true;
  }

  sync(): void {
    this.synced = this.text;
  }

  powerFails(): void {
    if (this.draws.chance(0.5)) this.text = this.synced;
    this.sync();
  }
}
