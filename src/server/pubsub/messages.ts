/**
 * Encodes a Pub/Sub message lazily, at most once for RESP2 (an array) and once for RESP3 (a push).
 * All subscribers share the encoded bytes (clients/message-buffer.ts).
 *
 * Encoding allocates nothing; guarded by `npm run bench`.
 */
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { integerLength, writeInteger } from '../../text/int64.js';
import type { MessageBuffer, MessageLane } from '../clients/message-buffer.js';

const ARRAY = 42; // *
const PUSH = 62; // >
const BULK = 36; // $
const CR = 13;
const LF = 10;
const NO_BYTES = Buffer.alloc(0);

/** A reusable encoder. For each message call `begin`, then `as`, then `in` for each recipient. */
export class Message {
  private word: Buffer = NO_BYTES;
  /** The matching pattern, for a `pmessage`. */
  private pattern: Buffer | undefined = undefined;
  /** The channel's name: channel[channelOff..channelOff+channelLen) */
  channel: Buffer = NO_BYTES;
  channelOff = 0;
  channelLen = 0;
  private content: Uint8Array = NO_BYTES;
  private contentOff = 0;
  private contentLen = 0;
  private isInResp2 = false;
  private isInResp3 = false;

  constructor(private readonly messages: MessageBuffer) {}

  /** Sets the channel and content. The bytes must stay valid until all recipients are served. */
  begin(
    channel: Buffer,
    channelOff: number,
    channelLen: number,
    content: Uint8Array,
    contentOff: number,
    contentLen: number,
  ): void {
    this.channel = channel;
    this.channelOff = channelOff;
    this.channelLen = channelLen;
    this.content = content;
    this.contentOff = contentOff;
    this.contentLen = contentLen;
  }

  /** Sets the message type. @param word `message`, `pmessage` or `smessage` */
  as(word: Buffer, pattern: Buffer | undefined): void {
    this.word = word;
    this.pattern = pattern;
    this.isInResp2 = false;
    this.isInResp3 = false;
  }

  /**
   * Encodes the message if needed. @param resp 2 or 3 @returns the lane in which it is the last
   * message
   */
  in(resp: number): MessageLane {
    const { resp2, resp3 } = this.messages;
    if (resp === 2) {
      if (!this.isInResp2) this.encode(resp2, ARRAY);
      this.isInResp2 = true;
      return resp2;
    }
    if (!this.isInResp3) this.encode(resp3, PUSH);
    this.isInResp3 = true;
    return resp3;
  }

  private encode(lane: MessageLane, type: number): void {
    const { word, pattern, channelLen, contentLen } = this;
    let size = 4 + bulkSize(word.length) + bulkSize(channelLen) + bulkSize(contentLen);
    if (pattern !== undefined) size += bulkSize(pattern.length);
    lane.reserve(size);
    const { buf } = lane;
    let at = writeHeader(buf, lane.start, type, pattern === undefined ? 3 : 4);
    at = writeBulk(buf, at, word, 0, word.length);
    if (pattern !== undefined) at = writeBulk(buf, at, pattern, 0, pattern.length);
    at = writeBulk(buf, at, this.channel, this.channelOff, channelLen);
    writeBulk(buf, at, this.content, this.contentOff, contentLen);
  }
}

/** The encoded size of a bulk string of `n` bytes. */
function bulkSize(n: number): number {
  return (n < 10 ? 1 : integerLength(n)) + n + 5;
}

function writeHeader(out: Buffer, at: number, type: number, n: number): number {
  out[at++] = type;
  if (n < 10) out[at++] = 48 + n;
  else at = writeInteger(out, at, n);
  out[at] = CR;
  out[at + 1] = LF;
  return at + 2;
}

function writeBulk(out: Buffer, at: number, src: Uint8Array, off: number, len: number): number {
  const begin = writeHeader(out, at, BULK, len);
  const end = begin + len;
  copyBytes(src, off, len, out, begin);
  out[end] = CR;
  out[end + 1] = LF;
  return end + 2;
}
