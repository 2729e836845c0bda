/**
 * Records every replication stream of a run byte by byte, as first seen on any server. The same
 * replication ID must mean the same bytes everywhere.
 */
import type { Backlog } from '../../../src/replication/stream/backlog.js';
import { Violation } from '../world.js';

const FIRST_BYTES = 64 * 1024;
const SHOWN_BYTES = 80;

/** What is known of one history: the bytes from `start` on. */
interface Known {
  readonly start: number;
  end: number;
  bytes: Buffer;
}

export class Histories {
  private readonly known = new Map<string, Known>();

  /** Compares what a server's backlog has from this byte on. @param name the server's */
  check(name: string, id: string, backlog: Backlog, from: number): void {
    if (from >= backlog.endOffset) return;
    const reader = backlog.readFrom(from);
    let at = from;
    reader.writeTo({
      hasRoom: true,
      write: (buf, start, end) => {
        this.compare(name, id, at, buf.subarray(start, end));
        at += end - start;
        return end;
      },
    });
    reader.release();
  }

  private compare(name: string, id: string, at: number, bytes: Buffer): void {
    let known = this.known.get(id);
    // Unseen bytes may be anything: a loaded file can refer to a later offset.
    if (known === undefined || at < known.start || at > known.end) {
      known = { start: at, end: at, bytes: Buffer.alloc(FIRST_BYTES) };
      this.known.set(id, known);
    }
    const common = Math.min(bytes.length, known.end - at);
    const place = at - known.start;
    const ours = bytes.subarray(0, common);
    const theirs = known.bytes.subarray(place, place + common);
    if (!ours.equals(theirs)) {
      const i = ours.findIndex((byte, k) => byte !== theirs[k]);
      throw new Violation(
        `R1: ${name} has other bytes at ${id.slice(0, 6)}:${at + i}: ${shown(ours, i)}, and not ` +
          shown(theirs, i),
      );
    }
    append(known, bytes.subarray(common));
  }
}

/** What a backlog has from this byte on. */
export function streamText(backlog: Backlog, offset: number): string {
  let text = '';
  const reader = backlog.readFrom(offset);
  reader.writeTo({
    hasRoom: true,
    write(buf, start, end) {
      text += buf.toString('latin1', start, end);
      return end;
    },
  });
  reader.release();
  return text;
}

function append(known: Known, bytes: Buffer): void {
  const used = known.end - known.start;
  if (used + bytes.length > known.bytes.length) {
    known.bytes = Buffer.concat([known.bytes, Buffer.alloc(known.bytes.length + bytes.length)]);
  }
  bytes.copy(known.bytes, used);
  known.end += bytes.length;
}

function shown(bytes: Buffer, at: number): string {
  return JSON.stringify(bytes.toString('latin1', at, at + SHOWN_BYTES));
}
