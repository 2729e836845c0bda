/**
 * The endpoints that count keys by prefix: one slice of a scan, for one level of the tree. Below the
 * `prefix` parameter, a key belongs to the branch that ends at its next delimiter, or it is a
 * leaf. The browser adds up the slices, so the server keeps no state.
 */

import type { PrefixCounts } from '../contract/keys.js';
import type { ReplyOf } from '../contract/routes.js';
import { type ApiRequest, cursorOf } from './endpoint.js';
import { filterOf, scanSlice } from './key-scan.js';
import { describeKeys } from './keys.js';

/** A delimiter beyond this many bytes starts no branch, because a prefix must fit in a URL. */
const PREFIX_MAX_BYTES = 1024;
/** A slice ends once it has this many branches, or keys to list. */
const SLICE_ENTRIES = 1000;
const BIGGEST_LEAVES = 20;

interface Sum {
  count: number;
  bytes: number;
}

class Level {
  private readonly all: Sum = { count: 0, bytes: 0 };
  /** By prefix, in latin1. */
  private readonly branches = new Map<string, Sum>();
  private readonly delimiter: Buffer;

  constructor(
    private readonly prefix: Buffer,
    delimiter: string | null,
  ) {
    this.delimiter = Buffer.from(delimiter ?? ':');
  }

  get isFull(): boolean {
    return this.branches.size >= SLICE_ENTRIES;
  }

  /** @returns whether the key is a leaf */
  add(name: Buffer, bytes: number): boolean {
    this.all.count++;
    this.all.bytes += bytes;
    const at = name.indexOf(this.delimiter, this.prefix.length);
    const end = at + this.delimiter.length;
    if (at < 0 || this.delimiter.length === 0 || end > PREFIX_MAX_BYTES) return true;
    const prefix = name.toString('latin1', 0, end);
    const sum = this.branches.get(prefix) ?? { count: 0, bytes: 0 };
    if (sum.count++ === 0) this.branches.set(prefix, sum);
    sum.bytes += bytes;
    return false;
  }

  summary(): PrefixCounts {
    const branches: PrefixCounts['branches'] = [...this.branches].map(
      ([prefix, { bytes, count }]) => [prefix, count, bytes],
    );
    return { ...this.all, branches };
  }
}

/**
 * Counts the keys that match `match` and `type`. It also lists as many leaves as the `leaves`
 * parameter asks for, and as many keys of the branches as `nested` does. With `numbered`, leaves
 * that have a digit after the prefix get that quota, so that they cannot crowd out the others.
 */
export async function tree({ connections, query }: ApiRequest<'tree'>): Promise<ReplyOf<'tree'>> {
  const filter = filterOf((name) => query.get(name));
  const level = new Level(filter.prefix, query.get('delimiter'));
  const wanted = {
    leaves: Number(query.get('leaves')),
    numbered: Number(query.get('numbered')),
    nested: Number(query.get('nested')),
  };
  const { length } = filter.prefix;
  const quotaOf = (leaf: Buffer) =>
    query.has('numbered') && /\d/.test(leaf.toString('latin1', length, length + 1))
      ? 'numbered'
      : 'leaves';
  const listed: Buffer[] = [];
  const slice = await scanSlice(connections, filter, cursorOf(query), {
    async visit(names) {
      for (const name of names)
        if (wanted[level.add(name, 0) ? quotaOf(name) : 'nested']-- > 0) listed.push(name);
    },
    isFull: () => level.isFull || listed.length >= SLICE_ENTRIES,
  });
  return { ...slice, ...level.summary(), keys: await describeKeys(connections, listed) };
}

/** Adds up MEMORY USAGE, and lists the biggest leaves. */
export async function memory({
  connections,
  query,
}: ApiRequest<'memory'>): Promise<ReplyOf<'memory'>> {
  const filter = filterOf((name) => query.get(name));
  const level = new Level(filter.prefix, query.get('delimiter'));
  let biggest: { name: Buffer; bytes: number }[] = [];
  const slice = await scanSlice(connections, filter, cursorOf(query), {
    async visit(names) {
      const sizes = await Promise.all(
        names.map((name) => connections.at(name).command('MEMORY', 'USAGE', name)),
      );
      for (const [i, name] of names.entries()) {
        const bytes = sizes[i] as number | null;
        if (bytes !== null && level.add(name, bytes)) biggest.push({ name, bytes });
      }
      biggest = biggest.sort((a, b) => b.bytes - a.bytes).slice(0, BIGGEST_LEAVES);
    },
    isFull: () => level.isFull,
  });
  const keys = biggest.map(({ bytes, name }) => ({ key: name.toString('base64url'), bytes }));
  return { ...slice, ...level.summary(), keys };
}
