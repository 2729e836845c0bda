/**
 * Builds the query nodes that can come both from the query string and from command arguments:
 * numeric bounds, geo circles and vector clauses.
 */
import { ReplyError } from '../../../resp/reply-error.js';
import type { GeoField } from '../indexing/fields.js';
import { blobBytes, isFiniteVector, type VectorField } from '../indexing/vector-field.js';
import type { Point } from '../shapes.js';
import { numberOf } from '../value.js';
import type { Bound, Node, VectorClause } from './tree.js';

const METRES = new Map(Object.entries({ m: 1, km: 1000, mi: 1609.34, ft: 0.3048 }));
const VECTOR_ERROR = 'Error parsing vector similarity';

export function boundOf(text: string): Bound {
  const isOpen = text[0] === '(';
  const value = numberOf(isOpen ? text.slice(1) : text);
  if (Number.isNaN(value)) throw new ReplyError(`Syntax error: bad range value \`${text}\``);
  return { value, isOpen };
}

export function circleOf(field: GeoField, [lon, lat, radius, unit]: string[]): Node {
  const centre: Point = [numberOf(lon), numberOf(lat)];
  const scale = METRES.get(unit.toLowerCase());
  if (scale === undefined) throw new ReplyError('Invalid GeoFilter unit');
  // The center may be nearer to a pole than a stored point can be.
  if (!(Math.abs(centre[0]) <= 180 && Math.abs(centre[1]) <= 90))
    throw new ReplyError('Invalid GeoFilter lat/lon');
  if (!(numberOf(radius) > 0)) throw new ReplyError('Invalid GeoFilter radius');
  return { kind: 'circle', field, centre, metres: numberOf(radius) * scale };
}

export function vectorClause(field: VectorField, blob: string): VectorClause {
  const vector = field.fromBlob(blob);
  if (vector === undefined) {
    throw new ReplyError(
      `${VECTOR_ERROR} query: query vector blob size (${blob.length}) does not match index's expected size (${blobBytes(field.spec.vector!)}).`,
    );
  }
  if (!isFiniteVector(vector))
    throw new ReplyError(`${VECTOR_ERROR} query: the vector has a value that is not finite`);
  return { field, vector };
}

export function setVectorOption(clause: VectorClause, option: string, value: string): void {
  let isValid = numberOf(value) > 0;
  switch (option.toUpperCase()) {
    case 'AS':
    case 'YIELD_DISTANCE_AS':
      if (clause.name !== undefined)
        throw new ReplyError(
          `Distance field was specified twice for vector query: ${clause.name} and ${value}`,
        );
      clause.name = value;
      return;
    case 'EF_RUNTIME':
    case 'SEARCH_WINDOW_SIZE':
      clause.ef = numberOf(value);
      isValid &&= Number.isInteger(clause.ef);
      break;
    case 'HYBRID_POLICY':
      clause.policy = value.toUpperCase();
      isValid = ['BATCHES', 'ADHOC_BF'].includes(clause.policy);
      break;
    case 'EPSILON':
      clause.epsilon = numberOf(value);
      break;
    // These have no effect: filters are applied during one graph search, and there is one shard.
    case 'BATCH_SIZE':
    case 'SHARD_K_RATIO':
      break;
    default:
      throw new ReplyError(`${VECTOR_ERROR} parameters: Invalid option`);
  }
  if (!isValid) throw new ReplyError(`${VECTOR_ERROR} parameters: Invalid value was given`);
}
