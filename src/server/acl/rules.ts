/**
 * The ACL rule language of ACL SETUSER, `user` directives and ACL files, applied one rule at a
 * time. Corresponds to Redis's ACLSetUser and ACLSetSelector.
 *
 *     on off nopass >password <password #hash !hash resetpass reset
 *     ~keys %R~keys %W~keys %RW~keys allkeys resetkeys
 *     &channels allchannels resetchannels
 *     db=1,2 alldbs resetdbs
 *     +command +command|sub +@category allcommands nocommands (and with a minus)
 *     (rules of another selector) clearselectors
 *     sanitize-payload skip-sanitize-payload
 *     role=one,two resetroles
 *
 * Rules are latin1 strings. Callers apply all rules of a line to a draft user and discard it at the
 * first error, so that a line takes effect atomically.
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/security/acl/; the error
 * messages are those of Redis 7.2's acl.c.
 */

import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import { untilNul } from '../../text/c-string.js';
import { splitArgs } from '../../text/quote.js';
import { INT_MAX } from '../config/c-numbers.js';
import { type CommandIndex, withSubcommands } from './command-index.js';
import { KeyPattern, Pattern, Permission } from './patterns.js';
import type { RuleSet } from './rule-set.js';
import { Selector } from './selector.js';
import { passwordDigest, User } from './user.js';

/** Redis's error messages for invalid rules. */
export const RuleError = {
  UnknownCommand: 'Unknown command or category name in ACL',
  Syntax: 'Syntax error',
  KeysAfterAll:
    "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have " +
    "any effect. Try 'resetkeys' to start with an empty list of patterns",
  ChannelsAfterAll:
    "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not " +
    "have any effect. Try 'resetchannels' to start with an empty list of channels",
  NoSuchPassword: 'The password you are trying to remove from the user does not exist',
  BadHash:
    'The password hash must be exactly 64 characters and contain only lowercase hexadecimal ' +
    'characters',
  NoSuchRole: 'The specified ACL role does not exist',
  DatabaseRange: 'The provided database ID is out of range',
  FirstArgOfSubcommand: 'Allowing first-arg of a subcommand is not supported',
} as const;
export type RuleError = (typeof RuleError)[keyof typeof RuleError];

/** The server state that rules depend on. */
export interface RuleContext {
  readonly commands: CommandIndex;
  /** Whether a new selector may use all channels (`acl-pubsub-default`). */
  channelsByDefault(): boolean;
  /** Whether a new user gets all channels if its rules say nothing about them. */
  channelsIfUnmentioned(): boolean;
  role(name: string): RuleSet | undefined;
  /** Logs a warning for the administrator. */
  warn(text: string): void;
}

const HASH = /^[0-9a-f]{64}$/;
/** Whitespace as in C's isspace, and NUL. */
const BLANK = /[ \t\n\v\f\r\0]/;
/** Characters that could not be parsed back from a config or ACL file. */
const UNSAFE_IN_FIRST_ARG = /[ \t\n\v\f\r\0"']/;

/** Creates a selector that allows nothing, except all channels if that is the default. */
export function newSelector(context: RuleContext): Selector {
  return new Selector(context.commands.all.length, context.channelsByDefault());
}

/** The rules of a new user, with the channels that the emulated server gives it by default. */
export function withDefaultChannels(
  context: RuleContext,
  set: RuleSet,
  words: readonly string[],
): readonly string[] {
  if (!(set instanceof User && context.channelsIfUnmentioned())) return words;
  const isMentioned = words.some((word) => /^\(?(&|(all|reset)channels|role=)/i.test(word));
  return isMentioned ? words : [...words, 'allchannels'];
}

/** Whether a string contains whitespace or NUL, which user names and patterns must not. */
export function hasBlanks(text: string): boolean {
  return BLANK.test(text);
}

/** Why a role cannot have this name. It must survive a `role=` list and a config file. */
export function roleNameError(name: string): string | undefined {
  if (name === '') return "Role names can't be empty";
  if (/[^!-~]/.test(name)) return 'Role names can only contain printable ASCII, without spaces';
  if (name.includes(',')) return "Role names can't contain commas";
  return /["'\\]/.test(name) ? "Role names can't contain quotes or backslashes" : undefined;
}

/** Applies one rule to a user or role. @returns an error, after which that must be discarded */
export function applyRule(context: RuleContext, set: RuleSet, rule: string): RuleError | undefined {
  if (rule === '') return undefined;
  return set instanceof User
    ? applyToUser(context, set, rule)
    : applyPermission(context, set, rule);
}

function applyToUser(context: RuleContext, user: User, rule: string): RuleError | undefined {
  const keyword = USER_KEYWORDS[untilNul(rule).toLowerCase()];
  if (keyword !== undefined) {
    keyword(context, user);
    return undefined;
  }
  switch (rule[0]) {
    case '>':
      user.addPassword(passwordDigest(Buffer.from(rule.slice(1), 'latin1')));
      return undefined;
    case '<':
      return removePassword(user, passwordDigest(Buffer.from(rule.slice(1), 'latin1')));
    case '#':
      if (!HASH.test(rule.slice(1))) return RuleError.BadHash;
      user.addPassword(ownBytes(Buffer.from(rule.slice(1), 'hex')));
      return undefined;
    case '!':
      if (!HASH.test(rule.slice(1))) return RuleError.BadHash;
      return removePassword(user, Buffer.from(rule.slice(1), 'hex'));
  }
  if (/^role=/i.test(rule)) return setRoles(context, user, rule.slice(5).split(','));
  return applyPermission(context, user, rule);
}

/** The rules that users and roles share. */
function applyPermission(context: RuleContext, set: RuleSet, rule: string): RuleError | undefined {
  if (rule.startsWith('(') && rule.endsWith(')'))
    return addSelector(context, set, rule.slice(1, -1));
  if (untilNul(rule).toLowerCase() !== 'clearselectors')
    return applyToSelector(context, set.root, rule);
  set.selectors = [set.root];
  return undefined;
}

function setRoles(context: RuleContext, user: User, names: string[]): RuleError | undefined {
  if (names.includes('')) return RuleError.Syntax;
  const roles = [...new Set(names)].map((name) => context.role(name));
  if (!roles.every((role) => role !== undefined)) return RuleError.NoSuchRole;
  user.roles = roles;
  return undefined;
}

/**
 * Joins selectors that span several arguments.
 * @returns the rules, or the index of the argument with an unmatched opening parenthesis
 */
export function joinSelectors(words: readonly string[]): string[] | number {
  const joined: string[] = [];
  let open: string | undefined;
  let openedAt = -1;
  words.forEach((word, i) => {
    if (open !== undefined) {
      open += ` ${word}`;
      if (!word.endsWith(')')) return;
      joined.push(open);
      open = undefined;
    } else if (word.startsWith('(') && !word.endsWith(')')) {
      open = word;
      openedAt = i;
    } else {
      joined.push(word);
    }
  });
  return open === undefined ? joined : openedAt;
}

const USER_KEYWORDS: Readonly<Record<string, (context: RuleContext, user: User) => void>> = {
  __proto__: null as never,
  on: (_, user) => {
    user.isOn = true;
  },
  off: (_, user) => {
    user.isOn = false;
  },
  nopass: (_, user) => user.clearPasswords(true),
  resetpass: (_, user) => user.clearPasswords(false),
  'sanitize-payload': (_, user) => {
    user.skipsSanitizing = false;
  },
  'skip-sanitize-payload': (_, user) => {
    user.skipsSanitizing = true;
  },
  resetroles: (_, user) => {
    user.roles = [];
  },
  reset: (context, user) => {
    user.isOn = false;
    user.skipsSanitizing = false;
    user.clearPasswords(false);
    user.selectors = [newSelector(context)];
    user.roles = [];
  },
};

const SELECTOR_KEYWORDS: Readonly<Record<string, (selector: Selector) => void>> = {
  __proto__: null as never,
  allkeys: allowAllKeys,
  '~*': allowAllKeys,
  resetkeys: (selector) => {
    selector.allKeys = false;
    selector.keys = [];
  },
  allchannels: allowAllChannels,
  '&*': allowAllChannels,
  resetchannels: (selector) => {
    selector.allChannels = false;
    selector.channels = [];
  },
  alldbs: (selector) => {
    selector.databases = undefined;
  },
  resetdbs: (selector) => {
    selector.databases = [];
  },
  allcommands: (selector) => selector.setAll(true),
  '+@all': (selector) => selector.setAll(true),
  nocommands: (selector) => selector.setAll(false),
  '-@all': (selector) => selector.setAll(false),
};

function allowAllKeys(selector: Selector): void {
  selector.allKeys = true;
  selector.keys = [];
}

function allowAllChannels(selector: Selector): void {
  selector.allChannels = true;
  selector.channels = [];
}

function removePassword(user: User, digest: Buffer): RuleError | undefined {
  return user.removePassword(digest) ? undefined : RuleError.NoSuchPassword;
}

function addSelector(context: RuleContext, set: RuleSet, rules: string): RuleError | undefined {
  const selector = newSelector(context);
  for (const word of splitArgs(rules) ?? []) {
    const error = applyToSelector(context, selector, Buffer.from(word).toString('latin1'));
    if (error !== undefined) return error;
  }
  set.selectors = [...set.selectors, selector];
  return undefined;
}

function applyToSelector(
  context: RuleContext,
  selector: Selector,
  rule: string,
): RuleError | undefined {
  const word = untilNul(rule);
  const keyword = SELECTOR_KEYWORDS[word.toLowerCase()];
  if (keyword !== undefined) {
    keyword(selector);
    return undefined;
  }
  switch (rule[0]) {
    case '~':
    case '%':
      return addKeys(selector, rule);
    case '&':
      return addChannels(selector, rule.slice(1));
    case '+':
    case '-':
      return changeCommands(context, selector, word.slice(1), rule[0] === '+');
  }
  return /^db=/i.test(rule) ? setDatabases(selector, rule.slice(3).split(',')) : RuleError.Syntax;
}

function setDatabases(selector: Selector, words: readonly string[]): RuleError | undefined {
  if (!words.every((word) => /^-?\d+$/.test(word))) return RuleError.Syntax;
  const numbers = [...new Set(words.map(Number))];
  if (numbers.some((index) => index < 0 || index > INT_MAX)) return RuleError.DatabaseRange;
  selector.databases = numbers.sort((a, b) => a - b);
  return undefined;
}

function addKeys(selector: Selector, rule: string): RuleError | undefined {
  if (selector.allKeys) return RuleError.KeysAfterAll;
  // `%RW` without a pattern means `%RW~`, which matches only the empty key.
  const parts = /^(?:%(R|W|RW|WR))?~(.*)$/is.exec(rule.includes('~') ? rule : `${rule}~`);
  if (parts === null) return RuleError.Syntax;
  const [, letters = 'RW', text] = parts as unknown as [string, string | undefined, string];
  if (hasBlanks(text)) return RuleError.Syntax;
  let permissions = 0;
  if (/R/i.test(letters)) permissions |= Permission.Read;
  if (/W/i.test(letters)) permissions |= Permission.Write;
  const at = selector.keys.findIndex((key) => key.text === text);
  if (at < 0) selector.keys = [...selector.keys, new KeyPattern(text, permissions)];
  else {
    const both = new KeyPattern(text, permissions | selector.keys[at]!.permissions);
    selector.keys = selector.keys.with(at, both);
  }
  return undefined;
}

function addChannels(selector: Selector, text: string): RuleError | undefined {
  if (selector.allChannels) return RuleError.ChannelsAfterAll;
  if (hasBlanks(text)) return RuleError.Syntax;
  if (selector.channels.some((channel) => channel.text === text)) return undefined;
  selector.channels = [...selector.channels, new Pattern(text)];
  return undefined;
}

/** @param name the rule without its leading `+` or `-` */
function changeCommands(
  context: RuleContext,
  selector: Selector,
  name: string,
  allow: boolean,
): RuleError | undefined {
  const { commands } = context;
  if (name.startsWith('@')) {
    const ids = commands.idsOfCategory(name.slice(1));
    if (ids === undefined) return RuleError.UnknownCommand;
    selector.setCommands(ids, name, allow);
    return undefined;
  }
  const bar = name.lastIndexOf('|');
  if (allow && bar >= 0) {
    const container = commands.find(name.slice(0, bar));
    if (container === undefined) return RuleError.UnknownCommand;
    if (container.parent !== undefined) return RuleError.FirstArgOfSubcommand;
    if (bar === name.length - 1) return RuleError.Syntax;
    if (container.subcommands === undefined) {
      return allowFirstArg(context, selector, container, name.slice(bar + 1));
    }
  }
  const command = commands.find(name);
  if (command === undefined) return RuleError.UnknownCommand;
  selector.setCommands(withSubcommands(command), command.fullName, allow);
  return undefined;
}

function allowFirstArg(
  { warn }: RuleContext,
  selector: Selector,
  command: { readonly id: number; readonly fullName: string },
  word: string,
): RuleError | undefined {
  // Redis accepts such arguments, but then cannot list the user any more.
  if (UNSAFE_IN_FIRST_ARG.test(word)) return RuleError.Syntax;
  warn(
    'Deprecation warning: Allowing a first arg of an otherwise blocked command is a misuse of ACL ' +
      `and may get disabled in the future (offender: +${command.fullName}|${word})`,
  );
  selector.allowFirstArg(command.id, command.fullName, word);
  return undefined;
}
