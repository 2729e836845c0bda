/**
 * Streams one snapshot to the sockets of a group of replicas while it is produced (diskless sync).
 *
 *     snapshot ──> pipe: one copy, 1 to 3 MB ──> a fast replica
 *         ^                                  └──> a slow replica, up to FULL_BYTES behind
 *         └──── backpressure from the slowest ────┘
 *
 * All replicas get the same bytes, so the slowest sets the pace. A replica that reads nothing for
 * `repl-timeout` is disconnected, and the transfer continues for the others. The length is not
 * known in advance, so the snapshot is framed by an EOF marker of 40 random hex digits.
 *
 * Each transfer has its own callbacks, because the next one may start while the last bytes of this
 * one still wait for a slow replica.
 */
import { CRC64_BYTES, type Crc64 } from '../../formats/crc64.js';
import type { ChunkWriter } from '../../formats/rdb/chunk-writer.js';
import type { SnapshotSink } from '../../formats/snapshot/sink.js';
import { Backlog, type BacklogReader } from '../stream/backlog.js';
import type { Replica } from './replica.js';

/** The snapshot pauses when a replica is more than FULL_BYTES behind, and resumes at LOW_BYTES. */
const FULL_BYTES = 512 * 1024;
const LOW_BYTES = FULL_BYTES / 2;
/** The pipe retains this much even after all replicas have read it. */
const PIPE_BYTES = 1024 * 1024;

export interface SocketTransferEvents {
  /** Monotonic time in ms. */
  now(): number;
  /** Backpressure has ended: the snapshot can resume. */
  onDrain(): void;
  /** The snapshot has been fully produced. Some of it may still be unsent. */
  onWhole(): void;
  /** The whole snapshot has been sent to the replica. */
  onSent(replica: Replica): void;
  /** Reports bytes sent, for statistics. */
  onBytes(count: number): void;
}

export class SocketTransfer implements SnapshotSink {
  private readonly pipe = new Backlog(PIPE_BYTES);
  private readonly receivers = new Map<Replica, Receiver>();
  /** How far the slowest replica is behind. */
  private behindBytes = 0;
  private isWaitedFor = false;
  /** Whether the whole snapshot has been written to the pipe. */
  private isWhole = false;

  /**
   * @param mark the EOF marker: 40 hex digits that do not occur in the snapshot
   * @param crc for the RDB checksum, which receivers need because they keep the snapshot as a file.
   * Without it the checksum is zero, which means "none".
   */
  constructor(
    replicas: Iterable<Replica>,
    private readonly mark: string,
    private readonly crc: Crc64 | undefined,
    private readonly events: SocketTransferEvents,
  ) {
    for (const replica of replicas) {
      const reader = this.pipe.readFrom(this.pipe.firstOffset);
      this.receivers.set(replica, { reader, movedMs: events.now() });
      replica.client.onDrain = () => this.drained(replica);
    }
    this.append(`$EOF:${mark}\r\n`);
  }

  /** The replicas that are still receiving. */
  get replicas(): ReadonlySet<Replica> {
    return new Set(this.receivers.keys());
  }

  /** Replicas that have pending data but have read nothing for `ms`. */
  *stuck(ms: number): Generator<Replica> {
    const since = this.events.now() - ms;
    for (const [replica, { movedMs, reader }] of this.receivers) {
      if (reader.pendingBytes > 0 && movedMs < since) yield replica;
    }
  }

  /** Removes a disconnected replica. @returns whether it was part of this transfer */
  remove(replica: Replica): boolean {
    const wasThere = this.release(replica);
    if (wasThere) this.updateBackpressure();
    return wasThere;
  }

  // ---- SnapshotSink

  get isFull(): boolean {
    if (this.behindBytes <= FULL_BYTES) return false;
    this.isWaitedFor = true;
    return true;
  }

  write(out: ChunkWriter): void {
    this.crc?.update(out.buf, 0, out.length);
    this.pipe.append(out.buf, 0, out.length);
    out.clear();
    this.send();
  }

  end(): void {
    const checksum = Buffer.alloc(CRC64_BYTES);
    this.crc?.write(checksum, 0);
    this.pipe.append(checksum, 0, CRC64_BYTES);
    this.append(this.mark);
    this.isWhole = true;
    this.events.onWhole();
    this.send();
  }

  // ---- sending

  private append(text: string): void {
    this.pipe.append(Buffer.from(text, 'latin1'), 0, text.length);
  }

  private send(): void {
    for (const [replica, receiver] of [...this.receivers]) this.sendTo(replica, receiver);
    this.updateBackpressure();
  }

  private drained(replica: Replica): void {
    const receiver = this.receivers.get(replica);
    if (receiver === undefined) return;
    this.sendTo(replica, receiver);
    this.updateBackpressure();
  }

  private sendTo(replica: Replica, receiver: Receiver): void {
    const { reader } = receiver;
    const sent = reader.writeTo(replica.client.transport);
    if (sent > 0) {
      receiver.movedMs = this.events.now();
      replica.moved();
      this.events.onBytes(sent);
    }
    if (!this.isWhole || reader.pendingBytes > 0) return;
    this.release(replica);
    this.events.onSent(replica);
  }

  private release(replica: Replica): boolean {
    const receiver = this.receivers.get(replica);
    if (receiver === undefined) return false;
    this.receivers.delete(replica);
    receiver.reader.release();
    replica.client.onDrain = undefined;
    return true;
  }

  /** Updates `behindBytes`, and resumes the snapshot if the slowest replica has caught up. */
  private updateBackpressure(): void {
    let behind = 0;
    for (const { reader } of this.receivers.values())
      behind = Math.max(behind, reader.pendingBytes);
    this.behindBytes = behind;
    if (!this.isWaitedFor || behind > LOW_BYTES) return;
    this.isWaitedFor = false;
    this.events.onDrain();
  }
}

interface Receiver {
  /** The replica's position in the pipe. */
  readonly reader: BacklogReader;
  /** When the replica last accepted data. */
  movedMs: number;
}
