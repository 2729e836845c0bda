/**
 * HIMPORT: bulk loading of hashes with the same fields. A connection declares the field names once
 * and then sends only values.
 *
 * The results are ordinary hashes, propagated as DEL and HSET.
 */

import { EventClass } from '../../keyspace/event-classes.js';
import { KindSet } from '../../keyspace/kinds.js';
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { Fieldset } from '../../server/api/fieldsets.js';
import { oneKey } from '../key-specs.js';
import { propagateBlessing, propagateElements } from '../propagate-elements.js';
import { helpCommand } from '../server/help.js';
import { FIELDS } from './access.js';

/** Memory limit for the fieldsets of one connection. */
const MAX_FIELDSETS_BYTES = 16 * 1024 * 1024;
/** Each name counts toward that limit with its length plus this overhead. */
const NAME_OVERHEAD_BYTES = 200;
const FIRST_FIELD = 3;
const FIRST_VALUE = 4;

const NO_FIELDSET = new ReplyError('ERR no such fieldset');
const WRONG_COUNT = new ReplyError('ERR value count does not match fieldset field count');
const FIELD_TWICE = new ReplyError('ERR duplicate field name in fieldset');
const TOO_BIG = new ReplyError(
  `ERR the fieldsets of a connection may take ${MAX_FIELDSETS_BYTES} bytes; use HIMPORT DISCARD`,
);

const IMPORTING = { since: '8.10.0', group: 'hash', complexity: 'O(1)' } as const;
const ON_ALL_SHARDS = ['request_policy:all_shards'];

const prepare: CommandSpec = {
  ...IMPORTING,
  name: 'prepare',
  summary: 'Defines a fieldset: a named list of fields, private to this connection.',
  complexity: 'O(N*log(N)) for N fields.',
  arity: -4,
  flags: ['denyoom', 'noscript'],
  traits: ['UsesConnection'],
  args: 'fieldset-name field...',
  tips: ON_ALL_SHARDS,
  reply: 'OK',
  run({ args, client, reply }: Call) {
    let bytes = 0;
    for (let i = 2; i < args.count; i++) bytes += args.len(i) + NAME_OVERHEAD_BYTES;
    client.fieldsets ??= { byName: new Map(), bytes: 0 };
    const { fieldsets } = client;
    const name = args.text(2);
    const total = fieldsets.bytes + bytes - (fieldsets.byName.get(name)?.bytes ?? 0);
    if (total > MAX_FIELDSETS_BYTES) throw TOO_BIG;
    fieldsets.byName.set(name, { fields: sortedFields(args), bytes });
    fieldsets.bytes = total;
    reply.ok();
  },
};

const set: CommandSpec = {
  ...IMPORTING,
  name: 'set',
  summary: 'Creates or replaces a hash from a fieldset and one value per field.',
  complexity: 'O(N) for N fields.',
  arity: -5,
  flags: ['write', 'denyoom', 'noscript'],
  traits: ['UsesConnection'],
  keys: [oneKey(['OW', 'update'], 2)],
  args: 'key fieldset-name value...',
  reply: 'OK',
  run(call: Call) {
    const { args, client, reply } = call;
    const e = call.writeKind(2, KindSet.Hash);
    const fields = client.fieldsets?.byName.get(args.text(3))?.fields;
    if (fields === undefined) throw NO_FIELDSET;
    if (fields.length !== args.count - FIRST_VALUE) throw WRONG_COUNT;
    storeHash(call, fields);
    reply.ok();
    if (!call.propagating) return;
    if (e !== 0) call.propagateAs('DEL', args.view(2));
    const pairs = fields.flatMap(({ name, place }) => [name, args.view(FIRST_VALUE + place)]);
    propagateElements(call, 'HSET', 2, pairs);
    propagateBlessing(call, 2);
  },
};

const discard: CommandSpec = {
  ...IMPORTING,
  name: 'discard',
  summary: 'Deletes a fieldset of this connection.',
  arity: 3,
  flags: ['noscript'],
  traits: ['UsesConnection'],
  args: 'fieldset-name',
  tips: ON_ALL_SHARDS,
  reply: { oneOf: [{ const: 0 }, { const: 1 }] },
  run({ args, client: { fieldsets }, reply }: Call) {
    const name = args.text(2);
    if (fieldsets !== undefined) fieldsets.bytes -= fieldsets.byName.get(name)?.bytes ?? 0;
    reply.int(fieldsets?.byName.delete(name) ? 1 : 0);
  },
};

const discardall: CommandSpec = {
  ...IMPORTING,
  name: 'discardall',
  summary: 'Deletes all fieldsets of this connection.',
  arity: 2,
  flags: ['noscript'],
  traits: ['UsesConnection'],
  tips: ON_ALL_SHARDS,
  reply: 'integer',
  run({ client, reply }: Call) {
    reply.int(client.fieldsets?.byName.size ?? 0);
    client.fieldsets = undefined;
  },
};

export const himport: CommandSpec = {
  ...IMPORTING,
  name: 'himport',
  summary: 'Bulk-loads hashes that share the same field names.',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  categories: ['-hash'],
  reply: 'any',
  subcommands: [
    prepare,
    set,
    discard,
    discardall,
    helpCommand(
      'HIMPORT',
      IMPORTING.since,
      ['hash'],
      [
        'PREPARE <fieldset> <field> [<field> ...]',
        '    Define a named list of fields, private to this connection.',
        'SET <key> <fieldset> <value> [<value> ...]',
        '    Create or replace a hash, with one value for each field of <fieldset>.',
        'DISCARD <fieldset>',
        '    Delete a fieldset.',
        'DISCARDALL',
        '    Delete all fieldsets of this connection.',
      ],
    ),
  ],
};

/**
 * Sorts the fields by length, then by bytes, as Redis lists them.
 * @throws ReplyError on a duplicate
 */
function sortedFields(args: Args): Fieldset['fields'] {
  const fields = Array.from({ length: args.count - FIRST_FIELD }, (_, place) => ({
    name: new Uint8Array(args.view(FIRST_FIELD + place)),
    place,
  }));
  fields.sort((a, b) => a.name.length - b.name.length || Buffer.compare(a.name, b.name));
  if (fields.some(({ name }, i) => i > 0 && Buffer.compare(name, fields[i - 1]!.name) === 0))
    throw FIELD_TWICE;
  return fields;
}

function storeHash(call: Call, fields: Fieldset['fields']): void {
  const { args, db, keyspace } = call;
  FIELDS.begin(db).expect(fields.length);
  FIELDS.expectLookups(fields.length);
  for (const { name, place } of fields) {
    const i = FIRST_VALUE + place;
    FIELDS.set(name, 0, name.length, args.buf, args.off(i), args.len(i));
    keyspace.fieldListener?.fieldChanged(name);
  }
  const { buf, off, len } = FIELDS.begun.range;
  if (FIELDS.table !== undefined) call.putObject(2, FIELDS.kind, FIELDS.table);
  else call.putRaw(2, FIELDS.kind, buf, off, len);
  call.changed(2, EventClass.Hash, 'hset');
}
