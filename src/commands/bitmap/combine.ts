/**
 * The operations of BITOP. The sources are copied in cache-sized pieces to the buffers of a `Combiner`: the memory
 * of the SIMD kernels for long strings, and otherwise that of their scalar twins, which are here.
 */
import type { ByteRange } from '../../datastructs/memory/byte-store.js';
import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { withView } from '../../datastructs/memory/views.js';
import type { Combiner } from '../../datastructs/simd/bitmaps.js';
import { kernelsFor } from './kernels.js';

export const OLD_OPERATIONS = ['AND', 'OR', 'XOR', 'NOT'] as const;
export const FIRST_AGAINST_OTHERS = ['DIFF', 'DIFF1', 'ANDOR'] as const;
export const OPERATIONS = [...OLD_OPERATIONS, ...FIRST_AGAINST_OTHERS, 'ONE'] as const;

export type Operation = (typeof OPERATIONS)[number];

export function isOneOf(some: readonly Operation[], operation: Operation): boolean {
  return some.includes(operation);
}

/** Fills `result`, which may be one of the sources. No source is longer than it. */
export function combineInto(
  result: Uint8Array,
  operation: Operation,
  sources: readonly ByteRange[],
): void {
  const combiner = kernelsFor(result.length) ?? SCALAR;
  const { left } = combiner;
  const simplest = operation === 'ONE' && sources.length <= 2 ? 'XOR' : operation;
  for (let at = 0; at < result.length; at += left.length) {
    const size = Math.min(left.length, result.length - at);
    combinePiece(combiner, simplest, sources, at, size);
    copyBytes(left, 0, size, result, at);
  }
}

/** Computes one piece of the result into `combiner.left`. */
function combinePiece(
  combiner: Combiner,
  operation: Operation,
  sources: readonly ByteRange[],
  at: number,
  size: number,
): void {
  const { left, right } = combiner;
  load(left, sources.at(-1)!, at, size);
  if (operation === 'NOT') {
    combiner.merge('NOT', size);
    return;
  }
  if (operation === 'ONE') copyBytes(left, 0, size, combiner.seen, 0);
  const ofFirst = operation === 'ANDOR' ? 'AND' : operation;
  const ofOthers = isOneOf(FIRST_AGAINST_OTHERS, operation) ? 'OR' : ofFirst;
  for (let i = sources.length - 2; i >= 0; i--) {
    load(right, sources[i]!, at, size);
    combiner.merge(i === 0 ? ofFirst : ofOthers, size);
  }
}

/** Copies a piece of a source, padded with zeros. */
function load(piece: Uint8Array, source: ByteRange, at: number, size: number): void {
  const present = Math.max(0, Math.min(size, source.len - at));
  copyBytes(source.buf, source.off + at, present, piece, 0);
  if (present < size) piece.fill(0, present, size);
}

const PIECE_BYTES = 8192;

// Scratch buffers; their contents do not carry over between calls.
const LEFT = new BigInt64Array(PIECE_BYTES / 8);
const RIGHT = new BigInt64Array(PIECE_BYTES / 8);
const SEEN = new BigInt64Array(PIECE_BYTES / 8);

const SCALAR: Combiner = {
  left: withView(new Uint8Array(LEFT.buffer)),
  right: withView(new Uint8Array(RIGHT.buffer)),
  seen: withView(new Uint8Array(SEEN.buffer)),
  merge: (operator, size) => MERGE[operator]((size + 7) >>> 3),
};

/** Combine RIGHT into LEFT. V8 compiles this to 64-bit instructions, without bigints. */
const MERGE = {
  AND(words: number) {
    for (let i = 0; i < words; i += 4) {
      LEFT[i]! &= RIGHT[i]!;
      LEFT[i + 1]! &= RIGHT[i + 1]!;
      LEFT[i + 2]! &= RIGHT[i + 2]!;
      LEFT[i + 3]! &= RIGHT[i + 3]!;
    }
  },
  OR(words: number) {
    for (let i = 0; i < words; i += 4) {
      LEFT[i]! |= RIGHT[i]!;
      LEFT[i + 1]! |= RIGHT[i + 1]!;
      LEFT[i + 2]! |= RIGHT[i + 2]!;
      LEFT[i + 3]! |= RIGHT[i + 3]!;
    }
  },
  XOR(words: number) {
    for (let i = 0; i < words; i += 4) {
      LEFT[i]! ^= RIGHT[i]!;
      LEFT[i + 1]! ^= RIGHT[i + 1]!;
      LEFT[i + 2]! ^= RIGHT[i + 2]!;
      LEFT[i + 3]! ^= RIGHT[i + 3]!;
    }
  },
  NOT(words: number) {
    RIGHT.fill(-1n, 0, words);
    MERGE.XOR(words);
  },
  DIFF(words: number) {
    for (let i = 0; i < words; i++) LEFT[i] = (LEFT[i]! | RIGHT[i]!) ^ LEFT[i]!;
  },
  DIFF1(words: number) {
    for (let i = 0; i < words; i++) LEFT[i] = (LEFT[i]! | RIGHT[i]!) ^ RIGHT[i]!;
  },
  ONE(words: number) {
    for (let i = 0; i < words; i++) {
      LEFT[i] = (LEFT[i]! | RIGHT[i]!) ^ (SEEN[i]! & RIGHT[i]!);
      SEEN[i]! |= RIGHT[i]!;
    }
  },
};
