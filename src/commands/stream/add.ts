/**
 * XADD: appends an entry to a stream.
 *
 * The ID is explicit, generated from the clock (`*`), or has an explicit time and a generated
 * sequence number (`ms-*`). It must be greater than every ID that the stream has ever had. XADD
 * with `*` and no options is the hot path and allocates nothing; guarded by
 * `npm run bench -- streams`.
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import type { Counter } from '../../keyspace/stream/counter.js';
import { ENTRY_MAX_BYTES, Stream } from '../../keyspace/stream/stream.js';
import { StreamId } from '../../keyspace/stream/stream-id.js';
import type { Args } from '../../resp/args.js';
import { wrongArity } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isObeyed } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import type { Message } from './idempotent.js';
import {
  answerRepeat,
  isFirstMessage,
  messageAt,
  propagateFirstMessage,
  remember,
  takeIdmp,
} from './idempotent.js';
import { parseNewId } from './ids.js';
import { writeStream } from './lookup.js';
import { POLICY_ARG } from './references.js';
import { replyId } from './reply.js';
import { TRIM_ARGS, TrimOptions } from './trim-options.js';

const ZERO_ID = new ReplyError('ERR The ID specified in XADD must be greater than 0-0');
const EXHAUSTED = new ReplyError(
  'ERR The stream has exhausted the last possible ID, unable to add more items',
);
const NOT_ABOVE = new ReplyError(
  'ERR The ID specified in XADD is equal or smaller than the target stream top item',
);
const IDMP_WITH_ID = new ReplyError(
  'ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs',
);
const TOO_LARGE = new ReplyError('ERR Elements are too large to be stored');

/** Where the new entry's ID comes from. */
const GIVEN = 0;
const FROM_TIME = 1;
const FROM_CLOCK = 2;

export const xadd: CommandSpec = {
  name: 'xadd',
  summary: 'Appends an entry to a stream, creating the stream if needed.',
  since: '5.0.0',
  group: 'stream',
  complexity: 'O(1) for the new entry, plus O(N) if trimming removes N entries.',
  arity: -5,
  flags: ['write', 'denyoom', 'fast'],
  keys: [
    {
      ...oneKey(['RW', 'update']),
      notes: 'UPDATE because MAXLEN and MINID can remove existing entries',
    },
  ],
  args:
    `key [NOMKSTREAM]@6.2.0 ${POLICY_ARG}@8.2.0 [idmp: IDMPAUTO pid|IDMP pid iid]@8.6.0 ` +
    `[trim: ${TRIM_ARGS}] (id-selector: (auto-id: *)|id) (data: field value)...`,
  history: [
    ['6.2.0', 'Takes `NOMKSTREAM`, `MINID` and `LIMIT`.'],
    ['7.0.0', 'Takes IDs of the form `<ms>-*`.'],
  ],
  tips: ['nondeterministic_output'],
  reply: { oneOf: ['bulk', 'null'] },
  run(call: Call) {
    const { args, db, reply } = call;
    let idAt = 2;
    let idmpAt = 0;
    let trim: TrimOptions | undefined;
    let creates = true;
    if (!args.is(2, '*')) {
      trim = new TrimOptions(call);
      for (; idAt < args.count && !args.is(idAt, '*'); idAt++) {
        const taken = trim.take(idAt);
        if (taken !== 0) idAt = taken;
        else if (args.is(idAt, 'NOMKSTREAM')) creates = false;
        else {
          const last = takeIdmp(args, idAt, idmpAt);
          if (last === 0) break;
          idmpAt = idAt;
          idAt = last;
        }
      }
    }
    const source = idAt < args.count ? parseSource(call, idAt) : FROM_CLOCK;
    if (idmpAt !== 0 && source !== FROM_CLOCK && !isObeyed(call.client)) throw IDMP_WITH_ID;
    trim?.checkStrategy();
    trim?.checkLimit();
    const first = idAt + 1;
    const given = args.count - first;
    if (given < 2 || given % 2 === 1) throw wrongArity('xadd');
    if (source === GIVEN && newId.isZero) throw ZERO_ID;

    const found = writeStream(call, 1);
    if (found === undefined && !creates) {
      reply.nil();
      return;
    }
    const message = idmpAt === 0 ? undefined : messageAt(args, idmpAt, first);
    if (message !== undefined && source === FROM_CLOCK && answerRepeat(call, found, message))
      return;
    makeId(call, found, source);
    checkSize(args, first);
    const stream = found ?? new Stream(db.arena);
    entry.take(args, first, given / 2);
    stream.append(newId, entry, call.keyspace.limits);

    if (found === undefined) {
      call.addObject(1, Kind.Stream, stream);
    } else {
      call.signalReady(1);
    }
    replyId(reply, newId);
    call.changed(1, EventClass.Stream, 'xadd');
    const isFirst = message !== undefined && isFirstMessage(stream);
    if (message !== undefined) remember(call, stream, message, newId);
    const trimsApart = isFirst || trim?.heedsGroups;
    if (trimsApart) propagate(call, idAt, NOT_TRIMMED, isFirst ? undefined : message);
    if (isFirst) propagateFirstMessage(call, stream, message, newId);
    const isTrimmed = trim !== undefined && trim.run(stream) > 0;
    if (isTrimmed) call.notify(1, EventClass.Stream, 'xtrim');
    if (isTrimmed && isFirst && !trim?.heedsGroups)
      call.propagateAs('XTRIM', args.bytes(1), 'MAXLEN', String(stream.length));
    if (!trimsApart && (source !== GIVEN || idAt > 2))
      propagate(call, idAt, isTrimmed ? stream.length : NOT_TRIMMED, message);
  },
};

/** The fields and values of the entry being added, as the stream wants them. */
class EntryArguments {
  buf: Uint8Array = new Uint8Array(0);
  offs = new Int32Array(0);
  lens = new Int32Array(0);
  at = 0;
  fields = 0;

  take(args: Args, first: number, fields: number): void {
    this.buf = args.buf;
    this.offs = args.offs as Int32Array<ArrayBuffer>;
    this.lens = args.lens as Int32Array<ArrayBuffer>;
    this.at = args.base + first;
    this.fields = fields;
  }
}

// Scratch.
const newId = new StreamId();
const entry = new EntryArguments();

/** Reads the ID in argument `i` into `newId`. */
function parseSource(call: Call, i: number): number {
  const { args } = call;
  if (args.is(i, '*')) return FROM_CLOCK;
  return parseNewId(call, i, newId) ? GIVEN : FROM_TIME;
}

/** Sets `newId` to the new entry's ID. @throws ReplyError if it would not exceed the last ID */
function makeId(call: Call, stream: Stream | undefined, source: number): void {
  const last = stream?.lastId ?? NO_ID;
  if (last.isMax) throw EXHAUSTED;
  if (source === FROM_CLOCK) {
    newId.setTime(call.now);
    if (call.now <= last.ms) newId.copyFrom(last).increment();
    call.server.streamReaders?.raiseAboveReaders(call, 1, newId);
    return;
  }
  if (source === FROM_TIME && newId.sameMs(last)) {
    if (last.hasLastSeq) throw NOT_ABOVE;
    newId.copyFrom(last).increment();
  }
  if (newId.compare(last) <= 0) throw NOT_ABOVE;
}

const NO_ID = new StreamId();
const NOT_TRIMMED = -1;

function checkSize(args: Args, first: number): void {
  let bytes = 0;
  for (let i = first; i < args.count; i++) bytes += args.len(i);
  if (bytes > ENTRY_MAX_BYTES) throw TOO_LARGE;
}

/**
 * Propagates the entry with its actual ID. Trim options that Redis 5 lacks are replaced by the
 * exact MAXLEN that resulted.
 */
function propagate(
  call: Call,
  idAt: number,
  maxLength: Counter,
  message: Message | undefined,
): void {
  if (!call.propagating) return;
  const { args } = call;
  const request: (string | Uint8Array)[] = ['XADD', args.bytes(1)];
  if (message !== undefined)
    request.push(
      'IDMP',
      Buffer.from(message.producer, 'latin1'),
      Buffer.from(message.name, 'latin1'),
    );
  if (maxLength !== NOT_TRIMMED) request.push('MAXLEN', String(maxLength));
  request.push(newId.toString());
  for (let i = idAt + 1; i < args.count; i++) request.push(args.view(i));
  call.propagateRequest(request);
}
