/** The endpoints for the values of module types, by their path below `/api/`. */
import type { Endpoints } from '../endpoint.js';
import { array } from './array.js';
import { bloom, countMin, cuckoo, lookup, tDigest, topK } from './sketches.js';
import { timeSeries, timeSeriesRange } from './time-series.js';
import { vector, vectorElements, vectorNeighbors, vectorSet } from './vector-set.js';

export const TYPE_ENDPOINTS = {
  array,
  bloom,
  cuckoo,
  'count-min': countMin,
  'top-k': topK,
  't-digest': tDigest,
  lookup,
  'time-series': timeSeries,
  'time-series-range': timeSeriesRange,
  'vector-set': vectorSet,
  'vector-elements': vectorElements,
  'vector-neighbors': vectorNeighbors,
  vector,
} satisfies Partial<Endpoints>;
