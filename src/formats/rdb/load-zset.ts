/**
 * Loads sorted sets that are stored member by member, with scores as text (RdbType.Zset) or doubles
 * (Zset2).
 */

import type { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { ZsetWriter } from '../../keyspace/zset/open.js';
import { parseDouble } from '../../text/double.js';
import { RdbType } from './format.js';
import type { RdbInput } from './input.js';
import { type LoadContext, PREALLOCATE_MAX } from './load-context.js';
import type { ValueLoader } from './value-loader.js';

/** Special values of a text score's length byte. */
const NOT_A_NUMBER = 253;
const INFINITE = 254;
const MINUS_INFINITE = 255;
/** Minimum encoded size of a member and its score. */
const MEMBER_BYTES = 2;

export class ZsetLoader implements ValueLoader {
  /** Members left to read; -1 until the count has been read. */
  private left = -1;
  private readonly writer = new ZsetWriter();
  /** Members whose score of -0 lost its sign in a listpack, which may still become a `skiplist`. */
  private readonly negativeZeros: Buffer[] = [];

  constructor(
    private readonly type: number,
    private readonly context: LoadContext,
  ) {}

  read(input: RdbInput): void {
    const { context, writer } = this;
    const { db, first } = context;
    if (this.left < 0) {
      const count = input.elements(MEMBER_BYTES);
      writer.begin(db, Math.min(count, PREALLOCATE_MAX), 0);
      this.left = count;
    }
    for (; this.left > 0; this.left--) {
      input.mark();
      input.string(first);
      const score = this.type === RdbType.Zset2 ? input.double() : this.textScore(input);
      if (Number.isNaN(score)) throw input.fault('Zset with NAN score detected');
      const { buf, off, len } = first;
      const hash = writer.object === undefined ? 0 : db.hasher.hash(buf, off, len);
      if (writer.zset.has(buf, off, len, hash)) {
        throw input.fault('Duplicate zset fields detected');
      }
      writer.add(buf, off, len, score, hash);
      if (Object.is(score, -0) && writer.kind === Kind.ZsetListpack) {
        this.negativeZeros.push(Buffer.from(buf.subarray(off, off + len)));
      }
    }
  }

  finish(value: DetachedValue): void {
    const { zset } = this.writer;
    for (const member of this.negativeZeros) {
      zset.setScore(zset.find(member, 0, member.length), member, 0, member.length, -0);
    }
    this.writer.moveTo(value);
  }

  drop(): void {
    this.writer.dispose();
  }

  private textScore(input: RdbInput): number {
    const length = input.byte();
    if (length === MINUS_INFINITE) return Number.NEGATIVE_INFINITY;
    if (length === INFINITE) return Number.POSITIVE_INFINITY;
    if (length === NOT_A_NUMBER) return Number.NaN;
    const at = input.take(length);
    return parseDouble(input.buf, at, length);
  }
}
