/**
 * FT.ADD and FT.DEL, the deprecated forms of HSET and DEL. Every index sees their changes as it sees any other
 * write, whichever index they name.
 *
 * FT.ADD stores a document's score, language and payload in fields of its hash. If the index has no SCORE_FIELD,
 * LANGUAGE_FIELD or PAYLOAD_FIELD, it adopts that field. Such a command is propagated as it is, because no other
 * command makes this change to a definition. Any other is propagated as DEL and HSET.
 */
import { setAll } from '../../../commands/hash/set.js';
import { EventClass } from '../../../keyspace/event-classes.js';
import { KindSet } from '../../../keyspace/kinds.js';
import { ArgCursor } from '../../../resp/arg-cursor.js';
import { Args } from '../../../resp/args.js';
import { ReplyError, raise } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import { searchOf } from '../engine/part.js';
import { indexAt } from '../execution/access.js';
import { notLoaded } from '../execution/request.js';
import { Expression, MISSING } from '../expression/expression.js';
import { isTrue } from '../expression/functions.js';
import type { SearchIndex } from '../indexing/search-index.js';
import type { Definition } from '../schema.js';
import { LANGUAGES } from '../text/languages.js';
import { numberOf } from '../value.js';

const KEY = 2;
const SCORE = 3;
const FLAGS = ['REPLACE', 'PARTIAL', 'NOCREATE'] as const;
const OPTIONS = ['LANGUAGE', 'PAYLOAD', 'IF'] as const;
/** In the order in which they follow the other fields. */
const ATTRIBUTES = [
  { option: 'SCORE', field: '__score', setting: 'scoreField' },
  { option: 'LANGUAGE', field: '__language', setting: 'languageField' },
  { option: 'PAYLOAD', field: '__payload', setting: 'payloadField' },
] as const;

type Attribute = (typeof ATTRIBUTES)[number];

interface Addition {
  readonly score: number;
  readonly flags: ReadonlySet<(typeof FLAGS)[number]>;
  /** The argument index of each value. */
  readonly values: Partial<Record<(typeof OPTIONS)[number] | 'SCORE', number>>;
  readonly firstField: number;
}

export function addDocument(call: Call): void {
  const { args, db, isReplayed, reply } = call;
  // A replica or a load must get the key even if it has had to disable the index.
  const index = isReplayed
    ? searchOf(call).find(args.text(1))
    : indexAt(call, 1, () => 'Unknown index name');
  const addition = parseAddition(args);
  const { flags, values } = addition;
  const e = call.overwrite(KEY);
  if (e !== 0 && ((KindSet.Hash >>> db.kind(e)) & 1) === 0)
    throw new ReplyError('Invalid Redis key');
  if (e === 0 && flags.has('NOCREATE')) throw new ReplyError('Document does not exist');
  if (e !== 0 && !flags.has('REPLACE')) throw new ReplyError('Document already exists');
  const isConditional = e !== 0 && values.IF !== undefined && !isReplayed;
  if (isConditional && !holds(call, index!, args.text(values.IF!))) {
    reply.status('NOADD');
    return;
  }
  const attributes = attributesOf(call, addition, index?.definition);
  const adopted = index === undefined ? [] : adopt(call, index.definition, attributes);
  const requests: (string | Uint8Array)[][] = [];
  if (e !== 0 && !flags.has('PARTIAL')) requests.push(removeKey(call, e));
  const pairs: (string | Uint8Array)[] = [];
  for (let i = addition.firstField; i < args.count; i++) pairs.push(args.view(i));
  for (const { field, option } of attributes) pairs.push(field, args.view(values[option]!));
  if (pairs.length > 0) requests.push(setFields(call, pairs));
  if (adopted.length === 0) for (const request of requests) call.propagateRequest(request);
  reply.ok();
}

/** As in Redis, the key is deleted with or without DD, and even if it is not a document of the index. */
export function deleteDocument(call: Call): void {
  if (call.args.count > 4) throw call.args.arityError();
  indexAt(call, 1, () => 'Unknown Index name');
  const e = call.overwrite(KEY);
  if (e !== 0) call.propagateRequest(removeKey(call, e));
  call.reply.int(e === 0 ? 0 : 1);
}

function parseAddition(args: Args): Addition {
  const score = numberOf(args.text(SCORE));
  if (Number.isNaN(score)) throw new ReplyError('Could not parse document score');
  if (score < 0 || score > 1) throw new ReplyError('Score must be between 0 and 1');
  const flags = new Set<(typeof FLAGS)[number]>();
  const values: Addition['values'] = { SCORE };
  const cursor = new ArgCursor(args, SCORE + 1, new ReplyError('No field list found'));
  while (!cursor.take('FIELDS')) {
    const at = cursor.next();
    const flag = FLAGS.find((word) => args.is(at, word));
    const option = OPTIONS.find((word) => args.is(at, word));
    if (flag !== undefined) flags.add(flag);
    else if (option === undefined)
      throw new ReplyError(`Unknown keyword \`${args.text(at).slice(0, 128)}\` provided`);
    else if (cursor.hasNext) values[option] = cursor.next();
    else
      throw new ReplyError(
        `Parsing error for document option ${option}: Expected an argument, but none provided`,
      );
  }
  if ((args.count - cursor.at) % 2 !== 0)
    throw new ReplyError('Fields must be specified in FIELD VALUE pairs');
  const language = values.LANGUAGE;
  if (language !== undefined && !LANGUAGES.includes(args.text(language).toLowerCase()))
    throw new ReplyError('Unsupported language');
  return { score, flags, values, firstField: cursor.at };
}

/** Evaluates IF on the existing hash. It is false as soon as a missing field is read outside exists(). */
function holds(call: Call, index: SearchIndex, condition: string): boolean {
  const expression = new Expression(condition);
  for (const name of expression.properties)
    if (!index.field(name)) throw notLoaded(name, 'pipeline');
  if (index.open(call.db, call.args.text(KEY), call.now) === 0)
    throw new ReplyError('Document does not exist');
  const tested = { get: (name: string) => index.property(name) };
  const get = (name: string) => tested.get(name) ?? raise(MISSING);
  try {
    return isTrue(expression.evaluate({ get, tested }));
  } catch (error) {
    if (error === MISSING) return false;
    throw error;
  }
}

/** The attributes to store. A score of 1 is stored only to overwrite an earlier one. */
function attributesOf(
  { isReplayed, server }: Call,
  { flags, score, values }: Addition,
  definition: Definition | undefined,
): Attribute[] {
  // A cluster would refuse the field, although every document already has this score.
  const isMoot =
    server.cluster !== undefined &&
    !isReplayed &&
    definition!.scoreField === undefined &&
    definition!.score === 1;
  const hasScore = score !== 1 || (flags.has('PARTIAL') && !isMoot);
  return ATTRIBUTES.filter(({ option }) =>
    option === 'SCORE' ? hasScore : values[option] !== undefined,
  );
}

/**
 * Makes the index read the attributes for which it has no field. In a cluster, all masters must agree on a
 * definition, which a command on one key cannot bring about.
 * @returns those attributes
 */
function adopt(call: Call, definition: Definition, attributes: Attribute[]): Attribute[] {
  const lacking = attributes.filter(({ setting }) => definition[setting] === undefined);
  if (lacking.length > 0 && call.server.cluster !== undefined && !call.isReplayed) {
    const options = lacking.map(({ field, option }) => `${option}_FIELD ${field}`).join(' ');
    throw new ReplyError(`ERR In a cluster, this FT.ADD needs an index created with ${options}`);
  }
  for (const { field, setting } of lacking) definition[setting] = field;
  return lacking;
}

/** @returns the equivalent request */
function removeKey(call: Call, e: number): (string | Uint8Array)[] {
  call.db.remove(e);
  call.changed(KEY, EventClass.Generic, 'del');
  return ['DEL', call.args.view(KEY)];
}

/** @returns the equivalent request */
function setFields(call: Call, pairs: (string | Uint8Array)[]): (string | Uint8Array)[] {
  const request = ['HSET', call.args.view(KEY), ...pairs];
  call.nested(() => {
    call.args = Args.from(request);
    setAll(call);
  });
  return request;
}
