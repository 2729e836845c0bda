/**
 * Decides whether a file of the AOF is damaged, when it differs from its checksums.
 *
 * A difference alone proves nothing. The file may have been copied while it grew, restored, edited, or
 * continued by another server, and then the checksums describe other bytes. A disk changes bytes in
 * place, so the first block that differs is damaged only if one of these holds:
 *
 * - It differs in one bit, and the next block matches, if one is recorded.
 * - It has a run of zeros that begins and ends exactly at sector boundaries.
 * - Later bytes match in place, and occur nowhere else in the file. Repeated bytes match by chance.
 *
 * verifier.ts adds one more case: the file has exactly its recorded size.
 *
 * Behind a cut, verification resumes where such unique bytes match at their distance from the end.
 */
import { basename } from 'node:path';
import { crc32, findFlippedBit } from '../crc32.js';
import type { Disk } from '../disk.js';
import { readSmallFile } from '../small-file.js';
import { BLOCK_BYTES, FileDigest, readRange } from './file-digest.js';
import type { ReadAt } from './reader.js';
import { readSums, SUMS_SUFFIX, type Sums } from './sums-file.js';
import { hasZeroedSectors } from './zeros.js';

/** How many matching bytes are searched for in the rest of the file. */
const SEARCHED_BYTES_MAX = 1024 * 1024;
/** Each search reads the whole file. */
const SEARCHES_MAX = 8;

/** A range of the present file that is damaged, or that cannot be verified after an edit. */
export interface Mismatch {
  readonly kind: 'damage' | 'edit';
  readonly from: number;
  readonly to: number;
}

interface PresentFile {
  readonly read: ReadAt;
  readonly size: number;
}

/** A range of the recorded file, with the running CRC before and after it. */
interface Block {
  readonly from: number;
  readonly to: number;
  readonly before: number;
  readonly after: number;
}

/**
 * @param size of the present file
 * @param verified the end of the last block that matches, like all before it
 * @returns undefined if the file ends before any block differs
 */
export function explainMismatch(
  read: ReadAt,
  size: number,
  sums: Sums,
  verified: number,
): Mismatch | undefined {
  const blocks = blocksOf(sums).filter(({ from }) => from >= verified);
  if (blocks[0]!.to > size) return undefined;
  const file = { read, size };
  const damage = provenDamage(file, blocks);
  if (damage !== undefined) return damage;
  const shift = size - sums.size;
  const moved = blocks
    .map((block) => ({ ...block, from: block.from + shift, to: block.to + shift }))
    .filter(({ from }) => from >= verified);
  const resumed = findUniqueMatch(file, moved);
  if (resumed < 0) return { kind: 'edit', from: verified, to: size };
  const next = moved.findIndex((block, i) => i > resumed && !matches(file, block));
  if (next < 0) return { kind: 'edit', from: verified, to: moved[resumed]!.from };
  return provenDamage(file, moved.slice(next)) ?? { kind: 'edit', from: verified, to: size };
}

/** @param blocks one that differs, and all behind it */
function provenDamage(file: PresentFile, blocks: readonly Block[]): Mismatch | undefined {
  const [first, next] = blocks;
  const { after, from, to } = first!;
  const flipped = findFlippedBit(after, crcOf(file, first!), to - from);
  const isDamaged =
    (flipped >= 0 && (next === undefined || matches(file, next))) ||
    hasZeroedSectors(file.read, from, to, file.size) ||
    findUniqueMatch(file, blocks) >= 0;
  if (!isDamaged) return undefined;
  // In a larger block, the bit's position would too often be chance.
  if (flipped < 0 || to - from > BLOCK_BYTES) return { kind: 'damage', from, to };
  return { kind: 'damage', from: from + flipped, to: from + flipped + 1 };
}

function matches(file: PresentFile, block: Block): boolean {
  return block.to <= file.size && crcOf(file, block) === block.after;
}

function crcOf({ read }: PresentFile, { before, from, to }: Block): number {
  let crc = before;
  readRange(read, from, to, (bytes) => {
    crc = crc32(bytes, 0, bytes.length, crc);
  });
  return crc;
}

/** The index of the first block that begins a run of matching and unique bytes; else -1. */
function findUniqueMatch(file: PresentFile, blocks: readonly Block[]): number {
  for (let end = 0, searches = 0; searches < SEARCHES_MAX; searches++) {
    const first = blocks.findIndex((block, i) => i >= end && matches(file, block));
    if (first < 0) break;
    const { from } = blocks[first]!;
    const limit = from + SEARCHED_BYTES_MAX;
    end = first + 1;
    while (end < blocks.length && blocks[end]!.from < limit && matches(file, blocks[end]!)) end++;
    const bytes = Buffer.alloc(Math.min(blocks[end - 1]!.to, limit) - from);
    file.read(bytes, 0, bytes.length, from);
    if (occursOnce(file, bytes)) return first;
  }
  return -1;
}

/** Knuth-Morris-Pratt, because `indexOf` can take quadratic time on repeating content. */
function occursOnce({ read, size }: PresentFile, pattern: Buffer): boolean {
  const borders = new Int32Array(pattern.length);
  const extend = (matched: number, byte: number): number => {
    let length = matched;
    while (length > 0 && pattern[length] !== byte) length = borders[length - 1]!;
    return pattern[length] === byte ? length + 1 : 0;
  };
  for (let i = 1; i < pattern.length; i++) borders[i] = extend(borders[i - 1]!, pattern[i]!);
  let matched = 0;
  let count = 0;
  readRange(read, 0, size, (bytes) => {
    for (let i = 0; i < bytes.length && count < 2; i++) {
      matched = extend(matched, bytes[i]!);
      if (matched === pattern.length) count++;
    }
  });
  return count === 1;
}

/** A block without a mark is joined to the next. */
function blocksOf({ blockBytes, crc, marks, size }: Sums): Block[] {
  const blocks: Block[] = [];
  const add = (to: number, after: number | undefined): void => {
    const { to: from, after: before } = blocks.at(-1) ?? { to: 0, after: 0 };
    if (after !== undefined && to > from) blocks.push({ from, to, before, after });
  };
  for (const [i, mark] of marks.entries()) add((i + 1) * blockBytes, mark);
  add(size, crc);
  return blocks;
}

export function damageText(name: string, { from, to }: Mismatch): string {
  const where = to - from === 1 ? `byte ${from} does` : `bytes ${from} to ${to - 1} do`;
  return `The AOF file ${name} is damaged: ${where} not match the checksum.`;
}

/**
 * Other servers and users rewrite the manifest, so only a difference of one bit counts as damage. Wider
 * damage breaks its syntax or a file's name.
 * @returns the error message, if it is damaged
 */
export function manifestDamage(disk: Disk, path: string): string | undefined {
  const sums = readSums(disk, path, () => {});
  const digest = sums && FileDigest.ofFile(disk, path);
  if (sums === undefined || digest?.size !== sums.size) return undefined;
  const from = findFlippedBit(sums.crc, digest.crc, sums.size);
  if (from < 0) return undefined;
  // Redis 8 updates these numbers at each shutdown. respd does not use them.
  if (/ (start|end)offset \d*$/.test(readSmallFile(disk, path).toString('latin1', 0, from)))
    return undefined;
  const name = basename(path);
  return (
    `${damageText(name, { kind: 'damage', from, to: from + 1 })} Correct it, or restore it from a ` +
    `backup. To use it as it is, delete ${name}${SUMS_SUFFIX}.`
  );
}
