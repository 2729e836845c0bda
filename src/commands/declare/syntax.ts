/**
 * Builds a command's argument specs for COMMAND DOCS from a syntax line:
 *
 *     key path value [NX|XX] [LIMIT offset:int count:int] (field score:double)... source:key...
 *
 * Uppercase words are tokens. `[ ]` is optional, `( )` groups, `|` separates alternatives and `...`
 * repeats. An argument is a string unless it has a `:type` suffix or is named `key`.
 */
import type { ArgSpec } from '../../server/api/command.js';

const TYPES: Readonly<Record<string, ArgSpec['type']>> = {
  int: 'integer',
  double: 'double',
  key: 'key',
};
const ENDS = [undefined, '|', ']', ')'];

/** @param keySpecs the command's number of key specs; keys are assigned to them in order */
export function parseSyntax(syntax: string, keySpecs = 1): ArgSpec[] {
  const words: string[] = syntax.match(/\.\.\.|[[\]()|]|(?:(?!\.\.\.)[^\s[\]()|])+/g) ?? [];
  let keys = 0;

  function row(): ArgSpec[] {
    const args: ArgSpec[] = [];
    while (!ENDS.includes(words[0])) {
      const word = words.shift()!;
      const arg = word === '[' || word === '(' ? group() : single(word);
      if (word === '[') arg.optional = true;
      if (words[0] === '...') {
        words.shift();
        arg.multiple = true;
        if (arg.token !== undefined) arg.multipleToken = true;
      }
      args.push(arg);
    }
    return args;
  }

  function group(): ArgSpec {
    const args = [joined(row())];
    while (words.shift() === '|') args.push(joined(row()));
    if (args.length === 1) return args[0]!;
    return { name: args.map(({ name }) => name).join('-or-'), type: 'oneof', args };
  }

  function single(word: string): ArgSpec {
    if (!/[a-z]/.test(word)) return { name: word.toLowerCase(), type: 'pure-token', token: word };
    const [name = '', typeName = name] = word.split(':');
    const type = TYPES[typeName] ?? 'string';
    return type === 'key'
      ? { name, type, keySpec: Math.min(keys++, keySpecs - 1) }
      : { name, type };
  }

  return row();
}

/** Combines a sequence of arguments into one. A leading token becomes the token of the result. */
function joined(args: ArgSpec[]): ArgSpec {
  const [first, ...rest] = args as [ArgSpec, ...ArgSpec[]];
  if (rest.length === 0) return first;
  const { name, token } = first;
  if (first.type !== 'pure-token' || first.optional) return { name, type: 'block', args };
  const isPlain = rest.length === 1 && rest[0]!.token === undefined && !rest[0]!.optional;
  return isPlain ? { ...rest[0]!, token } : { name, type: 'block', token, args: rest };
}
