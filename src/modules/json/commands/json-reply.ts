/** Writes JSON values as replies, in steps: as JSON text, or as the RESP types that correspond to them. */
import type { Work } from '../../../datastructs/work.js';
import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import type { JsonDocument, PinnedVersion } from '../document.js';
import { ARRAY, BOOLEAN, NULL, OBJECT, STRING } from '../value/item.js';
import { Cursor, type Json, PART_BYTES } from '../value/json.js';
import { Budget, checkReplyBytes } from '../value/limits.js';
import { maxTextBytes, Printer, printSmall } from '../value/print.js';
import { fitsInt64, isTrue, numberOf, unescaped } from '../value/scalars.js';
import type { Format } from './arguments.js';
import { asReplyError } from './errors.js';

/** A few seconds of work. */
const MAX_READ_STEPS = 100_000_000;
/** What the budget is charged for writing one value or piece to the reply. Visiting a value costs 1. */
const WRITE_STEPS = 3;
const PIECE_BYTES = 64 * 1024;
/** Scratch space for the text of one small value. */
const TEXT = Buffer.allocUnsafeSlow(maxTextBytes(PART_BYTES) + 2);

/**
 * Replies with the JSON text of a value that is not big, without generators or allocations.
 * @param isWrapped whether to put the text in brackets, as the only match of a path
 */
export function replySmallText(reply: ReplyWriter, value: Json, isWrapped: boolean): void {
  const end = printSmall(value.type, value.bytes, value.start, value.end, TEXT, 1);
  TEXT[0] = 0x5b;
  TEXT[end] = 0x5d;
  if (isWrapped) reply.bulk(TEXT, 0, end + 1);
  else reply.bulk(TEXT, 1, end - 1);
}

export class JsonReply {
  readonly printer: Printer;

  /** @param maxBytes the limit of all that `reply` holds */
  constructor(
    readonly reply: ReplyWriter,
    readonly budget: Budget,
    private readonly maxBytes = Number.POSITIVE_INFINITY,
  ) {
    this.printer = new Printer(budget, maxBytes);
  }

  /** The JSON text as a bulk string. */
  *text(value: Json | Json[]): Work {
    const text = yield* this.printer.text(value);
    this.reply.beginBulk(text.length);
    for (let at = 0; at < text.length; at += PIECE_BYTES) {
      if (this.append(text.subarray(at, at + PIECE_BYTES))) yield;
    }
    this.printer.release();
    this.reply.endBulk();
  }

  /** A value as RESP types. @param format that of JSON.GET, or `RESP` for JSON.RESP */
  *value(value: Json, format: Format | 'RESP'): Work {
    const { reply } = this;
    const { isContainer, type } = value;
    checkReplyBytes(reply.size, this.maxBytes);
    if (this.budget.shouldYield(WRITE_STEPS)) yield;
    if (format === 'STRINGS' || (isContainer && format === 'EXPAND1')) yield* this.text(value);
    else if (isContainer) yield* this.container(value, format);
    else if (type === STRING) yield* this.string(value);
    else if (type === NULL) reply.nil();
    else if (type !== BOOLEAN) this.number(numberOf(value));
    else if (format === 'RESP') reply.status(String(isTrue(value)));
    else reply.bool(isTrue(value));
  }

  /** A JSON string, unescaped, as a bulk string. */
  *string(value: Json): Work {
    this.reply.beginBulk(value.count());
    for (const part of value.big?.parts ?? [value]) if (this.append(unescaped(part))) yield;
    this.reply.endBulk();
  }

  private *container(container: Json, format: Format | 'RESP'): Work {
    const { reply } = this;
    const count = container.count();
    const isArray = container.type === ARRAY;
    if (format === 'RESP') {
      reply.array(1 + (isArray ? count : 2 * count));
      reply.status(isArray ? '[' : '{');
    } else if (isArray) reply.array(count);
    else reply.map(count);
    const cursor = new Cursor(container);
    for (let child = cursor.next(); child; child = cursor.next()) {
      if (container.type === OBJECT) yield* this.string(cursor.name);
      yield* this.value(child, format);
    }
  }

  private number(n: number | bigint): void {
    if (typeof n === 'bigint' && fitsInt64(n)) this.reply.int64(n);
    else this.reply.double(Number(n));
  }

  /** @returns whether it is time to yield */
  private append(bytes: Uint8Array): boolean {
    this.reply.raw(bytes, 0, bytes.length);
    checkReplyBytes(this.reply.size, this.maxBytes);
    return this.budget.shouldYield(WRITE_STEPS, bytes.length);
  }
}

/** @param roots of the documents, as they were when the read began */
type Read = (out: JsonReply, roots: (Json | undefined)[]) => Work;
type Documents = readonly (JsonDocument | undefined)[];

/** Runs a read in time slices. */
export function readInSlices(call: Call, documents: Documents, read: Read): void {
  const { config, longReads } = call.server;
  const maxBytes = config.values['proto-max-bulk-len'];
  longReads.run(longReads.reply((reply) => replying(reply, maxBytes, documents, read)));
}

function* replying(reply: ReplyWriter, maxBytes: number, documents: Documents, read: Read): Work {
  const budget = new Budget(MAX_READ_STEPS, `the limit of a read is ${MAX_READ_STEPS}`);
  const out = new JsonReply(reply, budget, maxBytes);
  const pinned = new Map<JsonDocument | undefined, PinnedVersion>();
  try {
    for (const document of documents)
      if (document !== undefined && !pinned.has(document)) pinned.set(document, document.pin());
    yield* read(
      out,
      documents.map((document) => pinned.get(document)?.root),
    );
    checkReplyBytes(reply.size, maxBytes);
  } catch (error) {
    throw asReplyError(error);
  } finally {
    out.printer.release();
    for (const version of pinned.values()) version.release();
  }
}
