/**
 * Sends an RDB file to one replica: its length, then the content in chunks, with backpressure. Each
 * transfer has its own file position, so a slow replica delays no other. The file is held open,
 * because the next save may replace it. Redis: `sendBulkToSlave`.
 */
import type { Disk } from '../../formats/disk.js';
import { systemErrorText } from '../../text/system-error.js';
import type { Replica } from './replica.js';

/** Bytes per read. Reads are synchronous: the file was just written and is in the OS cache. */
const PIECE_BYTES = 128 * 1024;
/** Maximum bytes per turn, so that other clients are served too. */
const TURN_BYTES = 512 * 1024;

export interface FileTransferEvents {
  /** Runs the callback in a later turn. */
  defer(go: () => void): void;
  onSent(): void;
  onBytes(count: number): void;
  /** @param why the system error text */
  onFailed(why: string): void;
}

export class FileTransfer {
  private readonly fd: number;
  private readonly length: number;
  private readonly piece = Buffer.allocUnsafeSlow(PIECE_BYTES);
  /** The unsent part of `piece`. */
  private start = 0;
  private end = 0;
  /** File offset of the next read. */
  private position = 0;
  private isOver = false;

  /** @throws the file system's error if the file cannot be opened */
  constructor(
    path: string,
    private readonly disk: Disk,
    private readonly replica: Replica,
    private readonly events: FileTransferEvents,
  ) {
    this.fd = disk.open(path, 'read');
    this.length = disk.size(this.fd);
    replica.write(`$${this.length}\r\n`);
    replica.client.onDrain = () => this.send();
    events.defer(() => this.send());
  }

  /** Ends the transfer, when it is complete or the replica has disconnected. */
  close(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.replica.client.onDrain = undefined;
    this.disk.close(this.fd);
  }

  private send(): void {
    const { events, length, piece, replica } = this;
    const { transport } = replica.client;
    const until = this.position + TURN_BYTES;
    while (!this.isOver) {
      if (this.start === this.end) {
        if (this.position === length) {
          this.close();
          events.onSent();
          return;
        }
        if (this.position >= until) {
          events.defer(() => this.send());
          return;
        }
        if (!this.read()) return;
      }
      const at = transport.write(piece, this.start, this.end);
      if (at > this.start) replica.moved();
      events.onBytes(at - this.start);
      this.start = at;
      if (at < this.end) return;
    }
  }

  /** Reads the next chunk. @returns false on failure */
  private read(): boolean {
    const { disk, fd, length, piece, position } = this;
    let why = 'premature EOF';
    let size = 0;
    try {
      size = disk.read(fd, piece, 0, Math.min(PIECE_BYTES, length - position), position);
    } catch (error) {
      why = systemErrorText(error);
    }
    this.start = 0;
    this.end = size;
    this.position += size;
    if (size > 0) return true;
    this.close();
    this.events.onFailed(why);
    return false;
  }
}
