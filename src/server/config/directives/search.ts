/** Search (FT.*). FT.CONFIG knows these by other names. */
import { integer, oneOf } from '../types/scalar.js';

const MAX = 2 ** 31;

export const searchDirectives = {
  'search-timeout': integer({ min: 0, max: MAX }, 500, {
    unit: 'milliseconds',
    about: 'Milliseconds that a query may look for documents. 0 is no limit.',
  }),
  'search-on-timeout': oneOf(['return', 'fail'], 'return', {
    about: 'Whether a query then returns what it has found, or fails.',
  }),
  'search-default-dialect': integer({ min: 1, max: 4 }, 1, {
    about: 'The dialect of a query that names none.',
  }),
  'search-min-prefix': integer({ min: 1, max: MAX }, 2, {
    about: 'The fewest bytes in a prefix, such as ab*.',
  }),
  'search-max-prefix-expansions': integer({ min: 1, max: MAX }, 200, {
    about: 'The most words that a prefix or pattern stands for.',
  }),
  'search-max-search-results': integer({ min: 0, max: MAX }, 1000000, {
    about: 'The highest LIMIT of FT.SEARCH.',
  }),
  'search-max-aggregate-results': integer({ min: 0, max: MAX }, MAX, {
    about: 'The highest LIMIT of FT.AGGREGATE.',
  }),
};
