/** Turns an options object, as `createServer` takes it, into the lines that `loadConfig` reads. */
import { ConfigError } from './config-error.js';
import { lineWords } from './config-lines.js';
import { findDirective } from './directives/index.js';

export type DirectiveLine = readonly [name: string, ...args: string[]];

/** The options that stand for any number of lines. A line is a string, or an array of its words. */
export const REPEATED: ReadonlyMap<string, string> = new Map([
  ['user', "a name and rules: 'ann on >secret ~* +@all'"],
  ['role', "a name and rules: 'reader ~* +@read'"],
  ['rename-command', `a command and its new name: 'KEYS ""'`],
]);

/** Skips undefined values. @throws ConfigError for a value of the wrong type */
export function optionLines(options: object): DirectiveLine[] {
  return Object.entries(options).flatMap(([name, value]): DirectiveLine[] => {
    if (value === undefined) return [];
    if (REPEATED.has(name)) return repeatedLines(name, value);
    const kind = findDirective(name)?.directive.kind;
    if (kind === undefined) return [[name, String(value)]];
    return [lineOf(name, kind.title, () => kind.argumentsOf(value))];
  });
}

function repeatedLines(name: string, value: unknown): DirectiveLine[] {
  const isAcl = name === 'user' || name === 'role';
  // Quotes are ordinary characters in an ACL rule.
  const split = (text: string) => (isAcl ? text.match(/\S+/g) : lineWords(text));
  const lines = [value]
    .flat()
    .map((one) =>
      lineOf(name, REPEATED.get(name)!, () => (typeof one === 'string' ? split(one) : one)),
    );
  // Unlike a file, the options may name a user or role twice. The last line wins.
  return isAcl ? [...new Map(lines.map((line) => [line[1], line])).values()] : lines;
}

function lineOf(name: string, expected: string, convert: () => unknown): DirectiveLine {
  try {
    const args = convert();
    if (Array.isArray(args) && args.every((arg) => typeof arg === 'string')) return [name, ...args];
  } catch {
    // The value has another type than the conversion assumes.
  }
  throw new ConfigError('BAD_VALUE', `expected ${expected}`, { directive: name });
}
