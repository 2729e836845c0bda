/**
 * Parses RESP2 and RESP3 replies together with their types, for clients that display them.
 *
 * redis-parser supports only RESP2, does not distinguish simple strings from bulk strings, and
 * rounds large integers. So before that parser sees the input, each value is wrapped in an array
 * that starts with its type byte, as an integer, which needs no Buffer:
 *
 *     ,3.5            *2 :44 +3.5
 *     %1 key value    *2 :37 *2 key value
 *
 * A reply whose elements would not fit into the heap is cut off there, and becomes an error. The
 * connection stays usable.
 */

export type TypedReply =
  | { readonly type: ScalarType; readonly bytes: Buffer }
  | { readonly type: AggregateType; readonly items: readonly TypedReply[] }
  | { readonly type: 'null' };

type ScalarType = (typeof SCALARS)[keyof typeof SCALARS];
/** The items of a map alternate between keys and values. */
type AggregateType = (typeof AGGREGATES)[keyof typeof AGGREGATES];

const SCALARS = {
  '+': 'status',
  '-': 'error',
  '!': 'error',
  $: 'string',
  '=': 'verbatim',
  ':': 'integer',
  '(': 'integer',
  ',': 'double',
  '#': 'boolean',
} as const;
const AGGREGATES = { '*': 'array', '~': 'set', '%': 'map', '>': 'push' } as const;
const LINE_FEED = 10;
/** The length of a verbatim string's format prefix, such as `txt:`. */
const FORMAT_BYTES = 4;
const NULL = '$-1\r\n';
/** Not a type of RESP: it marks the place where a reply was cut off. */
const CUT_MARK = '?';

export const TOO_LARGE = {
  type: 'error',
  bytes: Buffer.from(
    'OOM the command has run, but its reply is too large for the free heap. Read the data in parts.',
  ),
} as const;

export class ReplyTagger {
  /** The incomplete line received so far. */
  private line = '';
  /** The remaining bytes of the current bulk string, including its CRLF. */
  private stringBytes = 0;
  /** The elements of the current reply that have been announced, at any depth, and not begun. */
  private missing = 0;
  /** Whether the rest of the current reply is dropped. */
  private isCut = false;

  /** @param hasRoomFor whether this many more elements may be parsed */
  constructor(private readonly hasRoomFor: (elements: number) => boolean = () => true) {}

  /**
   * @param bytes the next chunk of a connection's replies
   * @throws Error if the bytes are not RESP
   */
  tag(bytes: Buffer): Buffer {
    const pieces: Buffer[] = [];
    for (let at = 0; at < bytes.length;) {
      const isString = this.stringBytes > 0;
      const end = isString
        ? at + this.stringBytes
        : bytes.indexOf(LINE_FEED, at) + 1 || bytes.length;
      const piece = bytes.subarray(at, end);
      at = end;
      if (isString) {
        this.stringBytes -= piece.length;
        if (!this.isCut) pieces.push(piece);
        continue;
      }
      this.line += piece.toString('latin1');
      // The first test keeps a long line from being flattened for each of its chunks.
      if (piece.at(-1) !== LINE_FEED || !this.line.endsWith('\r\n')) continue;
      pieces.push(Buffer.from(this.tagLine(this.line[0]!, this.line.slice(1, -2)), 'latin1'));
      this.line = '';
    }
    return Buffer.concat(pieces);
  }

  private tagLine(mark: string, rest: string): string {
    if (this.missing === 0) this.isCut = false;
    else this.missing--;
    const others = this.missing;
    const tagged = this.tagElement(mark, rest);
    if (this.isCut) return '';
    if (this.missing === others || this.hasRoomFor(this.missing - others)) return tagged;
    this.isCut = true;
    // The parser still waits for the other elements.
    return `*2\r\n:${CUT_MARK.charCodeAt(0)}\r\n${NULL.repeat(1 + others)}`;
  }

  private tagElement(mark: string, rest: string): string {
    const tag = mark.charCodeAt(0);
    if ('+-:(,#'.includes(mark)) return `*2\r\n:${tag}\r\n+${rest}\r\n`;
    if (mark === '_' || rest === '-1') return NULL;
    if (!'$=!*~%>|'.includes(mark) || !/^\d{1,10}$/.test(rest)) {
      throw new Error('the peer does not speak RESP');
    }
    const count = Number(rest);
    if (mark in SCALARS) {
      this.stringBytes = count + 2;
      return `*2\r\n:${tag}\r\n$${count}\r\n`;
    }
    // An attribute has a third element: the value that it describes.
    const items = '%|'.includes(mark) ? 2 * count : count;
    this.missing += mark === '|' ? items + 1 : items;
    return `*${mark === '|' ? 3 : 2}\r\n:${tag}\r\n*${items}\r\n`;
  }
}

/** Converts redis-parser's result for the output of `tag` to a TypedReply, dropping attributes. */
export function typedReply(tagged: unknown): TypedReply {
  if (tagged === null) return { type: 'null' };
  const [first, content, value] = tagged as [number, Buffer | unknown[], unknown];
  const mark = String.fromCharCode(first);
  if (mark === CUT_MARK) return TOO_LARGE;
  if (Array.isArray(content)) {
    // In place, so that a long reply is not on the heap twice.
    for (let i = 0; i < content.length; i++) {
      content[i] = typedReply(content[i]);
      if (content[i] === TOO_LARGE) return TOO_LARGE;
    }
    if (mark === '|') return typedReply(value);
    return { type: AGGREGATES[mark as keyof typeof AGGREGATES], items: content as TypedReply[] };
  }
  const bytes = mark === '=' ? content.subarray(FORMAT_BYTES) : content;
  return { type: SCALARS[mark as keyof typeof SCALARS], bytes };
}
