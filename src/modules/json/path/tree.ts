/** A path, as the parser makes it. */

import type { Work } from '../../../datastructs/work.js';
import type { Json } from '../value/json.js';
import type { Budget } from '../value/limits.js';

/** The name of a member, or the index of an element. */
export type Key = Json | number;

export type Selector =
  | { readonly kind: 'keys'; readonly keys: readonly Key[] }
  | { readonly kind: 'slice'; readonly start: number; readonly end: number; readonly step: number }
  /** Without a filter: all of them. */
  | { readonly kind: 'children'; readonly filter: Expression | undefined }
  /** `..`: the next selector applies at every depth. */
  | { readonly kind: 'descend' };

export interface Query {
  readonly kind: 'query';
  readonly from: '$' | '@';
  readonly selectors: readonly Selector[];
  /** The way to the one value that it can match, if it is that simple. */
  readonly keys: readonly Key[] | undefined;
}

/** What an expression gives: nothing, a value or several. A list that was computed stays a list with one value too. */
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
  /** Of the dialect without `$`. */
  readonly isLegacy: boolean;
  /** Whether it gives values that are not in the document. */
  readonly isComputed: boolean;
  /** Whether it can match one value at most. Then it has `keys`. */
  readonly isSingle: boolean;
  readonly keys: readonly Key[] | undefined;
}
