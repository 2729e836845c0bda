/**
 * Finds out whether any consumer group still needs an entry, for the ACKED policy. A search starts at
 * the group where the last one ended, so it rarely visits them all.
 */
import { NOT_FOUND } from '../../datastructs/rax/rax.js';
import type { ConsumerGroup } from './consumer-group.js';
import type { StreamHome } from './home.js';
import type { NameIndex } from './name-index.js';
import { ID_KEY_BYTES, StreamId } from './stream-id.js';

const key = new Uint8Array(ID_KEY_BYTES);

/** It must be replaced when a group is added, or a group's last ID is lowered. */
export class GroupNeeds {
  /** Every group is known to have read up to this. */
  private readonly floor = new StreamId();
  private behindAt = 0;
  private pendingAt = 0;

  constructor(
    private readonly groups: NameIndex<ConsumerGroup>,
    private readonly home: StreamHome,
  ) {}

  isReadByAll(id: StreamId): boolean {
    if (id.compare(this.floor) <= 0) return true;
    let lowest: StreamId | undefined;
    const behind = this.groups.findFrom(this.behindAt, ({ lastId }) => {
      if (lowest === undefined || lastId.compare(lowest) < 0) lowest = lastId;
      return id.compare(lastId) > 0;
    });
    if (behind !== undefined) this.behindAt = behind.index;
    else if (lowest !== undefined) this.floor.copyFrom(lowest);
    return behind === undefined;
  }

  isPending(id: StreamId): boolean {
    let unseen = this.home.pending;
    if (unseen === 0) return false;
    id.writeKey(key, 0);
    const last = this.groups.findFrom(this.pendingAt, (group) => {
      unseen -= group.pel.size;
      return unseen === 0 || group.pending(key) !== NOT_FOUND;
    })!;
    this.pendingAt = last.index;
    return last.pending(key) !== NOT_FOUND;
  }
}
