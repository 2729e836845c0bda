/** The syntax tree of a path. */

import type { Work } from '../../../datastructs/work.js';
import type { Json } from '../value/json.js';
import type { Budget } from '../value/limits.js';

/** The name of a member, or the index of an element. */
export type Key = Json | number;

export type Selector =
  | { readonly kind: 'keys'; readonly keys: readonly Key[] }
  | { readonly kind: 'slice'; readonly start: number; readonly end: number; readonly step: number }
  /** Without a filter, all children. */
  | { readonly kind: 'children'; readonly filter: Expression | undefined }
  /** `..`: the next selector applies at every depth. */
  | { readonly kind: 'descend' };

export interface Query {
  readonly kind: 'query';
  readonly from: '$' | '@';
  readonly selectors: readonly Selector[];
  /** The names and indexes, if the query is simple enough to match at most one value. */
  readonly keys: readonly Key[] | undefined;
}

/**
 * The result of an expression: zero, one or several values. `isList` marks a computed list, which
 * stays a list even with one element.
 */
export type Values = Json[] & { readonly isList?: true };
export type Operation = (operands: Values[], budget: Budget) => Values | Work<Values>;

export type Expression =
  | Query
  | { readonly kind: 'literal'; readonly values: Values }
  | { readonly kind: 'and' | 'or' | 'not'; readonly operands: readonly Expression[] }
  | {
      readonly kind: 'call';
      readonly operation: Operation;
      readonly operands: readonly Expression[];
    };

export interface JsonPath {
  readonly expression: Expression;
  /** Whether it has the legacy syntax, without `$`. */
  readonly isLegacy: boolean;
  /** Whether it yields computed values, which are not in the document. */
  readonly isComputed: boolean;
  /** Whether it can match at most one value. It then has `keys`. */
  readonly isSingle: boolean;
  readonly keys: readonly Key[] | undefined;
}
