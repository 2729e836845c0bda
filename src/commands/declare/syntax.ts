/**
 * The notation in which every command declares its arguments, and its parser. The result describes
 * the command, in COMMAND DOCS, HELP and `respd cli`, and tells `emulate` which options to hide.
 *
 *     key [condition: NX|XX] [LIMIT offset:int count:int]@6.2.0 (data: score:double member)...
 *
 *     NX            a token: a word without lower-case letters. `""` is the empty token.
 *     member        a string, except that `key` is a key
 *     count:int     a value of another type: see TYPES
 *     [a b] (a b)   an optional group, and a required one
 *     a|b c         within a group: either `a` or `b c`
 *     a...          one or more. `(GET a)...` repeats the token, and `(GET a...)` does not.
 *     (name: a b)   the name that COMMAND DOCS gives the group. By default its content names it.
 *     a@6.2.0       added in this version. `a@deprecated-6.2.0` is deprecated since then.
 *     a@valkey-9.0.0   only in Valkey; after a version of Redis, in Valkey too
 *
 * Rarely needed:
 *
 *     a#1           belongs to this key spec. By default, keys take the key specs in order.
 *     a {Text.}     the argument's summary
 *     ((NO) ONE)    a leading token that is a member of its group, and not the group's token
 */
import type { ArgSpec, CommandDeclaration } from '../../server/api/command.js';

const TYPES: Readonly<Record<string, ArgSpec['type']>> = {
  string: 'string',
  int: 'integer',
  double: 'double',
  key: 'key',
  glob: 'pattern',
  time: 'unix-time',
};
const WORDS = /\{.*?\}|\.\.\.|[[\]()|]|[@#]?(?:(?!\.\.\.)[^\s[\]()|@#])+/g;
const ENDS = [undefined, '|', ']', ')'];
const DEPRECATED = '@deprecated-';
const VALKEY = '@valkey-';

/** Parses a command's `args`. @throws Error if its brackets do not match */
export function argumentsOf({ args, keys }: Pick<CommandDeclaration, 'args' | 'keys'>): ArgSpec[] {
  return new SyntaxParser(args ?? '', keys?.length ?? 1).parse();
}

class SyntaxParser {
  private readonly words: string[];
  private keys = 0;

  constructor(
    private readonly syntax: string,
    private readonly keySpecs: number,
  ) {
    this.words = syntax.match(WORDS) ?? [];
  }

  parse(): ArgSpec[] {
    const args = this.sequence();
    this.expect(undefined);
    return args;
  }

  private sequence(): ArgSpec[] {
    const args: ArgSpec[] = [];
    while (!ENDS.includes(this.words[0])) args.push(this.argument(this.words.shift()!));
    return args;
  }

  private argument(word: string): ArgSpec {
    const arg = word === '[' ? this.group(']') : word === '(' ? this.group(')') : this.single(word);
    if (word === '[') arg.optional = true;
    const keySpec = this.take(/^#/);
    if (keySpec) arg.keySpec = Number(keySpec.slice(1));
    if (this.take(/^\.\.\./)) {
      arg.multiple = true;
      if (arg.token !== undefined) arg.multipleToken = true;
    }
    const version = this.take(/^@(?!valkey)/);
    if (version?.startsWith(DEPRECATED)) arg.deprecatedSince = version.slice(DEPRECATED.length);
    else if (version) arg.since = version.slice(1);
    const valkey = this.take(/^@/)?.slice(VALKEY.length);
    if (valkey && version) arg.valkeySince = valkey;
    else if (valkey) Object.assign(arg, { since: valkey, onlyIn: 'valkey' });
    const summary = this.take(/^\{/);
    if (summary) arg.summary = summary.slice(1, -1);
    return arg;
  }

  private group(end: string): ArgSpec {
    const name = this.take(/:$/)?.slice(0, -1);
    const args = [this.alternative()];
    while (this.take(/^\|/)) args.push(this.alternative());
    this.expect(end);
    if (args.length === 1) return name === undefined ? args[0]! : renamed(args[0]!, name);
    return { name: name ?? args.map((arg) => arg.name).join('-or-'), type: 'oneof', args };
  }

  /** Combines a sequence of arguments into one. A leading token becomes the token of the result. */
  private alternative(): ArgSpec {
    const isBare = this.words[0] !== '(' && this.words[0] !== '[';
    const args = this.sequence();
    const [first, ...rest] = args as [ArgSpec, ...ArgSpec[]];
    if (rest.length === 0) return first;
    const { name, token } = first;
    if (!isBare || token === undefined) return { name, type: 'block', args };
    const isPlain = rest.length === 1 && rest[0]!.token === undefined && !rest[0]!.optional;
    return isPlain ? { ...rest[0]!, token } : { name, type: 'block', token, args: rest };
  }

  private single(word: string): ArgSpec {
    if (!/[a-z]/.test(word))
      return { name: word.toLowerCase(), type: 'pure-token', token: word === '""' ? '' : word };
    const [name = '', typeName = name === 'key' ? 'key' : 'string'] = word.split(':');
    const type = TYPES[typeName];
    // As in `ip:port`.
    if (type === undefined) return { name: word, type: 'string' };
    if (type !== 'key') return { name, type };
    return { name, type, keySpec: Math.min(this.keys++, this.keySpecs - 1) };
  }

  private take(pattern: RegExp): string | undefined {
    return pattern.test(this.words[0] ?? '') ? this.words.shift() : undefined;
  }

  private expect(end: string | undefined): void {
    if (this.words.shift() !== end)
      throw new Error(`Unmatched bracket in the syntax: ${this.syntax}`);
  }
}

/** A value is still displayed as it was written. */
function renamed(arg: ArgSpec, name: string): ArgSpec {
  const isValue = arg.args === undefined && arg.type !== 'pure-token';
  return isValue ? { ...arg, name, display: arg.name } : { ...arg, name };
}
