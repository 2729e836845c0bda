/** The actions that create a key or add an element to one. Neither overwrites anything. */

import type { ReplyOf } from '../../contract/routes.js';
import type { NewElement, Ref } from '../../contract/values.js';
import type { Unchecked } from '../../http.js';
import type { ActionRequest } from '../endpoint.js';
import { bytesOf, choose, fieldsOf, invalid, keyIn, scoreOf, ttlSecondsOf } from './input.js';
import { jsonPath, pathOf } from './json-path.js';
import { exists, resolve, valueIn } from './reference.js';
import { type Command, transact } from './transaction.js';
import { changed } from './version.js';

type Add = (key: Buffer, body: Unchecked<NewElement>) => Command;

/** By type, the command that adds an element. It replies with 0 if the element exists. */
const ADD_ELEMENT: Readonly<Record<string, Add>> = {
  hash: (key, body) => ['HSETNX', key, fieldIn(body), valueIn(body)],
  list: (key, body) => [body['end'] === 'head' ? 'LPUSH' : 'RPUSH', key, valueIn(body)],
  set: (key, body) => ['SADD', key, valueIn(body)],
  zset: (key, body) => ['ZADD', key, 'NX', scoreOf(body['score']), valueIn(body)],
  stream: (key, body) => ['XADD', key, '*', ...entryIn(body)],
};

const CREATE: Readonly<Record<string, Add>> = {
  string: (key, body) => ['SET', key, valueIn(body)],
  ...ADD_ELEMENT,
  'ReJSON-RL': (key, body) => ['JSON.SET', key, '$', valueIn(body)],
};

/** Creates the key `name` with its first element, and with `ttlSeconds` if that is given. */
export async function newKey({
  body,
  connections,
}: ActionRequest<'new-key'>): Promise<ReplyOf<'new-key'>> {
  const key = bytesOf(body['name'], 'name');
  const commands = [choose(CREATE, body['type'], 'type')(key, body)];
  if (body['ttlSeconds'] !== undefined)
    commands.push(['EXPIRE', key, ttlSecondsOf(body['ttlSeconds'])]);
  await transact(connections, key, async (node) => {
    if (String(await node.command('TYPE', key)) !== 'none') throw exists('key');
    return commands;
  });
  return { key: key.toString('base64url') };
}

export async function addElement({
  body,
  connections,
}: ActionRequest<'add-element'>): Promise<ReplyOf<'add-element'>> {
  const key = keyIn(body);
  const { type } = body;
  const command = choose(ADD_ELEMENT, type, 'type')(key, body);
  const node = connections.at(key);
  // A key that has expired in the meantime should not come back without its TTL.
  if (String(await node.command('TYPE', key)) !== type) throw changed();
  if ((await node.command(...command)) === 0) throw exists(type === 'hash' ? 'field' : 'member');
  return {};
}

/** Adds the member `field` to the JSON object at `ref`, or without it, appends to the array there. */
export async function addJson({
  body,
  connections,
}: ActionRequest<'add-json'>): Promise<ReplyOf<'add-json'>> {
  const key = keyIn(body);
  const ref = fieldsOf<Ref>(body['ref'], 'reference');
  const path = pathOf(ref['path']);
  const { field } = body;
  const [reply] = await transact(connections, key, async (node) => {
    await resolve(node, key, ref);
    if (field === undefined) return [['JSON.ARRAPPEND', key, jsonPath(path), valueIn(body)]];
    const member = jsonPath([...path, String(fieldIn(body))]);
    if (String(await node.command('JSON.TYPE', key, member)) !== '') throw exists('member');
    return [['JSON.SET', key, member, valueIn(body), 'NX']];
  });
  if (reply === null || (Array.isArray(reply) && typeof reply[0] !== 'number')) throw changed();
  return {};
}

function fieldIn(body: { field: unknown }): Buffer {
  return bytesOf(body['field'], 'field');
}

/** The fields and values of a stream entry, alternating. */
function entryIn({ entry }: Unchecked<NewElement>): Buffer[] {
  if (!Array.isArray(entry) || entry.length === 0 || entry.length % 2 !== 0)
    throw invalid('A stream entry needs fields, each with a value.');
  return entry.map((item) => bytesOf(item, 'field or value'));
}
