/**
 * A reference names one value within a key: the string itself, a hash field, a list element, a
 * member, a field of a stream entry or a JSON value. The web UI gets references with each page, and
 * sends them back to open or edit a value. Resolving one fails with status 409 if it may no longer
 * name the value that was shown.
 */

import { randomUUID } from 'node:crypto';
import type { Commands } from '../../connections.js';
import type { RequestOf } from '../../contract/routes.js';
import type {
  JsonContext,
  ListPageRef,
  LongNameRef,
  NameRef,
  PageRange,
  Ref,
} from '../../contract/values.js';
import type { Unchecked } from '../../http.js';
import { HttpError } from '../../http.js';
import { MEMBER_SHOWN } from '../../shown.js';
import { bytesOf, choose, fieldsOf, indexOf, invalid, scoreOf } from './input.js';
import { jsonPath, jsonSize, jsonText, pathOf } from './json-path.js';
import {
  ELEMENTS_PER_PAGE,
  fieldTimes,
  hashFields,
  listElements,
  readTtls,
  scoredMembers,
  setMembers,
} from './pages.js';
import type { Command } from './transaction.js';
import { changed, digest } from './version.js';

export interface Value {
  /** For a JSON value, an estimate. */
  readonly size: number;
  read(): Promise<Buffer>;
  /** Reads a part without transferring the rest. */
  readRange?(from: number, to: number): Promise<Buffer>;
  /** The commands that store the request's `value`, or `score`. */
  replace?(body: Unchecked<RequestOf<'edit-value'>>): Promise<Command[]>;
  remove?(): Promise<Command[]>;
}

type Resolve = (node: Commands, key: Buffer, ref: Unchecked<Ref>) => Promise<Value>;

export function resolve(node: Commands, key: Buffer, ref: Unchecked<Ref>): Promise<Value> {
  return choose(TYPES, ref['type'], 'type')(node, key, ref);
}

export function nameReference(name: Buffer, page: PageRange): NameRef {
  return name.length > MEMBER_SHOWN
    ? { ...page, digest: digest(name) }
    : name.toString('base64url');
}

/** The name of a hash field or set member. */
export function fieldOf(node: Commands, key: Buffer, ref: Unchecked<Ref>): Promise<Buffer> {
  const read = ref['type'] === 'set' ? setMembers : hashFields;
  return nameOf(ref, async (page) => (await read(node, key, page)).names);
}

const TYPES: Readonly<Record<Ref['type'], Resolve>> = {
  async string(node, key) {
    if (String(await node.command('TYPE', key)) !== 'string') throw changed();
    return {
      size: (await node.command('STRLEN', key)) as number,
      read: () => existing(node.command('GET', key)),
      readRange: (from, to) => existing(node.command('GETRANGE', key, from, to - 1)),
      replace: async (body) => [['SET', key, valueIn(body), 'XX', 'KEEPTTL']],
    };
  },

  async hash(node, key, ref) {
    const field = await fieldOf(node, key, ref);
    if (ref['part'] === 'name') return loaded(field);
    return {
      size: (await node.command('HSTRLEN', key, field)) as number,
      read: () => existing(node.command('HGET', key, field)),
      async replace(body) {
        // HSET removes the field's TTL.
        const [expiresAt = -1] = (await fieldTimes(node, 'HPEXPIRETIME', key, [field])) ?? [];
        const expire = expiresAt < 0 ? [] : [['HPEXPIREAT', key, expiresAt, 'FIELDS', 1, field]];
        return [['HSET', key, field, valueIn(body)], ...expire];
      },
      remove: async () => [['HDEL', key, field]],
    };
  },

  /** Equal elements are common in lists, so the whole page must be unchanged. */
  async list(node, key, ref) {
    const page = fieldsOf<ListPageRef | PageRange>(ref['page'], 'page');
    const index = indexOf(ref['index'], 'index');
    const values = await listElements(node, key, rangeOf(page));
    const value = values[index - Number(page['cursor'])];
    if (value === undefined || digest(...values) !== page['digest']) throw changed();
    return {
      ...loaded(value),
      replace: async (body) => [['LSET', key, index, valueIn(body)]],
      async remove() {
        // No command removes by index. LREM searches from the nearer end for a unique marker.
        const marker = `deleted:${randomUUID()}`;
        const direction = index < ((await node.command('LLEN', key)) as number) / 2 ? 1 : -1;
        return [
          ['LSET', key, index, marker],
          ['LREM', key, direction, marker],
        ];
      },
    };
  },

  async set(node, key, ref) {
    const member = await fieldOf(node, key, ref);
    const has = async (name: Buffer) => (await node.command('SISMEMBER', key, name)) === 1;
    if (!(await has(member))) throw changed();
    const remove = ['SREM', key, member];
    return {
      ...loaded(member),
      async replace(body) {
        const value = valueIn(body);
        if (value.equals(member)) return [];
        if (await has(value)) throw exists('member');
        const [expiresAt = -1] = (await readTtls(node, 'SPEXPIRETIME', key, [member])).ttls ?? [];
        const expire = expiresAt < 0 ? [] : [['SPEXPIREAT', key, expiresAt, 'MEMBERS', 1, value]];
        // Adding first keeps the key, and so its TTL, if this is the only member.
        return [['SADD', key, value], ...expire, remove];
      },
      remove: async () => [remove],
    };
  },

  async zset(node, key, ref) {
    const member = await nameOf(ref, async (page) =>
      (await scoredMembers(node, key, page)).map(([name]) => name),
    );
    if (String(await node.command('ZSCORE', key, member)) !== ref['score']) throw changed();
    const remove = ['ZREM', key, member];
    return {
      ...loaded(member),
      async replace(body) {
        const value = body['value'] === undefined ? member : valueIn(body);
        const add = ['ZADD', key, scoreOf(body['score'] ?? ref['score']), value];
        if (value.equals(member)) return [add];
        if ((await node.command('ZSCORE', key, value)) !== null) throw exists('member');
        return [add, remove];
      },
      remove: async () => [remove],
    };
  },

  /** `position` counts the entry's fields and values alike. */
  async stream(node, key, ref) {
    const id = String(ref['id']);
    const [entry] = (await node.command('XRANGE', key, id, id, 'COUNT', 1)) as Buffer[][][];
    const value = entry?.[1]?.[indexOf(ref['position'], 'position')];
    if (value === undefined) throw changed();
    return loaded(value);
  },

  async array(node, key, ref) {
    return loaded(await existing(node.command('ARGET', key, String(ref['index']))));
  },

  /** The attributes of an element. */
  async vectorset(node, key, ref) {
    const element = Buffer.from(String(ref['element']), 'base64url');
    return loaded(await existing(node.command('VGETATTR', key, element)));
  },

  async json(node, key, ref) {
    const path = pathOf(ref['path']);
    if (ref['context'] !== undefined) {
      const context = fieldsOf<JsonContext>(ref['context'], 'context');
      const around = path.slice(0, indexOf(context['depth'], 'depth'));
      if (digest(await jsonText(node, key, around)) !== context['digest']) throw changed();
    }
    return {
      size: await jsonSize(node, key, path),
      read: () => jsonText(node, key, path),
      replace: async (body) => [['JSON.SET', key, jsonPath(path), valueIn(body), 'XX']],
      remove: async () => [['JSON.DEL', key, jsonPath(path)]],
    };
  },
};

export function exists(noun: string): HttpError {
  return new HttpError(409, `A ${noun} with this name already exists. Nothing was changed.`);
}

export function valueIn(body: { value: unknown }): Buffer {
  return bytesOf(body['value'], 'value');
}

async function nameOf(
  ref: Unchecked<Ref>,
  read: (page: PageRange) => Promise<Buffer[]>,
): Promise<Buffer> {
  if (typeof ref['name'] === 'string') return Buffer.from(ref['name'], 'base64url');
  const page = fieldsOf<LongNameRef>(ref['name'], 'name');
  const name = (await read(rangeOf(page))).find((one) => digest(one) === page['digest']);
  if (name === undefined) throw changed();
  return name;
}

function rangeOf(page: Unchecked<PageRange>): PageRange {
  const count = indexOf(page['count'], 'count');
  if (count < 1 || count > ELEMENTS_PER_PAGE) throw invalid('The count is out of range.');
  return { cursor: String(page['cursor']), count, isDescending: page['isDescending'] === true };
}

function loaded(bytes: Buffer): Value {
  return { size: bytes.length, read: async () => bytes };
}

async function existing(reply: Promise<unknown>): Promise<Buffer> {
  const bytes = await reply;
  if (bytes === null) throw changed();
  return bytes as Buffer;
}
