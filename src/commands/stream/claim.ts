/**
 * XCLAIM and XAUTOCLAIM: transfer pending entries to another consumer once they have been idle long
 * enough to presume that their consumer has failed.
 *
 * An entry that has since been deleted from the stream cannot be claimed; it is removed from the
 * pending entries list (PEL).
 */

import { scratch } from '../../datastructs/memory/scratch.js';
import { RaxIterator } from '../../datastructs/rax/iterator.js';
import { NOT_FOUND } from '../../datastructs/rax/rax.js';
import type { Consumer, ConsumerGroup } from '../../keyspace/stream/consumer-group.js';
import { EntryCursor } from '../../keyspace/stream/entry-cursor.js';
import { passEntry } from '../../keyspace/stream/lag.js';
import { countDelivery, deliveryTime, setDeliveries } from '../../keyspace/stream/pending.js';
import type { Stream } from '../../keyspace/stream/stream.js';
import { ID_KEY_BYTES, StreamId } from '../../keyspace/stream/stream-id.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { type ClaimOptions, parseClaimOptions } from './claim-options.js';
import { parseStart } from './ids.js';
import { consumerOf, createConsumer, foundStream, requireGroup, updateStream } from './lookup.js';
import {
  propagateClaim,
  propagateConsumer,
  propagateGroupId,
  propagateOnlyEffects,
  propagatePoll,
  propagateTimes,
} from './propagate.js';
import { replyEntry, replyId } from './reply.js';

const BAD_COUNT = new ReplyError('ERR COUNT must be > 0');
const BAD_MIN_IDLE = new ReplyError('ERR Invalid min-idle-time argument for XAUTOCLAIM');

/** XAUTOCLAIM's default COUNT; COUNT_MAX is its maximum. */
const DEFAULT_COUNT = 100;
const COUNT_MAX = 2 ** 59 - 1;
/** XAUTOCLAIM examines at most this many pending entries per unit of COUNT. */
const ATTEMPTS_PER_COUNT = 10;

/** Declaration fields shared by the commands. */
const FORM = {
  group: 'stream',
  arity: -6,
  flags: ['write', 'fast'],
  tips: ['nondeterministic_output'],
  revealsValue: (args: Args) => args.indexOf('JUSTID', 5) < 0,
} as const;
const NAMES = 'key group consumer min-idle-time';

export const xclaim: CommandSpec = {
  ...FORM,
  name: 'xclaim',
  summary: 'Transfers pending entries to another consumer of the group.',
  since: '5.0.0',
  traits: ['GrowsHeap'],
  complexity: 'O(log N) per ID, in a group with N pending entries.',
  keys: [oneKey(['RW', 'update'])],
  args:
    `${NAMES} id... [IDLE ms:int] [TIME unix-time-milliseconds:time] [RETRYCOUNT count:int] ` +
    '[FORCE] [JUSTID] [LASTID lastid]',
  reply: { arrayOf: { oneOf: ['bulk', { tuple: ['bulk', { arrayOf: 'bulk' }] }] } },
  run(call: Call) {
    const { stream, group } = requireGroup(call, 1, 2, updateStream);
    const options = parseClaimOptions(call);
    if (!options.isReplayed) propagateOnlyEffects(call);
    const movesOn = options.lastId.compare(group.lastId) > 0;
    if (movesOn) moveGroup(stream, group, options);
    const claim = new Claim(call, stream, group, options);

    const { reply } = call;
    const begun = reply.beginDeferred();
    let claimed = 0;
    for (const id of options.ids) {
      if (!claim.take(id)) continue;
      claim.reply(id);
      claimed++;
    }
    claim.end();
    if (movesOn && !options.isReplayed) propagateGroupId(call, 1, 2, group);
    if ((movesOn || options.isReplayed) && !claim.hasChanged) call.dirty++;
    // A client blocked in XREADGROUP … CLAIM may now have a shorter wait.
    if (group.queue !== undefined) call.signalReady(1);
    reply.endDeferred(begun, 'array', claimed);
    call.db.content.updateMemory(stream);
  },
};

export const xautoclaim: CommandSpec = {
  ...FORM,
  name: 'xautoclaim',
  summary:
    'Scans for pending entries that have been idle long enough, and transfers them to a consumer.',
  since: '6.2.0',
  traits: ['GrowsHeap'],
  complexity: 'O(1) for each pending entry examined, of which there are at most 10 times COUNT.',
  keys: [oneKey(['RW', 'delete'])],
  args: `${NAMES} start [COUNT count:int] [JUSTID]`,
  history: [['7.0.0', 'Also returns the deleted entries that were pending.']],
  reply: { tuple: ['bulk', { arrayOf: 'any' }, { arrayOf: 'bulk' }] },
  run(call: Call) {
    // Counts the hit or miss, and emits the miss event, even if an option is invalid.
    call.forChange(call.read(1));
    const options = parseAutoClaim(call);
    const { stream, group } = requireGroup(call, 1, 2, foundStream);
    propagateOnlyEffects(call);
    const claim = new Claim(call, stream, group, options);
    const { claimed, deleted, next } = claimFrom(claim, group, options);
    claim.end();

    const { reply } = call;
    reply.array(3);
    replyId(reply, next);
    reply.array(claimed.length);
    for (const id of claimed) claim.reply(id);
    reply.array(deleted.length);
    for (const id of deleted) replyId(reply, id);
    call.db.content.updateMemory(stream);
  },
};

/**
 * Redis up to 7.2 and earlier releases of respd propagate a delivery as just a claim, without
 * `entries-read`, so the counter is advanced here.
 */
function moveGroup(stream: Stream, group: ConsumerGroup, options: ClaimOptions): void {
  const { ids, isReplayed, lastId } = options;
  if (isReplayed && ids[0]?.compare(lastId) === 0) passEntry(stream, group, lastId);
  else group.lastId.copyFrom(lastId);
}

interface AutoClaimOptions extends ClaimOptions {
  readonly start: StreamId;
  readonly count: number;
}

function parseAutoClaim(call: Call): AutoClaimOptions {
  const { args } = call;
  const minIdleMs = Math.max(0, args.int(4, BAD_MIN_IDLE));
  const start = parseStart(call, 5, new StreamId());
  let count = DEFAULT_COUNT;
  let justId = false;
  const cursor = new ArgCursor(args, 6);
  while (cursor.hasNext) {
    if (cursor.take('COUNT')) count = cursor.intWithin(1, COUNT_MAX, BAD_COUNT);
    else if (cursor.take('JUSTID')) justId = true;
    else throw SYNTAX_ERROR;
  }
  const deliveredMs = call.now;
  const rest = { ids: [], retryCount: undefined, force: false, lastId: new StreamId() };
  return {
    ...rest,
    minIdleMs,
    start,
    count,
    justId,
    deliveredMs,
    isReplayed: false,
    idleMs: undefined,
  };
}

/**
 * Claims eligible entries from `options.start` on. `next` is the next cursor, or 0-0 at the end.
 */
function claimFrom(
  claim: Claim,
  group: ConsumerGroup,
  options: AutoClaimOptions,
): { claimed: StreamId[]; deleted: StreamId[]; next: StreamId } {
  const claimed: StreamId[] = [];
  const deleted: StreamId[] = [];
  const key = new Uint8Array(ID_KEY_BYTES);
  options.start.writeKey(key, 0);
  let attempts = options.count * ATTEMPTS_PER_COUNT;
  const it = new RaxIterator().attach(group.pel);
  let ok = it.seekGe(key, 0, ID_KEY_BYTES);
  while (ok && attempts-- > 0 && claimed.length + deleted.length < options.count) {
    const id = new StreamId().readKey(it.key, 0);
    if (claim.take(id)) claimed.push(id);
    else if (!claim.exists) deleted.push(id);
    ok = it.next();
  }
  const next = new StreamId();
  return { claimed, deleted, next: ok ? next.readKey(it.key, 0) : next };
}

/** The state of one command that claims entries for a consumer. */
class Claim {
  /** Whether the pending list has changed. */
  hasChanged = false;
  /** Whether the entry of the last `take` counts as being in the stream. */
  exists = false;
  private hasClaimed = false;
  /** Whether this command has created the consumer. */
  private readonly isNew: boolean;
  private consumer: Consumer | undefined;

  constructor(
    private readonly call: Call,
    private readonly stream: Stream,
    private readonly group: ConsumerGroup,
    private readonly options: ClaimOptions,
  ) {
    const known = consumerOf(call, group, 3);
    this.isNew = known === undefined;
    this.consumer = known;
    if (!call.follows.ignoresIdleConsumers) this.consumer ??= createConsumer(call, 1, group, 3);
    entries.attach(stream);
  }

  /** Tries to claim an entry. @returns whether it was claimed */
  take(id: StreamId): boolean {
    const { call, group, options } = this;
    id.writeKey(idKey, 0);
    let address = group.pending(idKey);
    const isDeleted = !entries.find(id);
    this.exists = !isDeleted || (address !== NOT_FOUND && this.keepsDeleted);
    if (!this.exists) {
      if (address !== NOT_FOUND) {
        this.tell(id, address);
        group.acknowledge(idKey);
      }
      return false;
    }
    if (address === NOT_FOUND) {
      if (!options.force) return false;
      address = group.addUnowned(idKey, call.now);
    } else if (this.isTooFresh(address)) return false;
    this.consumer ??= createConsumer(call, 1, group, 3);
    group.give(idKey, address, this.consumer);
    group.stamp(idKey, address, options.deliveredMs);
    this.count(address);
    this.tell(id, address, isDeleted);
    this.hasClaimed = true;
    return true;
  }

  /** Call after the last `take`: sets and propagates the consumer's seen-time and active-time. */
  end(): void {
    const { call, consumer, hasClaimed, options } = this;
    if (consumer === undefined || (!hasClaimed && call.follows.ignoresIdleConsumers)) return;
    if (options.isReplayed) {
      this.replayTimes(consumer);
      return;
    }
    consumer.seenTime = call.now;
    if (hasClaimed) consumer.activeTime = call.now;
    if (hasClaimed && options.deliveredMs === call.now) consumer.propagatedSeenTime = call.now;
    else if (hasClaimed) propagateTimes(call, 1, 2, consumer);
    else if (this.isNew) propagateConsumer(call, 1, 2, consumer);
    else propagatePoll(call, 1, 2, consumer);
  }

  /** Replies with a claimed entry. */
  reply(id: StreamId): void {
    const { reply } = this.call;
    if (this.options.justId) replyId(reply, id);
    else if (entries.find(id)) replyEntry(reply, entries);
    else reply.nil();
  }

  private get keepsDeleted(): boolean {
    const { force, isReplayed } = this.options;
    return isReplayed ? !force : this.call.follows.claimsDeletedEntries;
  }

  private replayTimes(consumer: Consumer): void {
    const { deliveredMs, idleMs } = this.options;
    if (idleMs !== undefined) {
      consumer.seenTime = deliveredMs;
      consumer.activeTime = deliveredMs - idleMs;
    } else if (this.hasClaimed) {
      // Redis propagates a client's IDLE or TIME without the consumer's times.
      consumer.seenTime = this.isNew ? deliveredMs : Math.max(consumer.seenTime, deliveredMs);
      consumer.activeTime = Math.max(consumer.activeTime, deliveredMs);
    }
    consumer.propagatedSeenTime = consumer.seenTime;
  }

  private isTooFresh(address: number): boolean {
    const { minIdleMs } = this.options;
    if (minIdleMs === 0 || this.group.ownerOf(address) === undefined) return false;
    return this.call.now - deliveryTime(this.stream.home.arena, address) < minIdleMs;
  }

  private count(address: number): void {
    const { arena } = this.stream.home;
    const { retryCount, justId } = this.options;
    if (retryCount !== undefined) setDeliveries(arena, address, retryCount);
    else if (!justId) countDelivery(arena, address);
  }

  private tell(id: StreamId, address: number, keepsDeleted = false): void {
    if (!this.options.isReplayed)
      propagateClaim(this.call, 1, 2, this.stream, this.group, id, address, keepsDeleted);
    this.call.dirty++;
    this.hasChanged = true;
  }
}

// Scratch.
const entries = scratch(new EntryCursor());
const idKey = new Uint8Array(ID_KEY_BYTES);
