/**
 * The replication IDs and offset: which history the data set belongs to, and its position in that
 * history.
 *
 *     id    7c1e…  ──────────────────────────────> offset    master_replid, master_repl_offset
 *     id2   b04d…  ─────────────┤ end2                       master_replid2, second_repl_offset
 *
 * Two servers with the same replication ID and offset have the same data. A promoted replica
 * continues under a new ID, because the old master may still be accepting writes. The old ID stays
 * valid for the shared part of the history, so the other replicas can still do a partial resync.
 * Source: `changeReplicationId` and `shiftReplicationId` in Redis 7.2's replication.c.
 */
import { DOUBLE_FIELD } from '../datastructs/double-field.js';

/** The values of `id2` and `end2` when there is no secondary ID. */
export const NO_ID = '0'.repeat(40);
export const NO_END = -1;

export class History {
  /** The replication ID: 40 hex digits. */
  id: string;
  id2 = NO_ID;
  /** The first offset that is not part of `id2`'s history. */
  end2 = DOUBLE_FIELD;
  /** The replication offset: bytes of the stream that the data set reflects. */
  offset = DOUBLE_FIELD;
  /** The IDs that this process has generated. */
  readonly ownIds = new Set<string>();

  /** @param randomId generates a replication ID */
  constructor(private readonly randomId: () => string) {
    this.id = this.makeId();
    this.end2 = NO_END;
    this.offset = 0;
  }

  /** Starts an unrelated history, so that no replica can do a partial resync. */
  renew(): void {
    this.id = this.makeId();
    this.forgetSecond();
  }

  /** On promotion: continues the master's history under a new ID. */
  shift(): void {
    this.rename(this.makeId());
  }

  /** Continues the same history under `id`. The current ID becomes the secondary one. */
  rename(id: string): void {
    this.id2 = this.id;
    this.end2 = this.offset + 1;
    this.id = id;
  }

  /** Takes over the ID and offset of a loaded snapshot. */
  adopt(id: string, offset: number): void {
    this.id = id;
    this.offset = offset;
    this.forgetSecond();
  }

  private makeId(): string {
    const id = this.randomId();
    this.ownIds.add(id);
    return id;
  }

  private forgetSecond(): void {
    this.id2 = NO_ID;
    this.end2 = NO_END;
  }
}
