/**
 * Loads streams (walk-stream.ts has the layout). It is a state machine that reads one item per
 * step, so that it can pause for more input between any two items.
 */
import { NOT_FOUND } from '../../datastructs/rax/rax.js';
import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import type { Consumer, ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { counter } from '../../keyspace/stream/counter.js';
import { updateFirstId } from '../../keyspace/stream/edges.js';
import {
  IDMP_DURATION_MAX_S,
  IDMP_SIZE_MAX,
  Idempotency,
} from '../../keyspace/stream/idempotency.js';
import { clampEntriesRead, entriesUpTo } from '../../keyspace/stream/lag.js';
import { setDeliveries } from '../../keyspace/stream/pending.js';
import { Stream } from '../../keyspace/stream/stream.js';
import { ID_KEY_BYTES, StreamId } from '../../keyspace/stream/stream-id.js';
import { checkListpack } from './check-listpack.js';
import { RdbType } from './format.js';
import type { RdbInput } from './input.js';
import type { LoadContext } from './load-context.js';
import { adoptOrphans, groupListContinues, isIdNext, listContinues } from './torn-stream.js';
import type { ValueLoader } from './value-loader.js';

const Stage = {
  Begin: 0,
  Nodes: 1,
  Counters: 2,
  Group: 3,
  Pending: 4,
  Consumer: 5,
  Owned: 6,
  ReleasedCount: 7,
  Released: 8,
  IdmpLimits: 9,
  Idmp: 10,
  End: 11,
};

const WITHOUT_CONSUMER = 'Stream CG PEL entry without consumer';
const NOT_IN_GROUP = 'Consumer entry not found in group global PEL';

export class StreamLoader implements ValueLoader {
  private stage = Stage.Begin;
  private readonly stream: Stream;
  private group: ConsumerGroup = undefined!;
  private consumer: Consumer = undefined!;
  /** Numbers of nodes, groups, consumers and pending entries left to read. */
  private nodes = 0;
  private groups = 0;
  private consumers = 0;
  private pending = 0;
  /** Number of the group's pending entries that have been assigned to a consumer or released. */
  private owned = 0;
  /** Whether the group is being repaired (torn-stream.ts). */
  private isTorn = false;
  private readonly released = new Set<number>();
  /** IDMP producers, and messages of the current producer, left to read. */
  private producers = 0;
  private messages = 0;
  private producer = '';
  /** The greatest entry ID in the nodes. */
  private readonly greatest = new StreamId();
  private readonly id = new StreamId();
  private readonly key = new Uint8Array(ID_KEY_BYTES);

  constructor(
    private readonly type: number,
    private readonly context: LoadContext,
  ) {
    this.stream = new Stream(context.db.arena);
  }

  read(input: RdbInput): void {
    for (; this.stage !== Stage.End; input.mark()) this.readItem(input);
  }

  finish(value: DetachedValue): void {
    value.setObject(Kind.Stream, this.stream);
  }

  drop(): void {
    this.stream.nodesLoaded();
    this.context.db.discarded.add(this.stream.dispose());
  }

  private readItem(input: RdbInput): void {
    switch (this.stage) {
      case Stage.Begin:
        this.nodes = input.elements(2);
        this.stage = this.nodes > 0 ? Stage.Nodes : Stage.Counters;
        return;
      case Stage.Nodes:
        this.readNode(input);
        if (--this.nodes === 0) this.stage = Stage.Counters;
        return;
      case Stage.Counters:
        this.readCounters(input);
        this.nextGroup();
        return;
      case Stage.Group:
        this.readGroup(input);
        this.stage = Stage.Pending;
        return;
      case Stage.Pending:
        if (this.pending > 0) {
          this.readPending(input);
          this.pending--;
          return;
        }
        if (this.hasSurplusPending(input)) {
          this.torn(input, WITHOUT_CONSUMER);
          this.readPending(input);
          return;
        }
        this.consumers = input.elements(1);
        this.nextConsumer(input);
        return;
      case Stage.Consumer:
        this.readConsumer(input);
        this.consumers--;
        this.stage = Stage.Owned;
        if (this.pending === 0) this.nextConsumer(input);
        return;
      case Stage.ReleasedCount:
        this.pending = this.readListLength(input);
        this.stage = Stage.Released;
        return;
      case Stage.Released:
        if (this.pending > 0 && !this.endsEarly(input)) this.readReleased(input);
        else this.endGroup(input);
        return;
      case Stage.IdmpLimits:
        this.readIdmpLimits(input);
        return;
      case Stage.Idmp:
        this.readIdmp(input);
        return;
      default:
        if (this.hasMoreOwned(input)) this.readOwned(input);
        else this.nextConsumer(input);
    }
  }

  private readNode(input: RdbInput): void {
    const { first, second, streamNode } = this.context;
    input.string(first);
    if (first.len !== ID_KEY_BYTES)
      throw input.fault('Stream node key entry is not the size of a stream ID');
    this.context.readListpack(input, second);
    const { buf, off, len } = second;
    const key = first.buf.slice(first.off, first.off + first.len);
    if (checkListpack(buf, off, len) <= 0)
      throw input.fault('Stream listpack integrity check failed.');
    if (!streamNode.check(key, buf, off, len))
      throw input.fault('Stream listpack integrity check failed.');
    // Redis and earlier releases of respd can leave an empty node after a trim. Redis 8.8 refuses it.
    if (streamNode.live === 0) {
      this.context.isUnportable = true;
      return;
    }
    if (streamNode.lastId.compare(this.greatest) > 0) this.greatest.copyFrom(streamNode.lastId);
    if (!this.stream.loadNode(key, buf, off, len, streamNode.live)) {
      throw input.fault('Listpack re-added with existing key');
    }
  }

  private readCounters(input: RdbInput): void {
    const { stream } = this;
    // This item may be restarted, so these assignments must be repeatable.
    const told = input.count();
    readId(input, stream.lastId);
    const hasCounters = this.type !== RdbType.StreamListpacks;
    if (hasCounters) {
      readId(input, stream.firstId);
      readId(input, stream.maxDeletedId);
      stream.entriesAdded = counter(input.signedExact());
    }
    const groups = input.elements(1);
    // The length is counted from the nodes, since the stored one may be wrong.
    if (told > 0 && stream.length === 0)
      throw input.fault('Stream length inconsistent with rax entries');
    if (this.greatest.compare(stream.lastId) > 0) {
      throw input.fault("Stream entry above the stream's last ID");
    }
    stream.nodesLoaded();
    if (!hasCounters) updateFirstId(stream);
    // The counter is missing in old formats, and may have wrapped around. Redis 8.10 would refuse it.
    if (stream.entriesAdded < stream.length) stream.entriesAdded = stream.length;
    this.groups = groups;
  }

  private readGroup(input: RdbInput): void {
    const { stream } = this;
    const { first } = this.context;
    input.string(first);
    readId(input, this.id);
    const hasCounter = this.type !== RdbType.StreamListpacks;
    const told = hasCounter ? counter(input.signedExact()) : 0;
    const pending = input.elements(ID_KEY_BYTES);
    if (stream.group(first.buf, first.off, first.len) !== undefined) {
      throw input.fault('Duplicated consumer group name');
    }
    const read = hasCounter ? clampEntriesRead(stream, told) : entriesUpTo(stream, this.id);
    this.group = stream.addGroup(first.view(), this.id, read);
    this.pending = pending;
    this.owned = 0;
    this.isTorn = false;
    this.groups--;
  }

  private readPending(input: RdbInput): void {
    const { group, key, stream } = this;
    const at = input.take(ID_KEY_BYTES);
    const time = input.int64();
    const times = counter(input.signedExact());
    // Copy the key last: until the item is complete, `key` must stay the previous one.
    this.copyKey(input, at);
    if (group.pending(key) !== NOT_FOUND)
      throw input.fault('Duplicated global PEL entry loading stream consumer group');
    const address = group.addUnowned(key, time);
    setDeliveries(stream.home.arena, address, times);
  }

  private readConsumer(input: RdbInput): void {
    const { group } = this;
    const { first } = this.context;
    input.string(first);
    const seen = input.int64();
    const active = this.type >= RdbType.StreamListpacks3 ? input.int64() : seen;
    const pending = this.readListLength(input);
    if (group.consumers.find(first.buf, first.off, first.len) !== undefined) {
      throw input.fault('Duplicate stream consumer detected.');
    }
    this.consumer = group.addConsumer(first.view(), seen);
    this.consumer.activeTime = active;
    this.pending = pending;
  }

  private hasSurplusPending(input: RdbInput): boolean {
    const { context, group, key, stream } = this;
    return context.looksForTears && group.pel.size > 0 && groupListContinues(input, stream, key);
  }

  private hasMoreOwned(input: RdbInput): boolean {
    if (this.pending > 0) return !this.endsEarly(input);
    if (!this.context.looksForTears || !listContinues(input, this.stream, this.group, this.key))
      return false;
    this.torn(input, NOT_IN_GROUP);
    return true;
  }

  private readOwned(input: RdbInput): void {
    const { group, key } = this;
    this.readKey(input);
    this.pending--;
    const address = group.pending(key);
    if (address === NOT_FOUND) this.torn(input, NOT_IN_GROUP);
    else if (group.ownerOf(address) !== undefined) {
      this.torn(input, 'Duplicated consumer PEL entry loading a stream consumer group');
    } else {
      group.give(key, address, this.consumer);
      this.owned++;
    }
  }

  /** Advances to the next consumer, or to the end of the group. */
  private nextConsumer(input: RdbInput): void {
    this.stage = Stage.Consumer;
    if (this.consumers > 0) return;
    if (this.type >= RdbType.StreamListpacks5) this.stage = Stage.ReleasedCount;
    else this.endGroup(input);
  }

  private readReleased(input: RdbInput): void {
    const { group, key, released } = this;
    this.readKey(input);
    const address = group.pending(key);
    this.pending--;
    if (address === NOT_FOUND || group.ownerOf(address) !== undefined || released.has(address)) {
      this.torn(input, 'a released entry is not pending, has a consumer, or is a duplicate');
      return;
    }
    released.add(address);
    group.release(key, address);
    this.owned++;
  }

  private endGroup(input: RdbInput): void {
    const { group } = this;
    const orphans = group.pel.size - this.owned;
    if (orphans > 0) {
      this.torn(input, WITHOUT_CONSUMER);
      adoptOrphans(group, this.released);
    }
    if (this.isTorn) this.context.onRepair!(group.name, orphans);
    this.nextGroup();
  }

  /** Records that the group's PELs are inconsistent. @throws RdbFault unless repair is enabled */
  private torn(input: RdbInput, reason: string): void {
    this.isTorn = true;
    if (this.context.onRepair !== undefined) return;
    const fault = input.fault(reason);
    fault.isTornStream = true;
    throw fault;
  }

  /** During a repair: whether an ID list ends before its stored length. */
  private endsEarly(input: RdbInput): boolean {
    const mayRepair = this.context.onRepair !== undefined && Number.isFinite(input.remaining);
    if (!mayRepair || isIdNext(input, this.stream, this.group)) return false;
    this.isTorn = true;
    return true;
  }

  /** Reads the length of an ID list, which may be too large in a torn group. */
  private readListLength(input: RdbInput): number {
    const length = input.count();
    if (length * ID_KEY_BYTES > input.remaining && input.doubtsCounts)
      this.torn(input, `element count ${length} exceeds the remaining data`);
    return length;
  }

  private nextGroup(): void {
    if (this.groups > 0) this.stage = Stage.Group;
    else this.stage = this.type >= RdbType.StreamListpacks4 ? Stage.IdmpLimits : Stage.End;
  }

  private readIdmpLimits(input: RdbInput): void {
    const durationS = input.count();
    const maxSize = input.count();
    if (durationS < 1 || durationS > IDMP_DURATION_MAX_S || maxSize < 1 || maxSize > IDMP_SIZE_MAX)
      throw input.fault('the IDMP limits are out of range');
    this.producers = input.elements(2);
    this.stream.idempotency = new Idempotency(durationS, maxSize);
    this.stage = Stage.Idmp;
  }

  /** Reads one IDMP item: a message, a producer, or the final counters. */
  private readIdmp(input: RdbInput): void {
    const idempotency = this.stream.idempotency!;
    if (this.messages > 0) {
      const message = this.readName(input);
      readId(input, this.id);
      idempotency.add(this.producer, message, this.id);
      this.messages--;
    } else if (this.producers > 0) {
      this.producer = this.readName(input);
      this.messages = input.elements(3);
      this.producers--;
    } else {
      idempotency.added = Math.min(input.count(), Number.MAX_SAFE_INTEGER);
      idempotency.duplicates = Math.min(input.count(), Number.MAX_SAFE_INTEGER);
      // Redis writes this section for every stream. Dropping default state lets the stream be saved
      // in older RDB versions.
      if (idempotency.isDefault(this.context.db.limits)) this.stream.idempotency = undefined;
      this.stage = Stage.End;
    }
  }

  private readName(input: RdbInput): string {
    input.string(this.context.first);
    return Buffer.from(this.context.first.view()).toString('latin1');
  }

  private readKey(input: RdbInput): void {
    this.copyKey(input, input.take(ID_KEY_BYTES));
  }

  private copyKey(input: RdbInput, at: number): void {
    for (let i = 0; i < ID_KEY_BYTES; i++) this.key[i] = input.buf[at + i]!;
  }
}

function readId(input: RdbInput, id: StreamId): void {
  input.words();
  id.msHigh = input.high;
  id.msLow = input.low;
  input.words();
  id.seqHigh = input.high;
  id.seqLow = input.low;
}
