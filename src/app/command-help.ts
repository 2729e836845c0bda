/**
 * Completion, argument hints and `help` for `respd cli` and the web UI's console. All of it
 * derives from the command declarations.
 */

import { argumentsOf } from '../commands/declare/syntax.js';
import type { ArgSpec, CommandSpec } from '../server/api/command.js';
import { lineWords } from '../server/config/config-lines.js';
import { commandsOf } from './mode.js';

const COMMANDS = [
  ...new Map(
    [true, false]
      .flatMap((isSentinel) => commandsOf({ isSentinel }))
      .map((spec) => [spec.name, spec]),
  ).values(),
];

const GROUPS = [...new Set(COMMANDS.map(({ group }) => `@${group}`))].sort();

interface Found {
  readonly spec: CommandSpec;
  /** In upper case, including its container command. */
  readonly name: string;
  /** The arguments after the name. */
  readonly given: readonly string[];
}

function find(words: readonly string[]): Found | undefined {
  const named = (word = '', specs: readonly CommandSpec[] = []) =>
    specs.find(({ name }) => name === word.toLowerCase());
  const top = named(words[0], COMMANDS);
  if (top === undefined) return undefined;
  const sub = named(words[1], top.subcommands);
  const count = sub === undefined ? 1 : 2;
  return {
    spec: sub ?? top,
    name: words.slice(0, count).join(' ').toUpperCase(),
    given: words.slice(count),
  };
}

/** A readline completer. @returns the completions of the last word, and that word */
export function complete(line: string): [string[], string] {
  const words = line
    .trimStart()
    .replace(/^(help|\d+) +/i, '')
    .split(/ +/);
  const begun = words.pop()!;
  const found = find(lineWords(words.join(' ')) ?? []);
  const commands = words.length === 0 ? COMMANDS : found?.spec.subcommands;
  const all = commands?.map(({ name }) => name) ?? (found ? possibleTokens(found) : []);
  const fitting = [...new Set(/^\s*help +@/i.test(line) ? GROUPS : all)]
    .map((word) => (/[a-z]/.test(begun) ? word.toLowerCase() : word.toUpperCase()))
    .filter((word) => word.toLowerCase().startsWith(begun.toLowerCase()));
  return [fitting.sort().map((word) => `${begun}${word.slice(begun.length)} `), begun];
}

/** None where a key or value must come, because that could be any word. */
function possibleTokens(found: Found): string[] {
  const { current, left, missing } = positionOf(found);
  const tokens = [...(current ? [current] : []), ...left].flatMap(tokensOf);
  if (missing.length > 0) return tokens.includes(missing[0]!) ? tokens : [];
  const next = current?.multiple ? undefined : left[0];
  return next && !next.optional && tokensOf(next).length === 0 ? [] : tokens;
}

/** The arguments that may still follow; empty if there are none or they are unknown. */
export function hint(line: string): string {
  const found = find(lineWords(line.replace(/^\s*\d+ /, '')) ?? []);
  if (found === undefined) return '';
  const { current, left, missing } = positionOf(found);
  const more = current?.multiple ? [`[${usageAgain(current)} ...]`] : [];
  return [...missing, ...more, ...left.map(usage)].join(' ');
}

interface Position {
  /** The argument that the last words belong to, and the words that it still lacks. */
  current: ArgSpec | undefined;
  missing: readonly string[];
  /** The arguments that may follow it. */
  left: readonly ArgSpec[];
}

function positionOf({ given, spec }: Found): Position {
  let position: Position = { current: undefined, missing: [], left: argumentsOf(spec) };
  for (let at = 0; at < given.length && !position.current?.multiple;) {
    const { left } = position;
    const word = given[at]!.toUpperCase();
    const needed = left.findIndex((arg) => !arg.optional || tokensOf(arg).length === 0);
    const option = left
      .slice(0, needed < 0 ? undefined : needed)
      .find((arg) => tokensOf(arg).includes(word));
    const current = option ?? left[needed];
    if (current === undefined) break;
    const words = wordsOf(current, word);
    at += words.length;
    position = {
      current,
      missing: words.slice(words.length - Math.max(0, at - given.length)),
      left: option ? left.filter((other) => other !== option) : left.slice(needed + 1),
    };
  }
  return position;
}

export function helpText(words: readonly string[]): string {
  if (words.length === 0) {
    return `Type a command. Tab completes it, "help SET" explains it, Ctrl-C interrupts a blocking command, and "quit" exits.
"help @list" describes a group, "3 INCR n" repeats a command, and Ctrl-R searches the history.
"connect HOST PORT" changes the server, and "clear" clears the screen.`;
  }
  if (words[0]!.startsWith('@')) return groupHelp(words[0]!);
  const found = find(words);
  if (found === undefined) return `There is no command ${words[0]}.`;
  const describe = (name: string, spec: CommandSpec) =>
    `${[name, ...argumentsOf(spec).map(usage)].join(' ')}\n    ${spec.summary}`;
  const { name, spec } = found;
  return (
    spec.subcommands?.map((sub) => describe(`${name} ${sub.name.toUpperCase()}`, sub)).join('\n') ??
    describe(name, spec)
  );
}

function groupHelp(word: string): string {
  const plain = (text: string) => text.toLowerCase().replace('_', '-');
  const names = COMMANDS.filter(({ group }) => plain(`@${group}`) === plain(word)).map(
    ({ name }) => name,
  );
  if (names.length === 0) return `There is no group ${word}. The groups are: ${GROUPS.join(' ')}`;
  return names
    .sort()
    .map((name) => helpText([name]))
    .join('\n');
}

function usage(arg: ArgSpec): string {
  const text = usageOnce(arg) + (arg.multiple ? ` [${usageAgain(arg)} ...]` : '');
  return arg.optional ? `[${text}]` : text;
}

/** A repetition of an argument. */
function usageAgain(arg: ArgSpec): string {
  return usageOnce({ ...arg, token: arg.multipleToken ? arg.token : undefined });
}

function usageOnce({ args, display, name, token, type }: ArgSpec): string {
  const value =
    args?.map(usage).join(type === 'oneof' ? '|' : ' ') ??
    (type === 'pure-token' ? '' : (display ?? name));
  return `${token ?? ''} ${value}`.trim();
}

/** The tokens and values that an argument requires when it begins with `first`. */
function wordsOf({ args, display, name, token, type }: ArgSpec, first: string): string[] {
  const chosen = args?.find((arg) => tokensOf(arg).includes(first)) ?? args?.[0];
  const parts = type === 'oneof' ? [chosen!] : args?.filter((arg, i) => i === 0 || !arg.optional);
  const values =
    parts?.flatMap((arg) => wordsOf(arg, first)) ??
    (type === 'pure-token' ? [] : [display ?? name]);
  return token === undefined ? values : [token, ...values];
}

function tokensOf({ args = [], token }: ArgSpec): string[] {
  return [...(token === undefined ? [] : [token.toUpperCase()]), ...args.flatMap(tokensOf)];
}
