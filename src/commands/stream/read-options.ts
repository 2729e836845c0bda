/** The arguments of XREAD and XREADGROUP, which may come in any order before STREAMS. */
import type { StreamId } from '../../keyspace/stream/stream-id.js';
import { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { KeyRange, KeySpec } from '../../server/api/command.js';
import { keyRange } from '../../server/api/keys.js';
import { parseTimeoutMs } from '../block-timeout.js';

const GROUP_IN_XREAD = new ReplyError(
  'ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.',
);
const NOACK_IN_XREAD = new ReplyError(
  'ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.',
);
const CLAIM_IN_XREAD = new ReplyError(
  'ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.',
);
const BAD_MIN_IDLE = new ReplyError('ERR min-idle-time is not an integer or out of range');
const NEGATIVE_MIN_IDLE = new ReplyError('ERR min-idle-time must be a positive integer');
const BELOW_COUNT = new ReplyError('ERR MAXCOUNT must be greater than or equal to COUNT');
const NO_GROUP_OPTION = new ReplyError('ERR Missing GROUP option for XREADGROUP');

export interface ReadOptions {
  /** COUNT: the most entries per stream; 0 for no limit. */
  readonly count: number;
  /** MAXCOUNT, and MAXSIZE in `maxBytes`: limits for all streams together; 0 for no limit. */
  readonly maxCount: number;
  readonly maxBytes: number;
  /** CLAIM: pending entries idle at least this long are served first. Undefined without CLAIM. */
  readonly minIdleMs: number | undefined;
  readonly noAck: boolean;
  /** When BLOCK times out, in ms of the monotonic clock; 0 for never. Undefined without BLOCK. */
  readonly deadlineMs: number | undefined;
  /** Argument index of the group name, which the consumer name follows; 0 without GROUP. */
  readonly groupAt: number;
  /** The first key's argument, and how many keys there are; their IDs follow in the same order. */
  readonly keysAt: number;
  readonly keys: number;
}

export const CAP_ARGS = '[MAXCOUNT maxcount:int]@8.10.0 [MAXSIZE maxsize:int]@8.10.0';

/**
 * The keys are the first half of the arguments after STREAMS.
 * @param from where to start looking for it
 */
export function streamKeys(from: number): KeySpec {
  return {
    flags: ['RO', 'access'],
    begin: { keyword: 'STREAMS', from },
    find: { lastKey: -1, step: 1, limit: 2 },
  };
}

const WITH_VALUE = ['BLOCK', 'COUNT', 'CLAIM', 'MAXCOUNT', 'MAXSIZE'];

function takesValue(args: Args, i: number): boolean {
  for (const word of WITH_VALUE) if (args.is(i, word)) return true;
  return false;
}

/** The index after the options. STREAMS must stand there; a group or consumer may have that name too. */
function optionsEnd(args: Args): number {
  for (let i = 1; i < args.count; i++) {
    if (args.is(i, 'STREAMS')) return i;
    if (args.is(i, 'GROUP')) i += 2;
    else if (takesValue(args, i)) i++;
    else if (!args.is(i, 'NOACK')) return i;
  }
  return args.count;
}

export function readKeys(args: Args): readonly KeyRange[] {
  const at = optionsEnd(args);
  const keys = (args.count - at - 1) / 2;
  if (!Number.isInteger(keys) || !args.is(at, 'STREAMS')) return [];
  return [keyRange(['RO', 'access'], at + 1, at + keys)];
}

/** @param isGroup whether it is XREADGROUP @throws ReplyError */
export function parseReadOptions(call: Call, isGroup: boolean): ReadOptions {
  const { args } = call;
  let count = 0;
  let maxCount = 0;
  let maxBytes = 0;
  let minIdleMs: number | undefined;
  let noAck = false;
  let deadlineMs: number | undefined;
  let groupAt = 0;
  const keysAt = optionsEnd(args) + 1;
  for (let i = 1; i < keysAt - 1; i++) {
    const more = args.count - i - 1;
    if (args.is(i, 'BLOCK') && more > 0) {
      deadlineMs = parseTimeoutMs(call, ++i);
    } else if (args.is(i, 'COUNT') && more > 0) {
      count = Math.max(0, args.int(++i));
    } else if (args.is(i, 'GROUP') && more >= 2) {
      if (!isGroup) throw GROUP_IN_XREAD;
      groupAt = i + 1;
      i += 2;
    } else if (args.is(i, 'NOACK')) {
      if (!isGroup) throw NOACK_IN_XREAD;
      noAck = true;
    } else if (args.is(i, 'CLAIM') && more > 0) {
      if (!isGroup) throw CLAIM_IN_XREAD;
      minIdleMs = args.int(++i, BAD_MIN_IDLE);
      if (minIdleMs < 0) throw NEGATIVE_MIN_IDLE;
    } else if (args.is(i, 'MAXCOUNT') && more > 0) {
      maxCount = parseCap(args, ++i, 'MAXCOUNT');
    } else if (args.is(i, 'MAXSIZE') && more > 0) {
      maxBytes = parseCap(args, ++i, 'MAXSIZE');
    } else throw SYNTAX_ERROR;
  }
  const keys = (args.count - keysAt) / 2;
  if (keys <= 0 || !args.is(keysAt - 1, 'STREAMS')) throw SYNTAX_ERROR;
  if (!Number.isInteger(keys)) throw unbalanced(call, isGroup);
  if (isGroup && groupAt === 0) throw NO_GROUP_OPTION;
  if (maxCount !== 0 && maxCount < count) throw BELOW_COUNT;
  return { count, maxCount, maxBytes, minIdleMs, noAck, deadlineMs, groupAt, keysAt, keys };
}

function parseCap(args: Args, i: number, name: string): number {
  const cap = args.int(i);
  if (cap < 1) throw new ReplyError(`ERR ${name} must be a positive integer`);
  return cap;
}

/**
 * Blocks the client until one of the streams gets new entries, or replies nil if it may not block.
 */
export function waitOrNull(
  call: Call,
  options: ReadOptions,
  onDeletion: boolean,
  request: Args | undefined,
  retryInMs?: number,
): void {
  const { deadlineMs, keysAt } = options;
  if (deadlineMs === undefined || !call.canBlock) {
    call.reply.nilArray();
    return;
  }
  const keys = Array.from({ length: options.keys }, (_, k) => keysAt + k);
  const wait = { keys, deadlineMs, nullReply: 'array', onDeletion, retryInMs } as const;
  call.blockOnKeys(request === undefined ? wait : { ...wait, request });
}

/**
 * The request with each `$` or `+` replaced by the ID that it stood for; undefined if there is
 * none.
 */
export function withoutDollars(
  args: Args,
  options: ReadOptions,
  ids: readonly StreamId[],
): Args | undefined {
  const first = options.keysAt + options.keys;
  let hasDollar = false;
  const request: (string | Uint8Array)[] = [];
  for (let i = 0; i < args.count; i++) {
    const isDollar = i >= first && (args.is(i, '$') || args.is(i, '+'));
    hasDollar ||= isDollar;
    request.push(isDollar ? ids[i - first]!.toString() : args.view(i));
  }
  return hasDollar ? Args.from(request).copy() : undefined;
}

function unbalanced(call: Call, isGroup: boolean): ReplyError {
  const last = call.follows.lastIdInXreadError ? ", '+', or '$'" : " or '$'";
  const [command, symbols] = isGroup ? ['xreadgroup', " or '>'"] : ['xread', last];
  return new ReplyError(
    `ERR Unbalanced '${command}' list of streams: for each stream key an ID${symbols} must be specified.`,
  );
}
