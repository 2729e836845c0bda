/**
 * A command's arguments for COMMAND DOCS, from the line that a manual would print:
 *
 *     key path value [NX|XX] [LIMIT offset:int count:int] (field score:double)... source:key...
 *
 * Capitals are tokens. `[ ]` may be left out, `( )` holds together, `|` divides choices, `...` repeats. A value is a
 * string unless its type follows, or it is called `key`.
 */
import type { ArgSpec } from '../../server/api/command.js';

const TYPES: Readonly<Record<string, ArgSpec['type']>> = {
  int: 'integer',
  double: 'double',
  key: 'key',
};
const ENDS = [undefined, '|', ']', ')'];

/** @param keySpecs how many the command has: its keys belong to them in their order */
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

/** Arguments that stand together, as one. A token in front becomes its token. */
function joined(args: ArgSpec[]): ArgSpec {
  const [first, ...rest] = args as [ArgSpec, ...ArgSpec[]];
  if (rest.length === 0) return first;
  const { name, token } = first;
  if (first.type !== 'pure-token' || first.optional) return { name, type: 'block', args };
  const isPlain = rest.length === 1 && rest[0]!.token === undefined && !rest[0]!.optional;
  return isPlain ? { ...rest[0]!, token } : { name, type: 'block', token, args: rest };
}
