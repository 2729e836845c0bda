/**
 * The requests and replies for arrays, sketches, time series and vector sets. An integer that can
 * exceed 2^53 is a string of digits.
 */
import type { KeyRequest, Named, Paged, Preview, Shown } from './common.js';

export interface ArrayPage extends Paged {
  length: string;
  count: string;
  elements: { index: string; value: Preview }[];
}

/** What Bloom and cuckoo filters have in common. */
export interface FilterInfo {
  items: number;
  capacity: number;
  filters: number;
  expansion: number;
}

export interface BloomInfo extends FilterInfo {
  configuredError: number | null;
  estimatedError: number | null;
}

export interface CuckooInfo extends FilterInfo {
  bucketSize: number;
  deleted: number;
  estimatedError: number;
}

export interface TopList {
  items: { item: Shown; count: number }[];
  total: number;
}

export type TopKInfo = { k: number; width: number; depth: number; decay: number } & (
  | TopList
  | { items: null }
);

export interface TDigestInfo {
  observations: string;
  compression: number;
  min: string;
  max: string;
  quantiles: { quantile: string; value: string }[];
}

export type SeriesSample = [time: string, value: string];

export interface SeriesInfo {
  samples: string;
  last: string;
  retention: string;
  duplicatePolicy: string;
  labels: Shown[][];
  source: Named | null;
  rules: { destination: Named; bucket: string; aggregator: string; alignment: string }[];
  latest: SeriesSample[];
}

export interface SeriesRangeRequest extends KeyRequest {
  from?: string;
  to?: string;
  aggregator?: string;
  bucket?: string;
  perSecond?: string;
}

export interface SeriesRange {
  points: SeriesSample[];
  aggregation: { aggregator: string; bucket: string } | null;
  isDownsampled: boolean;
  /** The extremes of each bucket, if the aggregator's value lies between them. */
  band: { min: SeriesSample[]; max: SeriesSample[] } | undefined;
}

export interface VectorSetInfo {
  size: number;
  dimensions: number;
  inputDimensions: number;
  quantization: string;
  m: number;
  withAttributes: number;
}

export interface VectorElement {
  /** In base64url. */
  element: string;
  name: Shown;
  attributes: Preview | null;
}

export interface VectorPage extends Paged {
  /** Only short vectors are included. */
  elements: (VectorElement & { vector: number[] | null | undefined })[];
}

export interface NeighborsRequest extends KeyRequest {
  element?: string;
  vector?: string;
  count?: string;
  filter?: string;
}

export type Neighbor = VectorElement & { score: number };
