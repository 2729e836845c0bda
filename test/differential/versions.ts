/**
 * Differences between Redis versions, by command: mostly between 7.2, which respd follows, and
 * Debian's 7.0. An entry applies only to a server older than its `since`.
 * Commands and options newer than the other server are not listed, because the `since` in their
 * specs keeps them from being sent. Bugs are in known-bugs.ts.
 */
import type { CommandDeclaration } from '../../src/server/api/declaration.js';
import { showReply } from '../support/resp-client.js';
import { sameButDoubles } from './collection-agreements.js';
import { type Exchange, errorText, errorTexts, isError, sameCalls } from './exchange.js';
import { type Form, isSince } from './forms.js';
import type { Request } from './requests.js';

/**
 * A behavior that changed between Redis versions. A difference in replies is excused. A request
 * that would make the data diverge is not sent to the older Redis.
 */
export interface VersionDifference {
  /** The command; `*` for many. */
  readonly command: string;
  /** The first version that behaves as respd does. */
  readonly since: string;
  readonly what: string;
  /** Whether these two answers differ in just this. */
  readonly explains?: (exchange: Exchange) => boolean;
  /** Whether a request would leave the servers in different states. */
  readonly avoids?: (request: Request) => boolean;
  /**
   * Whether a request would cause different notifications; it is not sent when those are compared.
   */
  readonly hasOtherEvents?: (request: Request) => boolean;
  /**
   * Whether the older Redis rejects it before execution; it is not sent when that would be visible
   * later.
   */
  readonly isRefused?: (request: Request) => boolean;
}

const INT64_MIN = '-9223372036854775808';

const GETKEYS_ARITY: Omit<VersionDifference, 'command'> = {
  since: '7.2',
  what: 'A request without arguments is looked at; 7.0 wants one at least.',
  explains: errorTexts(/./, /wrong number of arguments for 'command\|getkeys/),
  isRefused: (request) => request.length < 4,
};

const GETKEYS_OF_WITHSCORE: Omit<VersionDifference, 'command'> = {
  since: '7.2',
  what: 'ZRANK and ZREVRANK take WITHSCORE.',
  explains: ({ request, theirs }) =>
    /^z(rev)?rank$/i.test(String(request[2])) && /^ERR Invalid number/.test(errorText(theirs)),
};

const WITHSCORE: Omit<VersionDifference, 'command'> = {
  since: '7.2',
  what: 'It takes WITHSCORE.',
  explains: ({ theirs }) => /^ERR wrong number of arguments/.test(errorText(theirs)),
  hasOtherEvents: (request) => request.length > 3,
  isRefused: (request) => request.length > 3,
};

/** Commands that 7.0 rejects, or does not count after a timeout. */
const COUNTED_OTHERWISE = [
  ...['zrank', 'zrevrank', 'command|getkeys', 'command|getkeysandflags'],
  ...['blpop', 'brpop', 'brpoplpush', 'blmove', 'blmpop', 'bzpopmin', 'bzpopmax', 'bzmpop'],
  ...['xread', 'xreadgroup', 'wait'],
];

export const VERSION_DIFFERENCES: readonly VersionDifference[] = [
  { command: 'command|getkeys', ...GETKEYS_ARITY },
  { command: 'command|getkeysandflags', ...GETKEYS_ARITY },
  {
    command: '*',
    since: '7.2',
    what: 'Doubles have as few digits as name them; 7.0 writes 17.',
    explains: sameButDoubles,
  },
  { command: 'command|getkeys', ...GETKEYS_OF_WITHSCORE },
  { command: 'command|getkeysandflags', ...GETKEYS_OF_WITHSCORE },
  { command: 'zrank', ...WITHSCORE },
  { command: 'zrevrank', ...WITHSCORE },
  {
    command: 'xread',
    since: '7.2',
    what: 'An error names the command in quotes.',
    explains: errorTexts(/^ERR Unbalanced 'xread'/, /^ERR Unbalanced XREAD/),
  },
  {
    command: 'xreadgroup',
    since: '7.2',
    what: 'An error names the command in quotes.',
    explains: errorTexts(/^ERR Unbalanced 'xreadgroup'/, /^ERR Unbalanced XREAD /),
  },
  {
    command: 'lpos',
    since: '7.2',
    what: 'A rank without a magnitude is refused before the key is looked at.',
    explains: ({ ours }) => /^ERR value is out of range, value must/.test(errorText(ours)),
    hasOtherEvents: (request) => request.some((word) => String(word) === INT64_MIN),
  },
  {
    command: 'xsetid',
    since: '7.2',
    what: 'An ID below the greatest that was deleted is refused.',
    avoids: (request) => !/^\d{13,}-/.test(String(request[2])),
  },
  {
    command: 'latency|histogram',
    since: '7.2',
    what: 'Counts calls of commands that have waited in vain, and that 7.0 refuses.',
    explains: sameCalls(COUNTED_OTHERWISE),
  },
  {
    command: 'config|set',
    since: '8.8',
    what: 'There are more classes of events.',
    avoids: (request) =>
      /notify-keyspace-events [Ag$lshzxetdKEmnocaSTIV]*[ocaSTIV][Ag$lshzxetdKEmn]*([ \0]|$)/.test(
        request.join(' '),
      ),
  },
  {
    command: 'config|set',
    since: '8.6',
    what: 'The error lists two more policies of eviction.',
    explains: ({ ours, theirs }) =>
      isError(theirs) && errorText(ours).replace(/ \w+-lrm,/g, '') === errorText(theirs),
  },
  ...['zunion', 'zinter', 'zunionstore', 'zinterstore'].map((command) => ({
    command,
    since: '8.8',
    what: 'AGGREGATE takes COUNT, a word that any request may get by mistake.',
    avoids: (request: Request) => /aggregate count/i.test(request.join(' ')),
  })),
  {
    command: 'bitcount',
    since: '9.0',
    what: 'The end of the range is optional, as in Valkey.',
    explains: ({ request, theirs }) =>
      request.length === 3 && errorText(theirs) === 'ERR syntax error',
  },
  {
    command: 'cluster|replicate',
    since: '9.0',
    what: 'It takes NO ONE, as in Valkey, so a request with more arguments counts as a call.',
    avoids: (request) => request.length > 3,
  },
  {
    command: 'exec',
    since: '9.2',
    what: 'It takes conditions, as in Valkey.',
    avoids: (request) => /^([NX]X|IFEQ|IFNE)$/i.test(String(request[1])),
  },
  {
    command: 'zscan',
    since: '9.0',
    what: 'It takes NOSCORES, as in Valkey.',
    avoids: (request) => request.some((word) => /^noscores$/i.test(String(word))),
  },
  {
    command: 'hscan',
    since: '7.4',
    what: 'It takes NOVALUES.',
    explains: ({ theirs }) => errorText(theirs) === 'ERR syntax error',
  },
  {
    command: 'object|encoding',
    since: '7.2',
    what: 'Small sets and lists are listpacks.',
    explains: ({ ours, theirs }) =>
      showReply(ours.reply).includes('listpack') &&
      /hashtable|quicklist/.test(showReply(theirs.reply)),
  },
  {
    command: 'object|encoding',
    since: '7.2',
    what: 'A ZADD with more members than a listpack may hold makes a skip list, also if none is new.',
    explains: ({ ours, theirs }) =>
      showReply(ours.reply).includes('skiplist') && showReply(theirs.reply).includes('listpack'),
  },
  {
    command: '*',
    since: '7.2',
    what: "The Lua that comes with Redis refuses [[ within a long string; that of Debian's build reads on.",
    explains: errorTexts(/nesting of \[\[/, /^ERR Error compiling/),
  },
  {
    command: '*',
    since: '999',
    what: 'Only respd names a stray character after a compile error.',
    explains: ({ ours, theirs }) =>
      isError(theirs) && errorText(ours).startsWith(`${errorText(theirs)}. It contains `),
  },
  {
    command: 'client|setname',
    since: '7.2',
    what: 'Names are C strings to the check of their characters: it ends at a NUL.',
    avoids: (request) => request.some((word) => word.includes(0)),
  },
  {
    command: 'client|list',
    since: '9.0',
    what: 'Filters can be combined, as in Valkey.',
    explains: ({ request, theirs }) =>
      request.length > 4 && /syntax error|Invalid client ID/.test(errorText(theirs)),
  },
  {
    command: 'hello',
    since: '7.2',
    what: 'All options are read, and names checked, before the last of each sort is followed.',
    explains: errorTexts(/Syntax error in HELLO option|Client names/, /^WRONGPASS/),
    avoids: (request) => {
      const words = request.map((word) => word.toString('latin1').toUpperCase());
      const isPlainName = words.length === 4 && !words[3]!.includes('\0');
      if (words.includes('SETNAME') && !isPlainName) return true;
      return words.indexOf('AUTH') !== words.lastIndexOf('AUTH');
    },
  },
];

/** What is compared besides the reply. */
export interface Watched {
  /** Events are compared. */
  readonly events: boolean;
  /** Calls are counted or kept: by a transaction, or the slow log. */
  readonly calls: boolean;
}

/** The entries that apply to a command on a server of this version. */
function differencesOf(form: Form | undefined, version: string): VersionDifference[] {
  return VERSION_DIFFERENCES.filter(
    ({ command, since }) => (command === '*' || command === form?.name) && !isSince(version, since),
  );
}

/** Whether a request would leave an older Redis in another state than respd. */
export function isAvoided(
  form: Form,
  request: Request,
  version: string,
  watched: Watched,
): boolean {
  return differencesOf(form, version).some(
    (one) =>
      one.avoids?.(request) ||
      (watched.events && one.hasOtherEvents?.(request)) ||
      (watched.calls && one.isRefused?.(request)),
  );
}

/**
 * Whether both servers count the request as a call: before 7.2, a blocking command that times out
 * is not counted.
 */
export function countsAlike({ name, spec }: Form, request: Request, version: string): boolean {
  if (isSince(version, '7.2')) return true;
  if (name === 'wait') return false;
  if (!spec.flags.includes('blocking')) return true;
  return name.startsWith('xread') && !request.some((word) => /^block$/i.test(String(word)));
}

/** The entry that explains why the answers differ, if the other server is too old. */
export function versionDifference(
  exchange: Exchange,
  version: string,
): VersionDifference | undefined {
  return differencesOf(exchange.form, version).find((one) => one.explains?.(exchange));
}

/** Whether a command exists in this version at all. */
export function existsIn(version: string, spec: CommandDeclaration): boolean {
  return spec.onlyIn !== 'respd' && isSince(version, spec.since);
}
