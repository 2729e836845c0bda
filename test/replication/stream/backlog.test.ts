/**
 * The replication backlog against a model: every reader gets the bytes at its offsets, whatever is
 * trimmed.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  Backlog,
  type BacklogReader,
  type ByteSink,
} from '../../../src/replication/stream/backlog.js';

const LIMIT = 16 * 1024;
const BLOCK = 16 * 1024;

/** A socket that accepts only `room` more bytes. */
class Socket implements ByteSink {
  readonly taken: number[] = [];
  room = 0;

  get hasRoom(): boolean {
    return this.room > 0;
  }

  write(buf: Buffer, start: number, end: number): number {
    const to = Math.min(end, start + this.room);
    this.room -= to - start;
    for (let i = start; i < to; i++) this.taken.push(buf[i]!);
    return to;
  }
}

/** Each byte of the stream is a function of its offset. */
function byteAt(offset: number): number {
  return (offset * 31 + (offset >> 8)) & 0xff;
}

function stretch(offset: number, size: number): Buffer {
  return Buffer.from(Array.from({ length: size }, (_, i) => byteAt(offset + i)));
}

interface Replica {
  readonly reader: BacklogReader;
  readonly socket: Socket;
  readonly from: number;
}

const steps = fc.array(
  fc.oneof(
    { weight: 4, arbitrary: fc.record({ append: fc.integer({ min: 1, max: 3 * BLOCK }) }) },
    { weight: 4, arbitrary: fc.record({ piece: fc.integer({ min: 1, max: BLOCK / 8 }) }) },
    { weight: 2, arbitrary: fc.record({ attach: fc.double({ min: 0, max: 1, noNaN: true }) }) },
    {
      weight: 4,
      arbitrary: fc.record({ send: fc.nat(), room: fc.integer({ min: 1, max: 2 * BLOCK }) }),
    },
    { weight: 1, arbitrary: fc.record({ release: fc.nat() }) },
    { weight: 1, arbitrary: fc.record({ limit: fc.integer({ min: LIMIT, max: 40 * BLOCK }) }) },
  ),
  { maxLength: 60 },
);

describe('the replication backlog', () => {
  test('gives each reader the bytes from its offset on', async () => {
    await fc.assert(
      fc.property(steps, (all) => {
        const backlog = new Backlog(LIMIT);
        const replicas: Replica[] = [];
        for (const step of all) {
          const at = backlog.endOffset;
          if ('append' in step) {
            backlog.append(stretch(at, step.append), 0, step.append);
          } else if ('piece' in step) {
            const block = backlog.reserve(step.piece);
            stretch(at, step.piece).copy(block.bytes, block.used);
            backlog.commit(step.piece);
          } else if ('attach' in step) {
            const from = backlog.firstOffset + Math.floor(step.attach * backlog.length);
            expect(backlog.has(from)).toBe(true);
            replicas.push({ reader: backlog.readFrom(from), socket: new Socket(), from });
          } else if ('limit' in step) {
            backlog.limitBytes = step.limit;
          } else if (replicas.length > 0) {
            const i = ('send' in step ? step.send : step.release) % replicas.length;
            const { reader, socket } = replicas[i]!;
            if ('send' in step) {
              socket.room = step.room;
              const due = reader.pendingBytes;
              expect(reader.writeTo(socket)).toBe(Math.min(due, step.room));
            } else {
              reader.release();
              replicas.splice(i, 1);
            }
          }
          for (const { reader, socket, from } of replicas) {
            expect(reader.offset).toBe(from + socket.taken.length);
            expect(reader.offset).toBeGreaterThanOrEqual(backlog.firstOffset);
            expect(reader.pendingBytes).toBe(backlog.endOffset - reader.offset);
          }
        }
        for (const { socket, from } of replicas) {
          expect(Buffer.from(socket.taken).equals(stretch(from, socket.taken.length))).toBe(true);
        }
        for (const { reader } of replicas) reader.release();
        const { length, limitBytes, endOffset } = backlog;
        const blockBytes = Math.max(BLOCK, Math.floor(limitBytes / 16), Math.floor(LIMIT / 16));
        expect(length).toBeGreaterThanOrEqual(Math.min(limitBytes, endOffset - 1, LIMIT));
        expect(length).toBeLessThan(limitBytes + 3 * blockBytes);
      }),
      { numRuns: 50, seed: 7 },
    );
  });

  test('covers offsets up to that of the next byte, and none beyond', () => {
    const backlog = new Backlog(LIMIT);
    backlog.reset(101);
    expect([100, 101, 102].map((offset) => backlog.has(offset))).toEqual([false, true, false]);
    backlog.append(Buffer.from('abc'), 0, 3);
    expect([101, 104, 105].map((offset) => backlog.has(offset))).toEqual([true, true, false]);
  });

  test('retains less than one block more than its limit', () => {
    const backlog = new Backlog(LIMIT);
    // No block is completely full, so the second block alone is below the limit.
    for (let i = 0; i < 30; i++) {
      backlog.reserve(1500);
      backlog.commit(1500);
    }
    expect(backlog.has(1)).toBe(false);
    expect(backlog.length).toBeGreaterThanOrEqual(LIMIT);
    expect(backlog.length).toBeLessThan(LIMIT + BLOCK);
  });

  test('allocates memory only on the first append', () => {
    const backlog = new Backlog(1024 * 1024);
    expect(backlog.memoryBytes).toBe(0);
    backlog.append(Buffer.from('abc'), 0, 3);
    expect(backlog.memoryBytes).toBe(64 * 1024);
    backlog.reset(1);
    expect(backlog.memoryBytes).toBe(0);
  });

  test('reuses the blocks that a slow replica has released', () => {
    const backlog = new Backlog(LIMIT);
    const bytes = stretch(1, BLOCK);
    /** Appends 20 blocks that a reader holds on to, then releases the reader. */
    const lag = () => {
      const reader = backlog.readFrom(backlog.endOffset);
      const blocks = new Set<Buffer>();
      for (let i = 0; i < 20; i++) {
        backlog.append(bytes, 0, BLOCK);
        blocks.add(backlog.reserve(0).bytes);
      }
      reader.release();
      return blocks;
    };
    const first = lag();
    const fresh = [...lag()].filter((block) => !first.has(block));
    expect(first.size).toBe(20);
    expect(fresh.length).toBeLessThanOrEqual(1);
  });
});
