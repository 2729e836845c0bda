/** The defaults for new Bloom and cuckoo filters. The error texts match RedisBloom's. */
import { type Directive, type Kind, Refusal } from '../directive.js';
import type { NumberNatural } from '../types/scalar.js';

type NumberKind = Kind<number, number, NumberNatural>;
type Entry<Name extends string> = Record<Name, Directive<number, number, NumberNatural>>;
type Lookup = (name: string) => unknown;

/** @param take returns the value to store, or the allowed range as a string if the value is outside it */
function numeric<Name extends string>(
  name: Name,
  fallback: number,
  about: string,
  syntax: RegExp,
  take: (value: number, lookup: Lookup) => number | string,
): Entry<Name> {
  const kind: NumberKind = {
    title: 'number',
    takesMany: false,
    parse([text = ''], { lookup }) {
      if (!syntax.test(text)) return new Refusal(`Invalid value for \`${name}\``);
      const taken = take(Number(text), lookup);
      return typeof taken === 'number'
        ? taken
        : new Refusal(`Value for \`${name}\` must be in the range ${taken}`);
    },
    format: String,
    rewrite: (stored) => [{ text: String(stored), isNeeded: stored !== fallback }],
    equal: Object.is,
    toValue: Number,
    argumentsOf: (natural) => [String(natural)],
  };
  return { [name]: { kind, default: fallback, about } } as Entry<Name>;
}

function whole<Name extends string>(
  name: Name,
  fallback: number,
  about: string,
  range: (lookup: Lookup) => [min: number, max: number],
): Entry<Name> {
  return numeric(name, fallback, about, /^(0|-?[1-9]\d*)$/, (value, lookup) => {
    const [min, max] = range(lookup);
    return value < min || value > max ? `[${min}, ${max}]` : value;
  });
}

export const sketchDirectives = {
  ...numeric(
    'bf-error-rate',
    0.01,
    'The false positive rate of a Bloom filter that is created implicitly. Values above 0.25 ' +
      'are reduced to 0.25.',
    /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i,
    (rate) => (rate > 0 && rate < 1 ? Math.min(rate, 0.25) : '(0.000000, 1.000000)'),
  ),
  ...whole(
    'bf-initial-size',
    100,
    'The capacity of a Bloom filter that is created implicitly.',
    () => [1, 2 ** 30],
  ),
  ...whole(
    'bf-expansion-factor',
    2,
    'When a Bloom filter is full, it adds a sub-filter this many times as large as the last ' +
      'one. 0 disables growth.',
    () => [0, 32768],
  ),
  ...whole(
    'cf-bucket-size',
    2,
    'The default number of items per bucket of a cuckoo filter.',
    (lookup) => [1, Math.min(255, Number(lookup('cf-initial-size')) >> 1)],
  ),
  ...whole(
    'cf-initial-size',
    1024,
    'The capacity of a cuckoo filter that is created implicitly.',
    (lookup) => [2 * Number(lookup('cf-bucket-size')), 2 ** 30],
  ),
  ...whole(
    'cf-max-iterations',
    20,
    'The number of items that a cuckoo filter relocates for an insert before it counts as ' +
      'full.',
    () => [1, 65535],
  ),
  ...whole(
    'cf-expansion-factor',
    1,
    'When a cuckoo filter is full, it adds a sub-filter this many times as large as the last ' +
      'one. 0 disables growth.',
    () => [0, 32768],
  ),
  ...whole(
    'cf-max-expansions',
    32,
    'A cuckoo filter with this many sub-filters accepts no more items.',
    () => [1, 65536],
  ),
};
