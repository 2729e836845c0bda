/**
 * Where the emulated server answers a request differently. Each row wraps the rows before it.
 * A row for Valkey 9.1 may also hold for earlier releases, which were not compared.
 */
import { keySlot } from '../../keyspace/key-slot.js';
import { Kind } from '../../keyspace/kinds.js';
import type { Args } from '../../resp/args.js';
import { NOT_A_FLOAT } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { clientCapabilities } from '../../server/api/client-info.js';
import type { EmulationApi } from '../../server/api/emulation.js';
import type { CommandTable } from '../../server/command-table/command-table.js';
import { isAmong, type Versions } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { formatDouble17g } from '../../text/double.js';
import { emulateCategories } from './categories.js';
import { commandsNamed } from './named-commands.js';
import { missingOptions } from './options.js';
import { bulk, type Edit, each, field, fieldOf, items, replacing, without } from './reply-edits.js';
import { type Reply, type Requests, type Rewriter, rewriteReplies } from './rewriting.js';
import { rewordErrors } from './wording.js';

const ALL = 'redis 6.0';
const REDIS_6 = 'before redis 7.0';
const UP_TO_7_0 = 'before redis 7.2';
const VALKEY_9_1 = 'valkey 9.1';
const CLIENTS = 'client|info client|list';
const HEXADECIMAL = /^\(?[+-]?0x/i;

const noProgress = without('entries-read', 'lag');
const noHistory = without('max-deleted-entry-id', 'entries-added', 'recorded-first-entry-id');
const noActiveTime = field('consumers', each(without('active-time')));
const noSanitizing = items((flags) => flags.filter(({ text }) => text !== 'sanitize-payload'));
const longScores = each((item, i) => (i % 2 === 1 ? longDouble(item) : item));
const noMetadata = each(items((node) => node.slice(0, 3)));
const okIfStandalone = ifStandalone(() => ({ type: '+', text: 'OK' }));

const ROWS: readonly [Versions, commands: string, Rewriter, Requests?][] = [
  [UP_TO_7_0, 'zscore zmscore zincrby zpop* zmpop bz*', edited(longDoubles)],
  [UP_TO_7_0, 'zadd', edited(longDoubles), having('INCR')],
  [UP_TO_7_0, 'zran* zrevrange* zdiff zinter zunion', edited(longDoubles), having('WITHSCORES')],
  [UP_TO_7_0, 'zscan', edited(each(longScores))],
  [UP_TO_7_0, 'object|encoding', encodingOfRedis7],
  [REDIS_6, 'object|encoding', edited(replacing(/listpack/, 'ziplist'))],
  ['valkey 9.0', 'object|encoding', edited(replacing(/listpackex/, 'hashtable'))],
  [REDIS_6, 'zpop*', popOfRedis6],

  [UP_TO_7_0, 'xinfo|consumers', edited(each(without('inactive')))],
  [UP_TO_7_0, 'xinfo|stream', edited(field('groups', each(noActiveTime)))],
  [REDIS_6, 'xinfo|groups', edited(each(noProgress))],
  [REDIS_6, 'xinfo|stream', edited(noHistory, field('groups', each(noProgress)))],
  [REDIS_6, 'xautoclaim', edited(items((all) => all.slice(0, 2)))],

  [ALL, 'command|getkeys*', keysOfValidRequest],
  [ALL, CLIENTS, clientsOfVersion],
  [UP_TO_7_0, CLIENTS, edited(replacing(/ lib-(name|ver)=\S*/g, ''))],
  [
    REDIS_6,
    CLIENTS,
    edited(replacing(/ (ssub|multi-mem|rb[sp]|resp)=\d+|(?<= cmd=\w+)\|\S+/g, '')),
  ],

  [UP_TO_7_0, 'acl|list', edited(each(replacing(/ sanitize-payload/, '')))],
  [UP_TO_7_0, 'acl|getuser', edited(field('flags', noSanitizing))],
  [REDIS_6, 'acl|getuser', edited(userOfRedis6)],
  [
    VALKEY_9_1,
    'acl|list',
    edited(each(replacing(/(?<! db=\S+| resetdbs) [+-]@all/g, ' alldbs$&'))),
  ],
  [VALKEY_9_1, 'acl|getuser', edited(withDatabases, field('selectors', each(withDatabases)))],

  [REDIS_6, 'cluster|slots', edited(each(noMetadata))],
  [REDIS_6, 'readwrite', okIfStandalone],
  ['valkey 8.0', 'readonly readwrite', okIfStandalone],
  [VALKEY_9_1, 'cluster|keyslot', ifStandalone(slotOfKey)],

  [VALKEY_9_1, 'zadd zincrby zinter* zunion* geo*', decimalsOnly, hasOddNumber],
  [VALKEY_9_1, 'zcount z*byscore zrange zrangestore', decimalBoundsOnly, hasOddNumber],
  [VALKEY_9_1, 'getex', expiryFirst],
  ['valkey 8.1', 'client|list', positiveIdsOnly],
];

export function emulateReplies(
  table: CommandTable,
  server: EmulatedServer,
): EmulationApi['reworded'] {
  emulateCategories(table, server);
  for (const [, names, rewriter, requests] of ROWS.filter(([versions]) =>
    isAmong(server, versions),
  ))
    for (const command of commandsNamed(table, names)) rewriteReplies(command, rewriter, requests);
  return rewordErrors(table, server);
}

type Run = Parameters<Rewriter>[1];

function edited(...edits: Edit[]): Rewriter {
  return (_call, run) =>
    edits.reduce<Reply | undefined>((reply, edit) => reply && edit(reply), run());
}

function having(keyword: string): Requests {
  return ({ args }) => args.indexOf(keyword, 2) > 0;
}

function ifStandalone(answer: (args: Args) => Reply): Rewriter {
  return ({ args, server }, run) => (server.cluster ? run() : answer(args));
}

function slotOfKey(args: Args): Reply {
  return { type: ':', text: String(keySlot(args.buf, args.off(2), args.len(2))) };
}

function longDoubles(reply: Reply): Reply {
  return reply.type === ',' ? longDouble(reply) : each(longDoubles)(reply);
}

function longDouble(reply: Reply): Reply {
  const value = Number(reply.text);
  return Number.isFinite(value) ? { ...reply, text: formatDouble17g(value) } : reply;
}

/** Lists and sets have no listpack encoding. */
function encodingOfRedis7(call: Call, run: Run): Reply | undefined {
  const reply = run();
  if (reply?.text !== 'listpack') return reply;
  const kind = call.db.kind(call.readNoStats(2));
  if (kind === Kind.SetListpack) return bulk('hashtable');
  return kind === Kind.ListListpack ? bulk('quicklist') : reply;
}

/** A negative count pops nothing. */
function popOfRedis6({ args }: Call, run: Run): Reply | undefined {
  return args.count === 3 && args.int(2) <= 0 ? { type: '*', items: [] } : run();
}

function keysOfValidRequest({ args, commands, emulation }: Call, run: Run): Reply | undefined {
  const command = commands.byName(args.text(2));
  if (command === undefined) throw new ReplyError('ERR Invalid command specified');
  if (args.count - 2 <= missingOptions(command, emulation!.server).maxArgs) return run();
  throw new ReplyError('ERR Invalid number of arguments specified for command');
}

/** Removes the fields that respd's CLIENT LIST has at every version. */
function clientsOfVersion({ client, emulation, follows }: Call, run: Run): Reply {
  const reply = run()!;
  const hasCapabilities = emulation!.is('valkey 8.1');
  const text = reply.text!.replace(/.+/g, (line) => {
    const [known, extra = clientCapabilities(client.flags)] = line.split(' capa=');
    const own = follows.clientWatchField ? known : known.replace(/ watch=\d+/, '');
    return hasCapabilities ? own.replace(/ flags=\S+/, `$& capa=${extra.split(' ')[0]}`) : own;
  });
  return { ...reply, text };
}

/** Patterns are lists, and full permissions are flags too. */
function userOfRedis6(user: Reply): Reply {
  const full = Object.entries({ keys: '~*', channels: '&*', commands: '+@all' })
    .filter(([name, rule]) => fieldOf(user, name)?.text === rule)
    .map(([name]) => bulk(`all${name}`));
  const patterns: Edit = ({ text }) => ({
    type: '*',
    items: text ? text.split(' ').map((rule) => bulk(rule.slice(1))) : [],
  });
  const withFull = items((flags) => flags.toSpliced(1, 0, ...full));
  const edits = [field('flags', withFull), field('keys', patterns), field('channels', patterns)];
  return edits.reduce((reply, edit) => edit(reply), without('selectors')(user));
}

function withDatabases(selector: Reply): Reply {
  if (fieldOf(selector, 'databases')) return selector;
  const at = (all: readonly Reply[]) => all.findIndex(({ text }) => text === 'channels') + 2;
  return items((all) => all.toSpliced(at(all), 0, bulk('databases'), bulk('alldbs')))(selector);
}

function isOddNumber(text: string): boolean {
  return HEXADECIMAL.test(text) || /^\(?\s/.test(text);
}

function hasOddNumber({ args }: Call): boolean {
  for (let i = 2; i < args.count; i++) if (isOddNumber(args.text(i))) return true;
  return false;
}

/** Only the handler knows which arguments are doubles. */
function decimalsOnly(call: Call, run: Run): Reply | undefined {
  const { args } = call;
  const double: Args['double'] = (i, error) => {
    if (!HEXADECIMAL.test(args.text(i))) return args.double(i, error);
    throw error ?? NOT_A_FLOAT;
  };
  call.args = Object.create(args, { double: { value: double } });
  try {
    return run();
  } finally {
    call.args = args;
  }
}

function decimalBoundsOnly({ args, command: { fullName } }: Call, run: Run): Reply | undefined {
  const at = fullName === 'zrangestore' ? 3 : 2;
  const isByScore = !/^zrange(store)?$/.test(fullName) || args.indexOf('BYSCORE', at + 2) > 0;
  if (isByScore && [args.text(at), args.text(at + 1)].some(isOddNumber))
    throw new ReplyError('ERR min or max is not a float');
  return run();
}

function positiveIdsOnly({ args }: Call, run: Run): Reply | undefined {
  for (let i = 3; i < args.count && args.is(2, 'ID') && /^-?\d+$/.test(args.text(i)); i++)
    if (Number(args.text(i)) < 1) throw new ReplyError('ERR client-id should be greater than 0');
  return run();
}

/** The time is checked even if the key is missing. */
function expiryFirst({ args, now }: Call, run: Run): Reply | undefined {
  const [, unit, isAbsolute] = (args.count === 4 && /^([ep])x(at)?$/i.exec(args.text(2))) || [];
  if (unit === undefined) return run();
  const ms = args.int64(3) * (/e/i.test(unit) ? 1000n : 1n);
  if (ms > 0n && ms + BigInt(isAbsolute ? 0 : Math.floor(now)) < 2n ** 63n) return run();
  throw new ReplyError("ERR invalid expire time in 'getex' command");
}
