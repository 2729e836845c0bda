/** The endpoint for an array: its size, and a page of the elements from an index on. */
import { optional } from '../../../server/network/link.js';
import type { ReplyOf } from '../../contract/routes.js';
import { type ApiRequest, cursorOf, keyOf } from '../endpoint.js';
import { preview } from '../values/version.js';
import { numberOf, readerOf } from './reader.js';

const MAX_INDEX = 2n ** 64n - 2n;
const PAGE_ELEMENTS = 100;
/** ARSCAN returns whole values, so an array of large values gets pages of about this size. */
const PAGE_BYTES = 1024 * 1024;

export async function array(request: ApiRequest<'array'>): Promise<ReplyOf<'array'>> {
  const { connections, query } = request;
  const read = readerOf(request);
  const key = keyOf(query);
  const [length, count, bytes] = await Promise.all([
    read('ARLEN'),
    read('ARCOUNT'),
    optional(connections.at(key).command('MEMORY', 'USAGE', key)),
  ]);
  const fitting = Math.ceil((PAGE_BYTES * numberOf(count)) / (numberOf(bytes) || 1));
  const limit = Math.max(1, Math.min(PAGE_ELEMENTS, fitting));
  const page = (await read('ARSCAN', cursorOf(query), MAX_INDEX, 'LIMIT', limit)) as Buffer[][];
  const elements = page.map(([index, value]) => ({
    index: String(index),
    value: preview(value!),
  }));
  const next = BigInt(elements.at(-1)?.index ?? MAX_INDEX) + 1n;
  return {
    length: String(length),
    count: String(count),
    elements,
    next: next < BigInt(String(length)) ? String(next) : '',
  };
}
