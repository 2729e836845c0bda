/**
 * The replication offset up to which this replica has fsynced its AOF, reported as FACK for the
 * master's WAITAOF.
 *
 * The AOF counts commands, not stream bytes. This class records a checkpoint in both units. When
 * the checkpoint's commands are fsynced, its offset is reported and the next checkpoint is taken.
 * If nothing is left to fsync, the current offset is reported, since PINGs advance it without being
 * written.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';

export interface SyncedOffsetParts {
  /** The applied replication offset. */
  offset(): number;
  /** Number of commands propagated so far, and how many of them are fsynced. */
  sequence(): number;
  syncedSequence(): number;
}

export class SyncedOffset {
  private noted = DOUBLE_FIELD;
  private notedSequence = DOUBLE_FIELD;
  private synced = DOUBLE_FIELD;

  constructor(private readonly parts: SyncedOffsetParts) {
    this.noted = 0;
    this.notedSequence = 0;
    this.synced = 0;
  }

  get offset(): number {
    const { parts } = this;
    const sequence = parts.sequence();
    const syncedSequence = parts.syncedSequence();
    if (syncedSequence >= this.notedSequence) {
      this.synced = syncedSequence >= sequence ? parts.offset() : this.noted;
      this.noted = parts.offset();
      this.notedSequence = sequence;
    }
    return this.synced;
  }

  /** Called after a full sync, which starts another stream. */
  reset(): void {
    this.synced = 0;
    this.noted = this.parts.offset();
    this.notedSequence = this.parts.sequence();
  }
}
