/** The kind of directives whose value is a set of keywords. */
import type { Directive, DirectiveFacts } from '../directive.js';
import { wordsOf } from './list.js';
import { notOneOf } from './scalar.js';

/** Declares such a directive. The value lists the chosen keywords in the order of `known`, separated by spaces. */
export function someOf(
  known: readonly string[],
  fallback: string,
  facts: DirectiveFacts,
): Directive<string> {
  const kind: Directive<string>['kind'] = {
    title: `one or more of ${known.join(', ')}`,
    domain: { type: 'enum', values: known },
    takesMany: true,
    parse(args) {
      const given = args.map((word) => word.toLowerCase());
      if (given.length === 0 || !given.every((word) => known.includes(word)))
        return notOneOf(known);
      return known.filter((word) => given.includes(word)).join(' ');
    },
    format: String,
    rewrite: (text) => [{ text, isNeeded: text !== fallback }],
    equal: Object.is,
    toValue: String,
    argumentsOf: wordsOf,
  };
  return { kind, default: fallback, ...facts };
}
