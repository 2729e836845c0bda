/**
 * Forms of a request that only some servers accept, and that no keyword in the declared arguments
 * stands for: combinations, numbers of arguments, special values, and commands in scripts.
 */
import { REDIS_MAX_EXPIRY_MS } from '../../commands/hash/field-list.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR, wrongArity } from '../../resp/errors.js';
import type { Call } from '../../server/api/call.js';
import type { Since } from '../../server/config/server-versions.js';
import type { ErrorTexts } from './error-texts.js';

export interface Form {
  readonly since: Since;
  /** Full names, separated by spaces. */
  readonly commands: string;
  /** Follows the command's name in a warning. */
  readonly about: string;
  /** The error of a server that lacks the form, if the request has it. */
  error(call: Call, texts: ErrorTexts): string | false | undefined;
}

const SYNTAX = SYNTAX_ERROR.text;
const BAD_STREAM_ID = 'ERR Invalid stream ID specified as stream command argument';
const FIELD_EXPIRY = 'hexpire hpexpire hexpireat hpexpireat';
const VALKEY_TYPES = /^(string|list|set|zset|hash|stream|ReJSON-RL|bloomfltr)$/i;
const IN_SCRIPT = {
  about: 'in a script',
  error: ({ inScript }: Call, texts: ErrorTexts) => inScript && `ERR ${texts.inScript.forbidden}`,
};

export const FORMS: readonly Form[] = [
  {
    since: 'redis 7.0',
    commands: 'set',
    about: 'with both NX and GET',
    error: ({ args }) => args.indexOf('NX', 3) > 0 && args.indexOf('GET', 3) > 0 && SYNTAX,
  },
  {
    since: 'redis 8.4',
    commands: 'set',
    about: 'with a further condition after IFEQ',
    error({ args }) {
      const at = args.indexOf('IFEQ', 3);
      return (
        at > 0 && wordsFrom(args, at + 2).some((word) => /^([nx]x|ifeq)$/i.test(word)) && SYNTAX
      );
    },
  },
  {
    since: 'redis 8.4',
    commands: `${FIELD_EXPIRY} hgetex hsetex`,
    about: 'with an option after the fields',
    error({ args, command }, texts) {
      const at = args.indexOf('FIELDS', 2);
      const words = Number(wordAt(args, at + 1)) * (command.fullName === 'hsetex' ? 2 : 1);
      return at > 0 && words > 0 && at + 2 + words < args.count && texts.fieldCount;
    },
  },
  {
    // Redis 8 has its own errors for this (`strictFieldExpiry`).
    since: 'valkey 9.0',
    commands: FIELD_EXPIRY,
    about: 'with several conditions',
    error: ({ args, follows }) =>
      !follows.strictFieldExpiry &&
      args.indexOf('FIELDS', 2) > 4 &&
      'ERR Mandatory argument FIELDS is missing or not at the right position',
  },
  {
    since: 'redis 6.0, not valkey',
    commands: 'scan',
    about: 'with an unknown TYPE',
    error({ args }) {
      const type = wordsFrom(args, 3).find(
        (word, i) => i % 2 === 0 && args.is(i + 2, 'TYPE') && !VALKEY_TYPES.test(word),
      );
      return type !== undefined && `ERR unknown type name '${type}'`;
    },
  },
  {
    since: 'valkey 8.0',
    commands: 'bitcount',
    about: 'with a start and no end',
    error: ({ args }) => args.count === 3 && SYNTAX,
  },
  {
    since: 'redis 7.0',
    commands:
      'geodist georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch ' +
      'geosearchstore',
    about: 'with a unit in upper case',
    error: ({ args, command }) =>
      /[A-Z]/.test(geoUnit(args, command.fullName)) &&
      'ERR unsupported unit provided. please use m, km, ft, mi',
  },
  {
    since: 'redis 7.4, valkey 8.0',
    commands: 'sort sort_ro',
    about: 'with a BY or GET pattern in a cluster',
    error({ args, server }) {
      const option = server.cluster && sortPatternOption(args);
      return option && `ERR ${option} option of SORT denied in Cluster mode.`;
    },
  },
  {
    since: 'redis 7.2',
    commands: 'client|setname',
    about: 'with a NUL byte',
    error: ({ args }) =>
      args.text(2).includes('\0') &&
      'ERR Client names cannot contain spaces, newlines or special characters.',
  },
  {
    since: 'valkey 9.0',
    commands: FIELD_EXPIRY,
    about: 'with a time after the year 4199',
    error({ args, command: { fullName }, follows, now }) {
      const ms = Number(args.text(2)) * (fullName.startsWith('hp') ? 1 : 1000);
      const isLate = ms + (fullName.endsWith('at') ? 0 : now) > REDIS_MAX_EXPIRY_MS;
      return (
        !follows.strictFieldExpiry && isLate && `ERR invalid expire time in '${fullName}' command`
      );
    },
  },
  {
    since: 'redis 7.0',
    commands: 'xgroup|create',
    about: 'with several options',
    error: ({ args }, texts) =>
      args.count > 6 && args.indexOf('ENTRIESREAD', 5) < 0 && texts.subcommand(args),
  },
  {
    since: 'redis 7.0',
    commands: 'xadd',
    about: 'with an ID that ends in -*',
    error: ({ args }) => addedId(args).endsWith('-*') && BAD_STREAM_ID,
  },
  {
    since: 'redis 7.4, valkey 8.0',
    commands: 'xread',
    about: 'with the ID +',
    error({ args }) {
      const streams = wordsFrom(args, args.indexOf('STREAMS', 1) + 1);
      return streams.includes('+', streams.length / 2) && BAD_STREAM_ID;
    },
  },
  {
    since: 'redis 7.4, valkey 8.0',
    commands: 'xread xreadgroup',
    about: 'with BLOCK in a script',
    error: ({ args, inScript }) =>
      inScript &&
      hasBlock(args) &&
      `ERR ${args.text(0)} command is not allowed with BLOCK option from scripts`,
  },
  {
    ...IN_SCRIPT,
    since: 'redis 7.2',
    commands: 'blpop brpop brpoplpush blmove bzpopmin bzpopmax wait',
  },
  {
    ...IN_SCRIPT,
    since: 'redis 7.0',
    commands: 'acl|help client|help config|help latency|help module|help script|help',
  },
  { ...IN_SCRIPT, since: 'redis 7.4, valkey 8.0', commands: 'waitaof' },
  {
    since: 'redis 7.0',
    commands: 'eval script|load',
    about: 'with a shebang line',
    error: ({ args, command }) =>
      args.text(command.parent ? 2 : 1).startsWith('#!') &&
      "ERR Error compiling script (new function): user_script:1: unexpected symbol near '#'",
  },
  {
    since: 'redis 7.0',
    commands: 'info',
    about: 'with several sections',
    error: ({ args }) => args.count > 2 && SYNTAX,
  },
  {
    since: 'redis 7.0',
    commands: 'config|get config|set',
    about: 'with several directives',
    error: ({ args, command }, texts) => args.count > command.minArgs && texts.subcommand(args),
  },
  {
    since: 'valkey 8.0',
    commands: 'client|list client|kill',
    about: 'with TYPE primary',
    error({ args }) {
      const type = wordAfter(args, 'TYPE', 1);
      return type.toLowerCase() === 'primary' && `ERR Unknown client type '${type}'`;
    },
  },
  {
    since: 'valkey 8.1',
    commands: 'client|kill',
    about: 'with several IDs',
    error: ({ args }) => /^\d+$/.test(wordAfter(args, 'ID', 2)) && SYNTAX,
  },
  {
    since: 'valkey 8.1',
    commands: 'client|list',
    about: 'with several filters',
    error({ args }) {
      if (args.count <= 4) return false;
      if (!args.is(2, 'ID')) return SYNTAX;
      return wordsFrom(args, 3).some((id) => !/^-?\d+$/.test(id)) && 'ERR Invalid client ID';
    },
  },
  {
    since: 'redis 6.2',
    commands: 'lpop rpop',
    about: 'with a count',
    error: ({ args, command }) => args.count > 2 && wrongArity(command.fullName).text,
  },
  {
    since: 'redis 6.2',
    commands: 'hello',
    about: 'without a protocol version',
    error: ({ args }) => args.count === 1 && wrongArity('hello').text,
  },
  {
    since: 'redis 6.2',
    commands: 'xrange xrevrange xpending',
    about: 'with an exclusive bound',
    error({ args, command }) {
      const bounds = wordsFrom(args, command.fullName === 'xpending' ? 3 : 2).slice(0, 2);
      return bounds.some((bound) => bound.startsWith('(')) && BAD_STREAM_ID;
    },
  },
  aclRule('redis 6.2', 'with channel permissions', /^&|^(all|reset)channels$/i),
  aclRule('redis 7.0', 'with a selector or key permissions', /^[(%]|^clearselectors$/i),
  aclRule('valkey 9.1', 'with database permissions', /^db=|^(all|reset)dbs$/i),
  aclRule('valkey 9.2', 'with roles', /^role=|^resetroles$/i),
  {
    since: 'redis 7.0',
    commands: 'acl|setuser',
    about: 'with a rule that forbids a subcommand',
    error: ({ args }) => unknownInRule(args, (rule) => /^-.*\|/.test(rule)),
  },
  fieldType('redis 6.2, not valkey', 'GEO'),
  fieldType('redis 7.2, not valkey', 'GEOSHAPE'),
  fieldType('valkey 9.0', 'TEXT'),
];

/** A type that valkey-search lacks. The options of Redis's modules are not emulated. */
function fieldType(since: Since, type: string): Form {
  const error = ({ args, emulation }: Call): string | undefined => {
    if (emulation!.server.product !== 'valkey') return undefined;
    const field = fieldsOf(args).findLast((each) => each.type.toUpperCase() === type);
    return (
      field && `Invalid field type for field \`${field.path}\`: Unknown argument \`${field.type}\``
    );
  };
  return { since, commands: 'ft.create', about: `with a ${type} field`, error };
}

/** The fields of FT.CREATE, from the last one back, so that a name such as `text` is not taken for a type. */
function fieldsOf(args: Args): { path: string; type: string }[] {
  const fields = [];
  const first = args.indexOf('SCHEMA', 2) + 1;
  for (let i = args.count - 1; first > 0 && i > first; i--) {
    const type = args.text(i);
    if (!/^(text|tag|numeric|vector|geo|geoshape)$/i.test(type)) continue;
    i -= args.is(i - 2, 'AS') ? 3 : 1;
    fields.push({ path: args.text(i), type });
  }
  return fields;
}

function aclRule(since: Since, about: string, pattern: RegExp): Form {
  const error = ({ args }: Call) => ruleError(args, (rule) => pattern.test(rule), 'Syntax error');
  return { since, commands: 'acl|setuser', about, error };
}

/** The error of ACL SETUSER for the first rule that names something unknown. */
export function unknownInRule(
  args: Args,
  isUnknown: (rule: string) => boolean,
): string | undefined {
  return ruleError(args, isUnknown, 'Unknown command or category name in ACL');
}

function ruleError(args: Args, isBad: (rule: string) => boolean, why: string): string | undefined {
  const rule = wordsFrom(args, 3).find(isBad);
  return rule && `ERR Error in ACL SETUSER modifier '${rule}': ${why}`;
}

function wordsFrom(args: Args, from: number): string[] {
  return Array.from({ length: Math.max(0, args.count - from) }, (_, i) => args.text(from + i));
}

function wordAt(args: Args, i: number): string {
  return i < args.count ? args.text(i) : '';
}

/** The `nth` argument after a keyword, or ''. */
function wordAfter(args: Args, keyword: string, nth: number): string {
  const at = args.indexOf(keyword, 2);
  return at < 0 ? '' : wordAt(args, at + nth);
}

function geoUnit(args: Args, command: string): string {
  if (command.startsWith('geosearch'))
    return wordAfter(args, 'BYRADIUS', 2) || wordAfter(args, 'BYBOX', 3);
  return wordAt(args, /^georadius(_ro)?$/.test(command) ? 5 : 4);
}

/** The ID of an XADD that has only options of Redis 6.2. */
function addedId(args: Args): string {
  for (let i = 2; ; i++) {
    const word = wordAt(args, i);
    if (/^(maxlen|minid|limit)$/i.test(word)) i += /^[=~]$/.test(wordAt(args, i + 1)) ? 2 : 1;
    else if (!/^nomkstream$/i.test(word)) return word;
  }
}

function sortPatternOption(args: Args): string | undefined {
  for (let i = 2; i + 1 < args.count; i++) {
    if (args.is(i, 'GET')) return 'GET';
    if (args.is(i, 'BY') && args.text(i + 1).includes('*')) return 'BY';
    if (args.is(i, 'BY') || args.is(i, 'STORE')) i++;
  }
  return undefined;
}

function hasBlock(args: Args): boolean {
  for (let i = 1; i < args.count; i++) {
    if (args.is(i, 'GROUP')) i += 2;
    else if (args.is(i, 'COUNT')) i++;
    else if (!args.is(i, 'NOACK')) return args.is(i, 'BLOCK');
  }
  return false;
}
