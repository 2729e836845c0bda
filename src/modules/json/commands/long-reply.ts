/** Reads run in slices, and may reply only in the last. So the reply is gathered here, as RESP. */

import type { Call } from '../../../server/api/call.js';
import { formatDouble } from '../../../text/double.js';
import { ARRAY, BOOLEAN, NULL, OBJECT, STRING } from '../value/item.js';
import { Cursor, type Json } from '../value/json.js';
import { Budget, type Work } from '../value/limits.js';
import { Output, Printer } from '../value/print.js';
import { fitsInt64, isTrue, numberOf, unescaped } from '../value/scalars.js';
import type { Format } from './arguments.js';
import { asReplyError } from './errors.js';

/** Some seconds. */
const MAX_READ_STEPS = 100_000_000;
const PIECE_BYTES = 64 * 1024;

export class LongReply extends Output {
  readonly printer: Printer;
  readonly resp3: boolean;

  constructor(
    private readonly call: Call,
    budget: Budget,
    maxBytes?: number,
  ) {
    super(budget, maxBytes);
    this.printer = new Printer(budget, maxBytes);
    this.resp3 = call.reply.resp3;
  }

  *send(): Work {
    const bytes = yield* this.take();
    this.call.reply.raw(bytes, 0, bytes.length);
  }

  nil(): void {
    this.line(this.resp3 ? '_' : '$-1');
  }

  int(n: number | bigint): void {
    this.line(`:${n}`);
  }

  array(length: number): void {
    this.line(`*${length}`);
  }

  /** @param text ASCII */
  bulkText(text: string): void {
    this.line(`$${text.length}\r\n${text}`);
  }

  /** The JSON text as a bulk string. */
  *text(value: Json | Json[]): Work {
    const text = yield* this.printer.text(value);
    this.line(`$${text.length}`);
    for (let at = 0; at < text.length; at += PIECE_BYTES) {
      this.append(text.subarray(at, at + PIECE_BYTES));
      if (this.budget.shouldYield(3)) yield;
    }
    this.line('');
  }

  /** A value in the types of RESP. @param format of JSON.GET, or that of JSON.RESP */
  *value(value: Json, format: Format | 'RESP'): Work {
    const { isContainer, type } = value;
    if (this.budget.shouldYield(3)) yield;
    if (format === 'STRINGS' || (isContainer && format === 'EXPAND1')) yield* this.text(value);
    else if (isContainer) yield* this.container(value, format);
    else if (type === STRING) yield* this.string(value);
    else if (type === NULL) this.nil();
    else if (type !== BOOLEAN) this.number(numberOf(value));
    else if (format === 'RESP') this.line(`+${isTrue(value)}`);
    else this.line(isTrue(value) ? '#t' : '#f');
  }

  private *container(container: Json, format: Format | 'RESP'): Work {
    const count = container.count();
    if (format !== 'RESP') this.line(`${container.type === ARRAY ? '*' : '%'}${count}`);
    else this.line(container.type === ARRAY ? `*${count + 1}\r\n+[` : `*${2 * count + 1}\r\n+{`);
    const cursor = new Cursor(container);
    for (let child = cursor.next(); child; child = cursor.next()) {
      if (container.type === OBJECT) yield* this.string(cursor.name);
      yield* this.value(child, format);
    }
  }

  *string(value: Json): Work {
    this.line(`$${value.count()}`);
    for (const part of value.big?.parts ?? [value]) {
      this.append(unescaped(part));
      if (this.budget.shouldYield(3)) yield;
    }
    this.line('');
  }

  private number(n: number | bigint): void {
    if (typeof n === 'bigint' && fitsInt64(n)) this.int(n);
    else if (this.resp3) this.line(`,${formatDouble(Number(n))}`);
    else this.bulkText(formatDouble(Number(n)));
  }

  private line(text: string): void {
    this.reserve(text.length + 2);
    const { bytes } = this;
    for (let i = 0; i < text.length; i++) bytes[this.at++] = text.charCodeAt(i);
    bytes[this.at++] = 13;
    bytes[this.at++] = 10;
  }
}

/** Runs a read. The values that it works on must be detached from their documents. */
export function readInSlices(call: Call, read: (out: LongReply) => Work): void {
  const { config, longReads } = call.server;
  const budget = new Budget(MAX_READ_STEPS, `the limit of a read is ${MAX_READ_STEPS}`);
  const out = new LongReply(call, budget, config.values['proto-max-bulk-len']);
  longReads.run(replying(read(out), out));
}

function* replying(work: Work, out: LongReply): Work {
  try {
    yield* work;
    yield* out.send();
  } catch (error) {
    throw asReplyError(error);
  }
}
