/**
 * RESTORE: creates a key from a DUMP payload. A large payload is parsed in advance, in slices,
 * while other clients are served. The command then runs atomically against the keyspace as it is at
 * that time.
 */

import { scratch } from '../../datastructs/memory/scratch.js';
import { isLfuPolicy, restoredLfuClock, restoredLruClock } from '../../keyspace/access-clock.js';
import { DetachedValue } from '../../keyspace/detached-value.js';
import { EventClass } from '../../keyspace/event-classes.js';
import { Kind } from '../../keyspace/kinds.js';
import type { ModuleValue } from '../../keyspace/module/module-value.js';
import { typeOf } from '../../keyspace/type-of.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { invalidExpire, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isObeyed } from '../../server/api/client.js';
import type { CommandSpec } from '../../server/api/command.js';
import { INT64_MAX } from '../../text/int64.js';
import { oneKey } from '../key-specs.js';
import { propagateRestore } from './restore-propagation.js';

const BUSY_KEY = new ReplyError('BUSYKEY Target key name already exists.');
const INVALID_IDLE = new ReplyError('ERR Invalid IDLETIME value, must be >= 0');
const INVALID_FREQ = new ReplyError('ERR Invalid FREQ value, must be >= 0 and <= 255');
const INVALID_TTL = new ReplyError('ERR Invalid TTL value, must be >= 0');
const WRONG_FOOTER = new ReplyError('ERR DUMP payload version or checksum are wrong');
const BAD_DATA = new ReplyError('ERR Bad data format');
const FORBIDDEN_LINK = new ReplyError(
  'NOPERM No permissions to access a key that a compaction rule links to the restored key',
);
/** A smaller payload is parsed in one step. */
const SLICED_FROM_BYTES = 32 * 1024;
const FREQ_MAX = 255;
/** IDLETIME or FREQ was not given. */
const NONE = -1;

interface Options {
  replaces: boolean;
  isAbsolute: boolean;
  idle: number;
  uses: number;
}

const FORM = {
  group: 'generic',
  complexity:
    'O(N*M) for a value of N elements with M bytes each on average; O(N*M*log(N)) for a sorted set.',
  arity: -4,
  keys: [oneKey(['OW', 'update'])],
  args:
    'key ttl:int serialized-value [REPLACE]@3.0.0 [ABSTTL]@5.0.0 ' +
    '[IDLETIME seconds:int]@5.0.0 [FREQ frequency:int]@5.0.0',
  history: [
    ['3.0.0', 'Takes `REPLACE`.'],
    ['5.0.0', 'Takes `ABSTTL`.'],
    ['5.0.0', 'Takes `IDLETIME` and `FREQ`.'],
  ],
  categories: ['dangerous'],
  reply: { const: 'OK' },
} as const;

export const restore: CommandSpec = {
  ...FORM,
  name: 'restore',
  summary: 'Creates a key from a DUMP payload.',
  since: '2.6.0',
  flags: ['write', 'denyoom'],
  prepare: readAhead,
  run: restoreKey,
};

export const restoreAsking: CommandSpec = {
  ...FORM,
  name: 'restore-asking',
  summary:
    'Internal: RESTORE into a slot that is being imported, as MIGRATE sends it in a cluster.',
  since: '3.0.0',
  group: 'server',
  categories: ['keyspace', 'dangerous'],
  docFlags: ['syscmd'],
  flags: ['write', 'denyoom', 'asking'],
  prepare: readAhead,
  run: restoreKey,
};

// Scratch value; it does not carry over between calls.
const VALUE = scratch(new DetachedValue());

function readAhead({ args, client, server }: Call): boolean {
  if (args.len(3) < SLICED_FROM_BYTES) return true;
  const { db, user } = client;
  client.prepared ??= server.payloads.beginReading(
    db,
    user.skipsSanitizing,
    isObeyed(client),
    server.clock,
  );
  return client.prepared.readSome(args.view(3));
}

function restoreKey(call: Call): void {
  const { args, db, reply } = call;
  const options = parseOptions(new ArgCursor(call.args, 4));
  if (!options.replaces && call.overwrite(1) !== 0) throw BUSY_KEY;
  const ttl = args.int64(2);
  if (ttl < 0n) throw INVALID_TTL;
  readPayload(call);
  checkLinks(call);
  const expiry = ttl === 0n || options.isAbsolute ? ttl : ttl + BigInt(call.now);
  if (expiry > INT64_MAX) {
    VALUE.drop(db);
    throw invalidExpire(call.command.fullName);
  }

  const isBlessed = db.content.blessed?.has(call.readNoStats(1)) ?? false;
  const oldType = options.replaces ? removeOld(call) : undefined;
  if (expiry !== 0n && call.isPast(expiry)) {
    VALUE.drop(db);
    if (call.follows.immediateExpiry) call.keyspace.expired++;
    if (oldType !== undefined) notifyDeleted(call);
    reply.ok();
    return;
  }
  const e = VALUE.addTo(db, args.buf, args.off(1), args.len(1), 0);
  db.setBlessed(e, isBlessed);
  call.notify(1, EventClass.New, 'new');
  if (expiry !== 0n) {
    db.setExpiry(e, expiry);
    call.noteExpiry(db, e);
  }
  if (call.propagating) propagateRestore(call, e, expiry, options.isAbsolute, VALUE.isUnportable);
  setClock(call, e, options);
  call.changed(1, EventClass.Generic, 'restore');
  call.replaced(db, 1, oldType, typeOf(db, e));
  reply.ok();
}

/** Puts the payload's value into VALUE. @throws ReplyError */
function readPayload({ args, client, db, isReplayed, server }: Call): void {
  const isTrusted = client.user.skipsSanitizing;
  const outcome =
    client.prepared?.finish(db, VALUE) ??
    server.payloads.deserialize(
      db,
      args.buf,
      args.off(3),
      args.len(3),
      VALUE,
      isTrusted,
      isReplayed,
    );
  if (outcome === 'wrong footer') throw WRONG_FOOTER;
  if (outcome === 'wrong data' || VALUE.kind === Kind.None) throw BAD_DATA;
}

/** The other key of a rule that has ended may still name this one, so VALUE could revive the rule. */
function checkLinks({ args, client, command, db, isReplayed, server }: Call): void {
  if (VALUE.kind !== Kind.Module || isReplayed) return;
  const names = (VALUE.object as ModuleValue).claimedKeys();
  if (names.every((name) => server.acl.mayChangeKey(client, command, args, name, true))) return;
  VALUE.drop(db);
  throw FORBIDDEN_LINK;
}

/** Deletes the existing key. @returns its type, or undefined if it was missing or expired */
function removeOld(call: Call): string | undefined {
  const e = call.readNoStats(1);
  if (e === 0) return undefined;
  const type = typeOf(call.db, e);
  call.keyspace.removeReplaced(call.db, e);
  return type;
}

function notifyDeleted(call: Call): void {
  const lazy = call.server.config.values['lazyfree-lazy-server-del'];
  call.propagateAs(lazy ? 'UNLINK' : 'DEL', call.args.view(1));
  call.changed(1, EventClass.Generic, 'del');
}

function setClock({ db, server }: Call, e: number, { idle, uses }: Options): void {
  if (isLfuPolicy(server.config.values['maxmemory-policy'])) {
    if (uses !== NONE) db.setClock(e, restoredLfuClock(uses, db.clock));
  } else if (idle !== NONE) db.setClock(e, restoredLruClock(idle, db.clock));
}

function parseOptions(cursor: ArgCursor): Options {
  const options: Options = { replaces: false, isAbsolute: false, idle: NONE, uses: NONE };
  while (cursor.hasNext) {
    if (cursor.take('REPLACE')) options.replaces = true;
    else if (cursor.take('ABSTTL')) options.isAbsolute = true;
    else if (options.uses === NONE && cursor.take('IDLETIME')) {
      options.idle = cursor.int();
      if (options.idle < 0) throw INVALID_IDLE;
    } else if (options.idle === NONE && cursor.take('FREQ')) {
      options.uses = cursor.int();
      if (options.uses < 0 || options.uses > FREQ_MAX) throw INVALID_FREQ;
    } else throw SYNTAX_ERROR;
  }
  return options;
}
