/** Reassembles cluster bus packets from the chunks of a byte stream. */
import { packetLength } from './codec.js';

/** The signature and the total length are a packet's first 8 bytes. */
const LENGTH_END = 8;
/** Maximum packet length. The longest legitimate packet carries a pub/sub message of 512 MB. */
const LONGEST = 513 * 1024 * 1024;

export class PacketReader {
  private chunks: Buffer[] = [];
  /** Buffered bytes of an incomplete packet. */
  bytes = 0;
  /** Bytes that must be buffered before parsing can continue. */
  private needed = LENGTH_END;

  /**
   * @param chunk valid only during the call
   * @param onPacket called for each complete packet, which is valid only during the callback
   * @returns false for a bad signature or length
   */
  take(chunk: Buffer, onPacket: (packet: Buffer) => void): boolean {
    let rest = chunk;
    if (this.bytes > 0) {
      this.keep(chunk);
      if (this.bytes < this.needed) return true;
      rest = this.chunks.length === 1 ? this.chunks[0]! : Buffer.concat(this.chunks, this.bytes);
      this.clear();
    }
    while (rest.length >= LENGTH_END) {
      const length = packetLength(rest, 0);
      if (length === undefined || length > LONGEST) return false;
      this.needed = length;
      if (rest.length < length) break;
      onPacket(rest.subarray(0, length));
      rest = rest.subarray(length);
      this.needed = LENGTH_END;
    }
    if (rest.length > 0) this.keep(rest);
    return true;
  }

  private keep(chunk: Buffer): void {
    this.chunks.push(Buffer.from(chunk));
    this.bytes += chunk.length;
  }

  private clear(): void {
    this.chunks = [];
    this.bytes = 0;
  }
}
