/** VADD, VREM and VSETATTR. They are propagated verbatim, and emit no keyspace events. */

import { asSent } from '../../../commands/as-sent.js';
import { valueAt, valueChanged } from '../../../commands/declare/lookup.js';
import { Kind } from '../../../keyspace/kinds.js';
import { ArgCursor } from '../../../resp/arg-cursor.js';
import type { Args } from '../../../resp/args.js';
import { wrongArity } from '../../../resp/errors.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { DEFAULT_LINK_EF, Elements, M, type Shape } from '../elements.js';
import { Projection } from '../projection.js';
import { Q8, QUANTIZATIONS, type Quantization } from '../quantization.js';
import { VectorSet } from '../vector-set.js';
import {
  INVALID_VECTOR,
  parseEf,
  parsePositive,
  parseVector,
  project,
  wrongDimension,
} from './arguments.js';

/**
 * Each VADD and VSIM multiplies by the whole matrix. This allows reducing 4096 dimensions to 512.
 */
const MAX_MATRIX_CELLS = 1 << 21;
const MATRIX_TOO_BIG = new ReplyError(
  `ERR the projection is too big: the product of both dimensions is limited to ${MAX_MATRIX_CELLS}`,
);
const INVALID_OPTION = new ReplyError('ERR invalid option after element');
const INVALID_M = new ReplyError('ERR invalid M');
const OTHER_QUANTIZATION = new ReplyError(
  'ERR asked quantization mismatch with existing vector set',
);
const OTHER_M = new ReplyError('ERR asked M value mismatch with existing vector set');
const NO_PROJECTION = new ReplyError(
  'ERR cannot add projection to existing set without projection',
);

interface Addition {
  readonly name: string;
  readonly vector: Float32Array;
  readonly reduceTo: number | undefined;
  quantization?: Quantization;
  attribute?: string;
  /** Argument indexes of the CAS options. */
  casAt?: Set<number>;
  m: number;
  ef: number;
}

export function vadd(call: Call): void {
  const addition = parseAddition(call.args);
  const e = call.write(1);
  const set = valueAt(call, e, VectorSet) ?? new VectorSet(new Elements(shapeFor(addition)));
  const { elements } = set;
  const { size } = elements;
  const element = elements.put(addition.name, vectorFor(addition, elements.shape), addition.ef);
  if (addition.attribute !== undefined) elements.setAttribute(element, addition.attribute);
  if (e === 0) call.addObject(1, Kind.Module, set);
  call.reply.bool(elements.size > size);
  valueChanged(call, 1, set);
  const { casAt } = addition;
  // Redis 8.8 crashes when it loads a VADD with CAS from the AOF.
  if (casAt !== undefined && call.propagating) {
    call.propagateRequest(asSent(call).filter((_, i) => !casAt.has(i)));
  }
}

export function vrem(call: Call): void {
  const e = call.write(1);
  const set = valueAt(call, e, VectorSet);
  const element = set?.elements.byName.get(call.args.text(2));
  call.reply.bool(element !== undefined);
  if (set === undefined || element === undefined) return;
  set.elements.remove(element);
  valueChanged(call, 1, set);
  if (set.elements.size === 0) call.db.remove(e);
}

export function vsetattr(call: Call): void {
  const set = valueAt(call, call.write(1), VectorSet);
  const element = set?.elements.byName.get(call.args.text(2));
  call.reply.bool(element !== undefined);
  if (set === undefined || element === undefined) return;
  set.elements.setAttribute(element, call.args.text(3));
  valueChanged(call, 1, set);
}

function parseAddition(args: Args): Addition {
  const reduces = args.is(2, 'REDUCE');
  const [vector, at] = parseVector(args, reduces ? 4 : 2);
  const reduceTo = reduces ? parsePositive(args, 3, INVALID_VECTOR, vector.length) : undefined;
  if (at === args.count) throw wrongArity('VADD');
  const addition: Addition = {
    name: args.text(at),
    vector,
    reduceTo,
    m: M.usual,
    ef: DEFAULT_LINK_EF,
  };
  const cursor = new ArgCursor(args, at + 1, INVALID_OPTION);
  while (cursor.hasNext) {
    const quantization = QUANTIZATIONS.find(({ option }) => cursor.take(option));
    if (quantization !== undefined) {
      addition.quantization = quantization;
    } else if (cursor.take('CAS')) {
      // CAS lets Redis search for neighbours in a thread. It does not change the result.
      addition.casAt = (addition.casAt ?? new Set<number>()).add(cursor.at - 1);
    } else if (cursor.take('EF')) addition.ef = parseEf(args, cursor.next());
    else if (cursor.take('M')) addition.m = cursor.intWithin(M.least, M.most, INVALID_M);
    else if (cursor.take('SETATTR')) addition.attribute = cursor.text();
    else throw INVALID_OPTION;
  }
  return addition;
}

function shapeFor({ vector, reduceTo, quantization = Q8, m }: Addition): Shape {
  if (reduceTo === undefined)
    return { dimensions: vector.length, quantization, m, projection: undefined };
  if (reduceTo * vector.length > MAX_MATRIX_CELLS) throw MATRIX_TOO_BIG;
  return {
    dimensions: reduceTo,
    quantization,
    m,
    projection: Projection.hadamard(vector.length, reduceTo),
  };
}

/** @returns the vector to store @throws ReplyError if the request does not fit the set */
function vectorFor(
  { vector, reduceTo, quantization = Q8, m }: Addition,
  shape: Shape,
): Float32Array {
  if (quantization !== shape.quantization) throw OTHER_QUANTIZATION;
  if (m !== shape.m) throw OTHER_M;
  if (shape.projection !== undefined) {
    if (reduceTo !== shape.dimensions) throw wrongDimension(vector, shape);
    return project(vector, shape.projection);
  }
  if (vector.length !== shape.dimensions) throw wrongDimension(vector, shape);
  if (reduceTo !== undefined) throw NO_PROJECTION;
  return vector;
}
