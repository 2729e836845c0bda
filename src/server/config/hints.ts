/**
 * Suggests a correction for a rejected config line. Redis's error texts often do not identify the problem: it
 * answers "Bad directive or wrong number of arguments" to `host 10.0.0.1`, to `maxmemory=1gb` and to a
 * non-breaking space alike.
 *
 *     maxmemory 1.5gb    A size is a whole number … Write: maxmemory 1536mb
 *     --port=6380        … Write: --port 6380
 *
 * A suggested value has been validated, so it would be accepted.
 */
import { lookalikeAdvice, lookalikeIn } from '../../text/lookalikes.js';
import { quoteBytes } from '../../text/quote.js';
import { REDACTED, withoutSecrets } from '../../text/secrets.js';
import { lineWords } from './config-lines.js';
import { bytesFromText } from './config-text.js';
import type { Guess } from './directive.js';
import { findDirective, isSensitive, registeredNames } from './directives/index.js';
import { bareLetters, COMMENT_RULE, nearest } from './guesses.js';

/** Maps the setting names of other programs, without separators, to directives. */
const OTHER_NAMES: Readonly<Record<string, string>> = {
  ...named('bind', 'host hostname listen listen-address address addr ip interface'),
  ...named('requirepass', 'password passwd pass auth require-password'),
  ...named('maxmemory', 'memory memory-limit mem max-mem'),
  ...named('maxmemory-policy', 'eviction eviction-policy policy'),
  ...named('maxclients', 'connections max-connections'),
  ...named('databases', 'database db dbs'),
  ...named('dir', 'directory data-dir workdir'),
  ...named('dbfilename', 'dumpfile rdbfilename'),
  ...named('logfile', 'log'),
  ...named('unixsocket', 'socket'),
  ...named('daemonize', 'daemon background'),
  ...named('appendonly', 'aof'),
  ...named('replicaof', 'master primary'),
  ...named('io-threads', 'threads'),
};
/** Maps the short options of redis-cli to directives. */
const CLIENT_OPTIONS: Readonly<Record<string, string>> = {
  p: 'port',
  h: 'bind',
  a: 'requirepass',
  s: 'unixsocket',
};
export const FILE_ONLY = ['include', 'rename-command', 'user', 'role', 'loadmodule'];
const SHORT_OPTION = /^-[a-z]$/i;
const LONG_OPTION = /^--([^=:\s]+)/;
/** The options that other programs use for their config file. */
const FILE_OPTION = /^-*(?:c|f|conf|config|config-?file)$/i;
const TLS_OPTION = /^-*(?:tls|tsl|ssl)(?:=|$)/i;
const OTHER_DASH = /^[\u2010-\u2015\u2212]/;
const ASSIGNMENT = /^([^=:\s]+)(?:[=:](.*))?$/s;
const PLAIN_WORD = /^[\w.:/*@%+,-]+$/;
const DASHES_RULE = 'An option begins with two dashes.';
const FILE_RULE = 'Give the configuration file as the first argument, without an option name.';
const QUOTE_RULE =
  'Enclose a value that contains a quote in the other kind of quotes: \'a"b\' or "it\'s".';

function named(directive: string, others: string): Record<string, string> {
  return Object.fromEntries(others.split(' ').map((other) => [bareLetters(other), directive]));
}

export interface RefusedLine {
  /** The line, without any trailing comment. */
  readonly text: string;
  /** Whether the line is a command-line option. */
  readonly isOption: boolean;
  /** Whether a directive would accept these arguments. */
  accepts(name: string, args: readonly string[]): boolean;
}

/** @returns sentences that explain the problem and suggest a correction, or undefined if there is no suggestion */
export function hintFor(line: RefusedLine): string | undefined {
  const odd = lookalikeAdvice(line.text);
  if (odd !== undefined) return odd;
  const words = lineWords(line.text);
  if (words === undefined) return QUOTE_RULE;
  if (line.isOption) {
    const next = words.findIndex((word, at) => at > 0 && isOwnOption(word));
    if (next > 0) return hintFor({ ...line, text: valueText(words.slice(0, next)) });
    if (FILE_OPTION.test(words[0] ?? '')) return FILE_RULE;
    if (TLS_OPTION.test(words[0] ?? '')) return 'This option takes no value. Write: --tls';
  }
  const { name, args, rules } = taken(words, line.isOption);
  const directive = findDirective(name)?.directive;
  if (directive === undefined) {
    return name === 'user' && args.some((arg) => arg.startsWith('#')) ? COMMENT_RULE : undefined;
  }
  const next = line.isOption ? args.findIndex((arg) => SHORT_OPTION.test(arg)) : -1;
  if (next >= 0) return hintFor({ ...line, text: valueText(args.slice(next)) });
  const value = line.accepts(name, args)
    ? { value: valueText(args) }
    : directive.kind.meant?.(args);
  if (value === undefined || !line.accepts(name, lineWords(value.value)!)) {
    return rules.join(' ') || undefined;
  }
  const shown = directive.sensitive && args.length > 0 ? '"VALUE"' : value.value;
  return [...rules, ...because(value), `Write: ${line.isOption ? '--' : ''}${name} ${shown}`]
    .join(' ')
    .trim();
}

/** A rejected line without its passwords, also if the name before one is misspelled. */
export function shownLine(text: string): string {
  const [start, name = ''] = /^-*([\w-]+)[^\w"'-](?=\s*\S)/.exec(text) ?? [];
  return isSensitive(knownName(name)) ? start + REDACTED : withoutSecrets(text);
}

/** Like `hintFor`, for a first argument that is not an existing file. It may have been meant as an option. */
export function hintForFile(name: string): string | undefined {
  if (OTHER_DASH.test(name)) return `${DASHES_RULE} This is ${lookalikeIn(name)!.name}.`;
  if (/^\d+$/.test(name)) return `Set the port with an option. Write: --port ${name}`;
  const program = nearest(name, ['cli', 'cluster', 'doctor', 'restore']);
  if (program !== undefined) return `Write: respd ${program}`;
  const [first = ''] = name.split(/[=:]/);
  return findDirective(first) === undefined ? undefined : `${DASHES_RULE} Write: --${first}`;
}

/** Whether an argument that was parsed as the previous option's value is really another option. */
function isOwnOption(word: string): boolean {
  const [, name] = LONG_OPTION.exec(word) ?? [];
  return name !== undefined && findDirective(name) !== undefined;
}

function because(guess: Guess): string[] {
  return guess.because === undefined ? [] : [guess.because];
}

/** Normalizes a line to a directive name and arguments, and lists the syntax rules that it broke. */
function taken(words: readonly string[], isOption: boolean) {
  const rules: string[] = [];
  const [first = '', ...rest] = words;
  const [dashes = ''] = /^-*/.exec(first)!;
  const [, bare = '', assigned] = ASSIGNMENT.exec(first.slice(dashes.length)) ?? [];
  const args = assigned ? [assigned, ...rest] : rest;
  const hasSign = assigned !== undefined || /^[=:]/.test(args[0] ?? '');
  if (hasSign) {
    rules.push('Separate a directive from its value with a space.');
    args[0] = (args[0] ?? '').replace(/^[=:]/, '');
    if (args[0] === '') args.shift();
  }
  const client = dashes === '-' ? CLIENT_OPTIONS[bare] : undefined;
  const name = client ?? knownName(bare);
  if (client !== undefined) rules.push(`"-${bare}" is an option of redis-cli.`);
  else if (dashes !== '' && isOption) rules.push(DASHES_RULE);
  else if (dashes !== '') rules.push('Directives in a file have no leading dashes.');
  else if (name !== bare.toLowerCase())
    rules.push(`Unknown directive "${bare}". The closest one is "${name}".`);
  return { name, args, rules };
}

/** The directive that a name probably means, or the name itself if none is similar. */
function knownName(name: string): string {
  const lower = name.toLowerCase();
  if (findDirective(lower) !== undefined || FILE_ONLY.includes(lower)) return lower;
  const listed = [...registeredNames()].filter(({ isListed }) => isListed).map((one) => one.name);
  return OTHER_NAMES[bareLetters(lower)] ?? nearest(lower, listed) ?? lower;
}

/** Joins arguments as in a config file, with quotes where needed. */
export function valueText(words: readonly string[]): string {
  const quoted = (word: string) => quoteBytes(bytesFromText(word));
  return words.map((word) => (PLAIN_WORD.test(word) ? word : quoted(word))).join(' ');
}
