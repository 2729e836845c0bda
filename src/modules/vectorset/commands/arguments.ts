/** Argument parsing and reply helpers that several vector set commands share. */

import { valueAt } from '../../../commands/declare/lookup.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { type Elements, MAX_DIMENSIONS, type Shape } from '../elements.js';
import type { Projection } from '../projection.js';
import { VectorSet } from '../vector-set.js';

const MAX_EF = 1_000_000;
const INVALID_EF = new ReplyError('ERR invalid EF');
export const INVALID_VECTOR = new ReplyError('ERR invalid vector specification');

export function readElements(call: Call): Elements | undefined {
  return valueAt(call, call.read(1), VectorSet)?.elements;
}

/** Parses `FP32 blob` or `VALUES n x ...` at argument `i`. */
export function parseVector(args: Args, i: number): [vector: Float32Array, next: number] {
  const first = i + 2;
  if (first > args.count) throw INVALID_VECTOR;
  if (args.is(i, 'FP32')) {
    const dimensions = args.len(i + 1) / 4;
    if (!Number.isInteger(dimensions) || dimensions < 1 || dimensions > MAX_DIMENSIONS)
      throw INVALID_VECTOR;
    return [new Float32Array(new Uint8Array(args.view(i + 1)).buffer), first];
  }
  if (!args.is(i, 'VALUES')) throw INVALID_VECTOR;
  const dimensions = parsePositive(
    args,
    i + 1,
    INVALID_VECTOR,
    Math.min(MAX_DIMENSIONS, args.count - first),
  );
  const vector = new Float32Array(dimensions).map((_, n) => args.double(first + n, INVALID_VECTOR));
  return [vector, first + dimensions];
}

export function parsePositive(args: Args, i: number, error: ReplyError, most = Infinity): number {
  return args.intWithin(i, 1, most, error, error);
}

export function parseEf(args: Args, i: number): number {
  return parsePositive(args, i, INVALID_EF, MAX_EF);
}

export function wrongDimension(vector: Float32Array, { dimensions }: Shape): ReplyError {
  return new ReplyError(
    `ERR Vector dimension mismatch - got ${vector.length} but set has ${dimensions}`,
  );
}

export function project(vector: Float32Array, projection: Projection): Float32Array {
  if (vector.length === projection.inputs) return projection.apply(vector);
  throw new ReplyError(
    `ERR Input dimension mismatch for projection - got ${vector.length} but projection expects ${projection.inputs}`,
  );
}

/** Converts a cosine distance to a score: 1 for the same direction, 0 for the opposite one. */
export function scoreOf(distance: number): number {
  return 1 - distance / 2;
}

export function replyAttribute({ reply }: Call, attribute: string | undefined): void {
  if (attribute) reply.bulkText(attribute);
  else reply.nil();
}
