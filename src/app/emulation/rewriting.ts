/** Rewrites the replies of a command, so that its handler need not know the emulated server. */
import { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { RegisteredCommand } from '../../server/command-table/command-table.js';

/** A reply as it was written, in RESP2 or RESP3. */
export interface Reply {
  /** RESP's type character. A double has RESP3's in both protocols. */
  readonly type: string;
  /** In latin1. RESP2's nulls have neither a text nor items. */
  readonly text?: string;
  /** Those of a map alternate between keys and values. */
  readonly items?: readonly Reply[];
}

export type Requests = (call: Call) => boolean;
type Handler = (call: Call) => void;
/**
 * Called in place of the handler.
 * @param run runs the command's handler or another. It returns undefined if the client was blocked.
 */
export type Rewriter = (
  call: Call,
  run: (handler?: Handler) => Reply | undefined,
) => Reply | undefined;

const AGGREGATES = '*%~>';
const BULKS = '$=';
/** Commands nest, so each level takes its own. */
const spareWriters: ReplyWriter[] = [];

class CapturingWriter extends ReplyWriter {
  override double(n: number): void {
    const { resp3 } = this;
    this.resp3 = true;
    super.double(n);
    this.resp3 = resp3;
  }
}

/** The command must write at most one reply. @param applies spares other requests the cost */
export function rewriteReplies(
  command: RegisteredCommand,
  rewriter: Rewriter,
  applies?: Requests,
): void {
  const { run } = command;
  command.restrict((call) => {
    if (call.emulation === undefined || applies?.(call) === false) return run(call);
    const reply = rewriter(call, (handler = run) => capture(call, handler));
    if (reply !== undefined) write(reply, call.reply);
  });
}

function capture(call: Call, handler: Handler): Reply | undefined {
  const { reply } = call;
  const writer = spareWriters.pop() ?? new CapturingWriter();
  writer.open(reply.resp3);
  call.reply = writer;
  try {
    handler(call);
    return writer.size === 0 ? undefined : parse(Buffer.concat(writer.take()));
  } finally {
    call.reply = reply;
    writer.truncate(0);
    writer.rewind();
    spareWriters.push(writer);
  }
}

function parse(bytes: Buffer): Reply {
  let at = 0;
  const textUpTo = (end: number): string => {
    const text = bytes.toString('latin1', at, end);
    at = end + 2;
    return text;
  };
  const next = (): Reply => {
    const type = String.fromCharCode(bytes[at++]!);
    const text = textUpTo(bytes.indexOf('\r', at));
    if (!AGGREGATES.includes(type) && !BULKS.includes(type)) return { type, text };
    const length = Number(text) * (type === '%' ? 2 : 1);
    if (length < 0) return { type };
    if (BULKS.includes(type)) return { type, text: textUpTo(at + length) };
    return { type, items: Array.from({ length }, next) };
  };
  return next();
}

function write({ items, text, type }: Reply, out: ReplyWriter): void {
  const line = (content: string | number): void => {
    const bytes = Buffer.from(`${type}${content}\r\n`, 'latin1');
    out.raw(bytes, 0, bytes.length);
  };
  if (items !== undefined) {
    line(type === '%' ? items.length / 2 : items.length);
    for (const item of items) write(item, out);
  } else if (text === undefined) line(-1);
  else if (type === '-') out.error(text);
  else if (type === ',' && !out.resp3) out.bulkText(text);
  else if (type === '$') out.bulkText(text);
  else line(BULKS.includes(type) ? `${text.length}\r\n${text}` : text);
}
