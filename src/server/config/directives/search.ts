/** Search directives (FT.*). FT.CONFIG exposes them under different names. */
import { integer, oneOf } from '../types/scalar.js';

const MAX = 2 ** 31;

export const searchDirectives = {
  'search-timeout': integer({ min: 0, max: MAX }, 500, {
    unit: 'milliseconds',
    about: 'The time limit of a query, in milliseconds. 0 means no limit.',
  }),
  'search-on-timeout': oneOf(['return', 'fail'], 'return', {
    about:
      'The result of a query that times out: return gives partial results, which only RESP3 ' +
      'marks with a warning, and fail gives an error.',
  }),
  'search-default-dialect': integer({ min: 1, max: 4 }, 1, {
    about: 'The dialect of queries that have no DIALECT option.',
  }),
  'search-min-prefix': integer({ min: 1, max: MAX }, 2, {
    about: 'The minimum length in bytes of a prefix query such as ab*.',
  }),
  'search-max-prefix-expansions': integer({ min: 1, max: MAX }, 200, {
    about: 'The maximum number of terms that a prefix or wildcard pattern expands to.',
  }),
  'search-max-search-results': integer({ min: 0, max: MAX }, 1000000, {
    about: 'The maximum LIMIT of FT.SEARCH.',
  }),
  'search-max-aggregate-results': integer({ min: 0, max: MAX }, MAX, {
    about: 'The maximum LIMIT of FT.AGGREGATE.',
  }),
};

/** The directives by the names that FT.CONFIG and `loadmodule` use. */
export const SEARCH_OPTIONS = new Map(
  Object.entries({
    TIMEOUT: 'search-timeout',
    ON_TIMEOUT: 'search-on-timeout',
    DEFAULT_DIALECT: 'search-default-dialect',
    MINPREFIX: 'search-min-prefix',
    MAXEXPANSIONS: 'search-max-prefix-expansions',
    MAXPREFIXEXPANSIONS: 'search-max-prefix-expansions',
    MAXSEARCHRESULTS: 'search-max-search-results',
    MAXAGGREGATERESULTS: 'search-max-aggregate-results',
  } as const),
);

/** Converts such an option's value to the directive's. The result limits take -1 for no limit. */
export function searchOptionValue(directive: string, value: string): string {
  return directive.endsWith('-results') && value === '-1' ? String(MAX) : value;
}
