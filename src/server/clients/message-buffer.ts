/**
 * Holds messages for many recipients (Pub/Sub fan-out) until the end of the turn. Each message is
 * encoded once per protocol and appended to that protocol's lane:
 *
 *     RESP2 lane:  [message][message][message]······
 *                  ^start            ^end               a client's pending output is one segment
 *
 * A client that receives consecutive messages just extends its segment: no copy, no object, and one
 * write. The segment is copied to the client's own queue only if the client skips a message
 * (client-output.ts).
 *
 * A lane's bytes stay unchanged until every client has been flushed; then the turn calls `rewind`.
 * A large message gets its own buffer, which the output queues of slow clients share.
 */

/**
 * The size of a lane's buffer in bytes: enough for many turns, yet small enough for the L2 cache.
 */
const LANE_SIZE = 128 * 1024;
/** A message larger than this many bytes gets its own buffer. */
const LANE_MESSAGE_MAX = 16 * 1024;
const NO_BYTES = Buffer.alloc(0);

/** The messages of one protocol. */
export class MessageLane {
  /** The last message: `buf[start..end)`. */
  buf: Buffer = NO_BYTES;
  start = 0;
  end = 0;
  /** The total size of the messages since `rewind`. */
  bytes = 0;
  /** The lane's buffer, allocated on first use. */
  private shared: Buffer = NO_BYTES;
  private pos = 0;

  /** Reserves `buf[start..end)` for a new message. */
  reserve(size: number): void {
    this.bytes += size;
    if (size > LANE_MESSAGE_MAX) {
      this.buf = Buffer.allocUnsafeSlow(size);
      this.start = 0;
      this.end = size;
      return;
    }
    // Clients that reference the old buffer keep it alive.
    if (this.pos + size > this.shared.length) {
      this.shared = Buffer.allocUnsafeSlow(LANE_SIZE);
      this.pos = 0;
    }
    this.buf = this.shared;
    this.start = this.pos;
    this.pos += size;
    this.end = this.pos;
  }

  /** Reuses the lane. No client may reference its messages any more. */
  rewind(): void {
    this.buf = NO_BYTES;
    this.start = 0;
    this.end = 0;
    this.bytes = 0;
    this.pos = 0;
  }
}

export class MessageBuffer {
  readonly resp2 = new MessageLane();
  readonly resp3 = new MessageLane();

  /** The total size of the messages since `rewind`: an upper bound for any one client. */
  get bytes(): number {
    return this.resp2.bytes + this.resp3.bytes;
  }

  /** Called once all messages have been sent or copied. */
  rewind(): void {
    this.resp2.rewind();
    this.resp3.rewind();
  }
}
