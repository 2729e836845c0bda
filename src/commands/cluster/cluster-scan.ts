/**
 * CLUSTERSCAN: scans the cluster slot by slot. The cursor is `fingerprint-{tag}-position`. Its hash
 * tag maps to the first unfinished slot, so clients route it to the right node like a key.
 *
 * A small slot is returned whole. A slot's key list has no resumable position, so from a large slot
 * on, the dict is scanned instead, in one pass for the contiguous range of this node's slots that
 * starts there. The fingerprint identifies that range and the dict's hash function. If either has
 * changed, the scan of the range restarts.
 *
 * Source: https://valkey.io/commands/clusterscan/
 */
import { keySlot, SLOT_COUNT } from '../../keyspace/key-slot.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isOfShard } from '../../server/api/cluster/slot-routes.js';
import { isWanted, replyKey } from '../keys/scan.js';
import { parseScanOptions, type ScanOptions, scanDict } from '../scan-options.js';
import { clusterOf } from './cluster-of.js';
import { slotArg } from './slot-args.js';

const BAD_CURSOR = new ReplyError('ERR Invalid cursor');
const OTHER_SLOT = new ReplyError('ERR Cursor slot mismatch with SLOT argument');
const TWO_SLOTS = new ReplyError('ERR SLOT option can only be specified once');
const CURSOR = /^(\w{1,16})-\{\w{1,16}\}-(\d{1,20})$/;
/**
 * A slot with at most this many keys is small. Also the minimum COUNT of a step through the dict.
 */
const STEP_KEYS = 256;
const TAG_LETTERS = Buffer.from('0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz');

export function scanCluster(call: Call): void {
  clusterOf(call);
  const { args, reply } = call;
  const { only, options } = readOptions(args);
  const scan = new SlotScan(call, options, only);
  const cursor = args.is(1, '0') ? scan.cursorAt(only ?? 0) : scan.step();
  reply.array(2);
  reply.bulkText(cursor);
  reply.array(scan.found.length);
  for (const e of scan.found) replyKey(call, e);
}

function readOptions(args: Args): { only: number | undefined; options: ScanOptions } {
  const rest: Uint8Array[] = [];
  let only: number | undefined;
  if (args.count % 2 !== 0) throw SYNTAX_ERROR;
  const cursor = new ArgCursor(args, 2);
  while (cursor.hasNext) {
    if (!cursor.take('SLOT')) rest.push(cursor.view(), cursor.view());
    else if (only === undefined) only = slotArg(args, cursor.next());
    else throw TWO_SLOTS;
  }
  return { only, options: parseScanOptions(Args.from(rest), 0, true) };
}

class SlotScan {
  readonly found: number[] = [];
  private readonly lastSlot: number;

  constructor(
    private readonly call: Call,
    private readonly options: ScanOptions,
    private readonly only: number | undefined,
  ) {
    this.lastSlot = only ?? SLOT_COUNT - 1;
  }

  cursorAt(slot: number): string {
    return slot > this.lastSlot ? '0' : `0-{${tagOf(slot)}}-0`;
  }

  /** @returns the next cursor */
  step(): string {
    const { args } = this.call;
    const [, fingerprint, position] = CURSOR.exec(args.text(1)) ?? [];
    if (fingerprint === undefined) throw BAD_CURSOR;
    const slot = keySlot(args.buf, args.off(1), args.len(1));
    if (this.only !== undefined && slot !== this.only) throw OTHER_SLOT;
    if (position === '0' && this.isSmall(slot)) return this.takeSmallSlots(slot);
    return this.scanRange(slot, fingerprint, Number(position) >>> 0);
  }

  private takeSmallSlots(slot: number): string {
    const { call, options } = this;
    const { slotIndex } = call.db;
    const entries: number[] = [];
    do {
      for (let e = slotIndex.first(slot); e !== 0; e = slotIndex.next(e)) entries.push(e);
      slot++;
    } while (entries.length < options.count && this.isHere(slot) && this.isSmall(slot));
    for (const e of entries) if (isWanted(call, e, options)) this.found.push(e);
    return this.cursorAt(slot);
  }

  private scanRange(from: number, given: string, position: number): string {
    const { call, found, options } = this;
    const { dict, hasher } = call.db;
    let to = from;
    while (this.isHere(to + 1)) to++;
    const range = Buffer.from(`${from}-${to}`);
    const fingerprint = (hasher.hash(range, 0, range.length) >>> 0).toString(36);
    const isFound = (e: number) => {
      dict.locate(e);
      const slot = keySlot(dict.buf, dict.keyOff, dict.keyLen);
      return slot >= from && slot <= to && isWanted(call, e, options);
    };
    const count = Math.max(options.count, STEP_KEYS);
    const seen: number[] = [];
    const next = scanDict(dict, given === fingerprint ? position : 0, count, seen);
    for (const e of seen) if (isFound(e)) found.push(e);
    return next === 0 ? this.cursorAt(to + 1) : `${fingerprint}-{${tagOf(from)}}-${next}`;
  }

  private isSmall(slot: number): boolean {
    return this.call.db.slotIndex.count(slot) <= Math.max(STEP_KEYS, this.options.count);
  }

  private isHere(slot: number): boolean {
    return slot <= this.lastSlot && isOfShard(this.call.server.routes!, slot);
  }
}

/** A three-character hash tag for each slot. */
const TAGS = findTags();

function findTags(): Buffer {
  const { length } = TAG_LETTERS;
  const tags = Buffer.alloc(3 * SLOT_COUNT);
  const tag = Buffer.alloc(3);
  for (let n = 0, missing = SLOT_COUNT; missing > 0; n++) {
    tag[0] = TAG_LETTERS[Math.floor(n / length / length)]!;
    tag[1] = TAG_LETTERS[Math.floor(n / length) % length]!;
    tag[2] = TAG_LETTERS[n % length]!;
    const at = 3 * keySlot(tag, 0, 3);
    if (tags[at] !== 0) continue;
    tags.set(tag, at);
    missing--;
  }
  return tags;
}

function tagOf(slot: number): string {
  return TAGS.toString('latin1', 3 * slot, 3 * slot + 3);
}
