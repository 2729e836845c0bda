/** Reads one page of a hash, list, set, sorted set or stream, as bytes. */
import { pairs } from '../../../resp/reply-text.js';
import { type Argument, CommandError } from '../../../server/network/link.js';
import type { Commands } from '../../connections.js';
import type { PageRange } from '../../contract/values.js';
import { indexOf } from './input.js';

/** A scan may return no elements. It is resumed this often to fill a page. */
const MAX_SCANS = 10;

export const ELEMENTS_PER_PAGE = 100;

/** An element matches a search if any of its parts passes the filter. */
export type Filter = (part: Buffer) => boolean;

/** @returns the next cursor ('' at the end) and the field names */
export async function hashFields(node: Commands, key: Buffer, range: PageRange) {
  try {
    return await scan(node, 'HSCAN', key, range, 'NOVALUES');
  } catch (error) {
    // NOVALUES needs Redis 7.4.
    if (!(error instanceof CommandError && error.code === 'ERR')) throw error;
    const { next, names } = await scan(node, 'HSCAN', key, range);
    return { next, names: names.filter((_, i) => i % 2 === 0) };
  }
}

/** Like `hashFields`, but reads the values too, and returns only the fields that pass the filter. */
export async function matchingFields(node: Commands, key: Buffer, range: PageRange, keep: Filter) {
  const { next, names: flat } = await scan(node, 'HSCAN', key, range);
  return { next, names: pairs(flat).flatMap((pair) => (pair.some(keep) ? [pair[0]] : [])) };
}

export function setMembers(node: Commands, key: Buffer, range: PageRange) {
  return scan(node, 'SSCAN', key, range);
}

export async function listElements(node: Commands, key: Buffer, { count, cursor }: PageRange) {
  const from = indexOf(cursor, 'cursor');
  return (await node.command('LRANGE', key, from, from + count - 1)) as Buffer[];
}

export async function scoredMembers(node: Commands, key: Buffer, range: PageRange) {
  const from = indexOf(range.cursor, 'cursor');
  const order = range.isDescending ? ['REV'] : [];
  const to = from + range.count - 1;
  const flat = await node.command('ZRANGE', key, from, to, ...order, 'WITHSCORES');
  return pairs(flat as Buffer[]) as [member: Buffer, score: Buffer][];
}

/** The cursor is the ID of the page's first entry. */
export async function streamEntries(node: Commands, key: Buffer, range: PageRange) {
  const [command, first, last] = range.isDescending
    ? ['XREVRANGE', '+', '-']
    : ['XRANGE', '-', '+'];
  const from = range.cursor === '0' ? first : range.cursor;
  const entries = await node.command(command, key, from, last, 'COUNT', range.count);
  return entries as [id: Buffer, fields: Buffer[]][];
}

/** Resolves to undefined on a node that lacks the command (before Redis 7.4, or 8.12 for sets). */
export async function fieldTimes(
  node: Commands,
  command: 'HPTTL' | 'HPEXPIRETIME' | 'SPTTL' | 'SPEXPIRETIME',
  key: Buffer,
  fields: readonly Buffer[],
): Promise<number[] | undefined> {
  const keyword = command.startsWith('H') ? 'FIELDS' : 'MEMBERS';
  try {
    return (await node.command(command, key, keyword, fields.length, ...fields)) as number[];
  } catch (error) {
    if (error instanceof CommandError && error.message.startsWith('ERR unknown command'))
      return undefined;
    throw error;
  }
}

async function scan(
  node: Commands,
  command: string,
  key: Buffer,
  { count, cursor }: PageRange,
  ...options: Argument[]
): Promise<{ next: string; names: Buffer[] }> {
  for (let scans = 1, from = cursor; ; scans++) {
    const reply = await node.command(command, key, from, 'COUNT', count, ...options);
    const [next, names] = reply as [Buffer, Buffer[]];
    from = String(next);
    if (from === '0') return { next: '', names };
    if (names.length > 0 || scans === MAX_SCANS) return { next: from, names };
  }
}

/** A user who may not read the TTLs gets a note instead. */
export async function readTtls(
  node: Commands,
  command: 'HPTTL' | 'SPTTL' | 'SPEXPIRETIME',
  key: Buffer,
  names: readonly Buffer[],
): Promise<{ ttls?: number[]; note?: string }> {
  try {
    return { ttls: await fieldTimes(node, command, key, names) };
  } catch (error) {
    if (!(error instanceof CommandError && error.code === 'NOPERM')) throw error;
    return {
      note: `${command === 'HPTTL' ? 'Field' : 'Member'} TTLs are not shown: ${error.message}`,
    };
  }
}
