/**
 * BLESS: protects keys from eviction.
 *
 * Source: https://redis.io/docs/latest/commands/bless-set/
 */
import { EventClass } from '../../keyspace/event-classes.js';
import { NO_SUCH_KEY, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { beginScanned, parseCursor } from '../scan-options.js';
import { helpCommand } from '../server/help.js';
import { hiddenSlots, isHidden } from './hidden-keys.js';
import { isExpired, replyKey } from './scan.js';

const BAD_COUNT = new ReplyError(
  'ERR value is out of range, value must between 1 and 9223372036854775807',
);
const DEFAULT_COUNT = 1024;
const NO_EVICT = 'NO-EVICT';

const FORM = { since: '8.12.0', group: 'generic', complexity: 'O(1)' } as const;
const CHANGING = {
  ...FORM,
  arity: 4,
  categories: ['-keyspace', 'dangerous'],
  // Redis has no `update`, and so lets a user with read access change the key's protection.
  keys: [oneKey(['RW', 'update'], 2)],
  args: 'key NO-EVICT',
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
} satisfies Partial<CommandSpec>;

const set: CommandSpec = {
  ...CHANGING,
  name: 'set',
  summary: 'Protects a key from eviction.',
  flags: ['write', 'denyoom', 'fast'],
  run: (call: Call) => change(call, true),
};

const clear: CommandSpec = {
  ...CHANGING,
  name: 'clear',
  summary: 'Allows a key to be evicted again.',
  flags: ['write', 'fast'],
  run: (call: Call) => change(call, false),
};

const get: CommandSpec = {
  ...FORM,
  name: 'get',
  summary: 'Tells whether a key is protected from eviction.',
  arity: 3,
  flags: ['fast'],
  keys: [oneKey(['RO'], 2)],
  args: 'key',
  reply: { arrayOf: 'bulk' },
  run(call: Call) {
    const e = call.readNoTouch(2);
    if (e === 0) throw NO_SUCH_KEY;
    const isBlessed = call.db.isBlessed(e);
    call.reply.array(Number(isBlessed));
    if (isBlessed) call.reply.bulkText(NO_EVICT);
  },
};

const scan: CommandSpec = {
  ...FORM,
  name: 'scan',
  summary: 'Iterates over the protected keys of the selected database with a cursor.',
  complexity: 'O(1) per call; O(N) for a full iteration over N keys.',
  arity: -4,
  flags: [],
  args: 'cursor:int NO-EVICT [COUNT count:int]',
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  reply: { tuple: ['bulk', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { args, db, reply } = call;
    const from = parseCursor(call, 2);
    const hasCount = args.count === 6 && args.is(4, 'COUNT');
    if (!args.is(3, NO_EVICT) || (args.count > 4 && !hasCount)) throw SYNTAX_ERROR;
    const count = hasCount ? args.int(5) : DEFAULT_COUNT;
    if (count < 1) throw BAD_COUNT;
    const found: number[] = [];
    const cursor = db.content.blessed?.scan(from, count, found) ?? 0;
    const hidden = hiddenSlots(call);
    const shown = found.filter((e) => !isExpired(call, db, e) && !isHidden(call, hidden, e));
    beginScanned(reply, cursor, shown.length);
    for (const e of shown) replyKey(call, e);
  },
};

const HELP = [
  'SET <key> NO-EVICT',
  '    Protect the key from eviction.',
  'CLEAR <key> NO-EVICT',
  '    Allow the key to be evicted again.',
  'GET <key>',
  '    Return NO-EVICT if the key is protected.',
  'SCAN <cursor> NO-EVICT [COUNT <count>]',
  '    Iterate over the protected keys.',
];

export const bless: CommandSpec = {
  ...FORM,
  name: 'bless',
  summary: 'Manages the protection of keys from eviction.',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [clear, get, { ...helpCommand('BLESS', FORM.since, [], HELP), ...FORM }, scan, set],
};

function change(call: Call, isBlessed: boolean): void {
  if (!call.args.is(3, NO_EVICT)) throw SYNTAX_ERROR;
  const e = call.write(2);
  if (e === 0) throw NO_SUCH_KEY;
  const changes = call.db.isBlessed(e) !== isBlessed;
  call.db.setBlessed(e, isBlessed);
  if (changes) call.changed(2, EventClass.Generic, isBlessed ? 'bless' : 'unbless');
  call.reply.int(Number(changes));
}
