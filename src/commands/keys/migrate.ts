/**
 * MIGRATE: moves keys to another server.
 *
 * Each key is sent as a RESTORE of its DUMP payload. Keys that the target accepted are deleted
 * here, which is propagated as DEL. Other clients can still read the keys during the transfer (see
 * server/migration).
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { keySlot } from '../../keyspace/key-slot.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import type { Args } from '../../resp/args.js';
import { SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec, KeyRange } from '../../server/api/command.js';
import { keyRange } from '../../server/api/keys.js';
import type { LinkFailure, MigrationResult } from '../../server/api/migration.js';
import { oneKey } from '../key-specs.js';
import { argumentsFrom } from '../redacted-args.js';
import { linkedEntries } from './migrate-linked.js';

const KEY_NOT_EMPTY = new ReplyError(
  'ERR When using MIGRATE KEYS option, the key argument must be set to the empty string',
);
const NOT_HERE = new ReplyError(
  'ERR MIGRATE can not run in a transaction or script: it waits for the target while others are served',
);
const FAILED: Readonly<Record<LinkFailure, string>> = {
  connect: 'IOERR error or timeout connecting to the client',
  write: 'IOERR error or timeout writing to target instance',
  read: 'IOERR error or timeout reading to target instance',
};
const DEFAULT_TIMEOUT_MS = 1000;
const KEY = 3;
const KEY_FLAGS = ['RW', 'access', 'delete'] as const;
const FIRST_OPTION = 6;

interface Options {
  copies: boolean;
  replaces: boolean;
  /** Indexes of the arguments of AUTH or AUTH2. */
  credentials: number[];
  /** The keys are the arguments from `first` up to, but not including, `end`. */
  first: number;
  end: number;
  /** Whether there is an unknown or incomplete option. */
  isMalformed: boolean;
}

export const migrate: CommandSpec = {
  name: 'migrate',
  summary: 'Moves keys to another server.',
  since: '2.6.0',
  group: 'generic',
  complexity:
    'Per key, a DUMP and a DEL on this server and a RESTORE on the target, plus O(N) to send N bytes.',
  arity: -6,
  flags: ['write'],
  traits: ['UsesConnection', 'MovesKeys'],
  categories: ['dangerous'],
  keys: [
    oneKey(KEY_FLAGS, KEY),
    {
      flags: [...KEY_FLAGS, 'incomplete'],
      begin: { keyword: 'KEYS', from: -2 },
      find: { lastKey: -1, step: 1, limit: 0 },
    },
  ],
  args:
    'host port:int (key-selector: key|(empty-string: "")) destination-db:int timeout:int ' +
    '[COPY]@3.0.0 [REPLACE]@3.0.0 [authentication: (auth: AUTH password)@4.0.7|' +
    '(AUTH2 username password)@6.0.0] [keys: KEYS key...]@3.0.6',
  history: [
    ['3.0.0', 'Takes `COPY` and `REPLACE`.'],
    ['3.0.6', 'Takes `KEYS`.'],
    ['4.0.7', 'Takes `AUTH`.'],
    ['6.0.0', 'Takes `AUTH2`.'],
  ],
  tips: ['nondeterministic_output'],
  reply: { oneOf: [{ const: 'OK' }, { const: 'NOKEY' }] },
  getKeys: migratedKeys,
  redactedArgs: possibleCredentials,
  run: runMigrate,
};

function runMigrate(call: Call): void {
  const { args, db, reply, server } = call;
  const options = readOptions(args);
  if (options.isMalformed) throw SYNTAX_ERROR;
  if (options.first !== KEY && args.len(KEY) !== 0) throw KEY_NOT_EMPTY;
  const timeoutMs = args.int(5);
  const database = args.int(4);
  if (!call.canBlock) throw NOT_HERE;

  const entries: number[] = [];
  const keys: Buffer[] = [];
  for (let i = options.first; i < options.end; i++) {
    const e = call.read(i);
    if (e === 0) continue;
    entries.push(e);
    keys.push(Buffer.from(args.view(i)));
  }
  if (keys.length === 0) {
    reply.status('NOKEY');
    return;
  }
  const slot = keySlot(keys[0]!, 0, keys[0]!.length);
  const keepsLinks = !options.copies && server.routes?.isMigrating(slot) === true;
  for (const e of keepsLinks ? linkedEntries(call, entries, slot) : []) {
    entries.push(e);
    keys.push(Buffer.from(db.keyName(e)));
  }
  const target = {
    host: args.text(1),
    port: Number.parseInt(args.text(2), 10) || 0,
    database,
    credentials: options.credentials.map((i) => Buffer.from(args.view(i))),
    timeoutMs: timeoutMs <= 0 ? DEFAULT_TIMEOUT_MS : timeoutMs,
  };
  const wasReplica = server.replication.isPassive;
  const migrated = { entries, keepsLinks, replaces: options.replaces };
  server.migration.send(call, target, migrated, (result) => {
    // A server that has become a replica meanwhile must keep the same keys as its master.
    const isDemoted = server.replication.isPassive && !wasReplica;
    finish(call, options.copies || isDemoted ? [] : keys, result);
  });
}

/** @param keys the keys to delete if the target accepted them */
function finish(call: Call, keys: readonly Buffer[], result: MigrationResult): void {
  const { db, reply } = call;
  const deleted = keys.filter((_, n) => result.accepted[n] === true);
  for (const key of deleted) {
    const e = db.find(key, 0, key.length, 0);
    if (e !== 0) db.remove(e);
    call.dirty++;
    call.changedKey(db, key, EventClass.Generic, 'del');
  }
  if (deleted.length > 0) call.propagateRequest(['DEL', ...deleted]);
  const { error, failure } = result;
  if (error !== undefined) reply.error(`ERR Target instance replied with error: ${error}`);
  else if (failure !== undefined) reply.error(FAILED[failure]);
  else reply.ok();
}

function readOptions(args: Args): Options {
  const options: Options = {
    copies: false,
    replaces: false,
    credentials: [],
    first: KEY,
    end: KEY + 1,
    isMalformed: false,
  };
  const cursor = new ArgCursor(args, FIRST_OPTION);
  while (cursor.hasNext) {
    if (cursor.take('COPY')) options.copies = true;
    else if (cursor.take('REPLACE')) options.replaces = true;
    else if (cursor.take('AUTH', 1)) options.credentials = [cursor.next()];
    else if (cursor.take('AUTH2', 2)) options.credentials = [cursor.next(), cursor.next()];
    else if (cursor.take('KEYS')) return { ...options, first: cursor.at, end: args.count };
    else {
      options.isMalformed = true;
      cursor.next();
    }
  }
  return options;
}

/** Whatever follows AUTH or AUTH2, also if the option is repeated, incomplete or misplaced. */
function possibleCredentials(args: Args): number[] {
  return argumentsFrom(args, FIRST_OPTION).filter(
    (i) => args.is(i - 1, 'AUTH') || args.is(i - 1, 'AUTH2') || args.is(i - 2, 'AUTH2'),
  );
}

/** As in Redis, giving both a key and KEYS (an error) yields no keys. */
function migratedKeys(args: Args): readonly KeyRange[] {
  const { end, first } = readOptions(args);
  return first !== KEY && args.len(KEY) > 0 ? [] : [keyRange(KEY_FLAGS, first, end - 1)];
}
