/** The syntax tree of a query. Field names are already resolved, and parameters substituted. */

import type { Floats } from '../../../datastructs/vectors/rows.js';
import type { Field, GeoField, NumericField, ShapeField, TagField } from '../indexing/fields.js';
import type { VectorField } from '../indexing/vector-field.js';
import type { Point, Shape } from '../shapes.js';
import type { Statistics } from './statistics.js';

export interface Bound {
  readonly value: number;
  readonly isOpen: boolean;
}

export type Pattern =
  | { kind: 'word'; text: string; isExact?: boolean }
  | { kind: 'glob'; text: string; isAffix?: boolean }
  | { kind: 'fuzzy'; text: string; edits: number };

export interface VectorClause {
  readonly field: VectorField;
  readonly vector: Floats;
  /** The name of the property that receives the distance. */
  name?: string;
  ef?: number;
  epsilon?: number;
  policy?: string;
}

export type Node = { weight?: number; slop?: number; inOrder?: boolean; phonetic?: boolean } & (
  | Pattern
  | { kind: 'all' | 'none' }
  | { kind: 'and' | 'or' | 'phrase'; children: Node[] }
  | { kind: 'not' | 'optional'; child: Node }
  | { kind: 'in'; fields: Field[]; child: Node }
  | { kind: 'keys'; keys: string[] }
  | { kind: 'tags'; field: TagField; children: Pattern[] }
  | { kind: 'range'; field: NumericField; min: Bound; max: Bound }
  | { kind: 'circle'; field: GeoField; centre: Point; metres: number }
  | { kind: 'shape'; field: ShapeField; relation: string; shape: Shape }
  | { kind: 'missing'; field: Field }
  | { kind: 'near'; clause: VectorClause; radius: number }
);

export interface Query {
  root: Node;
  knn?: { clause: VectorClause; k: number };
}

/** What a shard needs for its part of a cluster-wide query (../cluster/rounds.ts). */
export interface ShardOptions {
  /** Whether a key counts on another shard. */
  isForeign: ((key: string) => boolean) | undefined;
  /** Those of the whole cluster. */
  statistics: Statistics | undefined;
  /** The keys that an earlier round has chosen. With KNN, the values are their distances. */
  only: ReadonlyMap<string, number> | undefined;
  /** The best score in the whole cluster, for BM25STD.NORM. */
  topScore: number | undefined;
}

export class QueryOptions {
  readonly params = new Map<string, string>();
  isVerbatim = false;
  keepsStopWords = false;
  language: string | undefined = undefined;
  slop = -1;
  inOrder = false;
  scorer = 'BM25STD';
  tanhFactor = 4;
  /** False in FT.HYBRID. */
  scoresTags = true;
  expander = 'DEFAULT';
  payload: string | undefined = undefined;
  shard: ShardOptions | undefined = undefined;

  constructor(
    public dialect: number,
    readonly minPrefix: number,
    readonly maxExpansions: number,
  ) {}
}

export function childrenOf(node: Node): Node[] {
  if ('child' in node) return [node.child];
  return 'children' in node ? node.children : [];
}
