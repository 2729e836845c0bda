/** The endpoints for the values of module types, by their path below `/api/`. */
import type { Endpoint } from '../endpoint.js';
import { array } from './array.js';
import { bloom, countMin, cuckoo, lookup, tDigest, topK } from './sketches.js';

export const TYPE_ENDPOINTS: Readonly<Record<string, Endpoint>> = {
  array,
  bloom,
  cuckoo,
  'count-min': countMin,
  'top-k': topK,
  't-digest': tDigest,
  lookup,
};
