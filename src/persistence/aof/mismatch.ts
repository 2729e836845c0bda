/**
 * Tells damage from an edit, when a file of the AOF differs from its checksums.
 *
 * A disk changes bytes in place. A user who cuts commands moves all later bytes, and a file that was
 * truncated and continued, or replaced, never matches again. So each block is looked for at two offsets:
 * from the start of the file, and from its end.
 *
 *     recorded   | A | B | C | D |
 *     damaged    | A | x | C | D |       the bytes around B have kept their distance
 *     cut        | A |b| C | D |         only the rest of B cannot be verified
 *
 * Where nothing matches behind a block, it is damaged if it has the traces of a flipped bit or a zeroed sector.
 */
import { basename } from 'node:path';
import { crc32, findFlippedBit } from '../crc32.js';
import type { Disk } from '../disk.js';
import { BLOCK_BYTES, FileDigest, readRange } from './file-digest.js';
import type { ReadAt } from './reader.js';
import { readSums, SUMS_SUFFIX, type Sums } from './sums-file.js';
import { findZeroSector } from './zeros.js';

/** A range of the present file that is damaged, or that cannot be verified after an edit. */
export interface Mismatch {
  readonly kind: 'damage' | 'edit';
  readonly from: number;
  readonly to: number;
}

/** A range of the recorded file, with the running CRC before and after it. */
interface Block {
  readonly from: number;
  readonly to: number;
  readonly before: number;
  readonly after: number;
}

export class MismatchSearch {
  /** How far the blocks behind an edit have moved, unless the file's end has changed too. */
  private readonly shift: number;

  /** @param size of the present file */
  constructor(
    private readonly read: ReadAt,
    private readonly size: number,
    private readonly sums: Sums,
  ) {
    this.shift = size - sums.size;
  }

  /** @param verified the end of the last block that matches in place, like all before it */
  explain(verified: number): Mismatch {
    const { shift, size } = this;
    const blocks = blocksOf(this.sums).filter(({ from }) => from >= verified);
    const first = blocks[0]!;
    if (shift === 0 || this.flippedByte(first, 0) >= 0) return this.damage(first, 0);
    const next = blocks.findIndex((one) => this.matches(one, 0) || this.matches(one, shift));
    if (next < 0) {
      const isZeroed = blocks.length <= 2 && this.endsInPlace() && this.hasZeros(first);
      return isZeroed ? this.damage(first, 0) : { kind: 'edit', from: verified, to: size };
    }
    // Repeated commands can match at both offsets. A shorter file has certainly been cut.
    const found = blocks[next]!;
    const hasMoved = shift < 0 ? this.matches(found, shift) : !this.matches(found, 0);
    if (!hasMoved) return this.damage(first, 0);
    const damaged = blocks.slice(next).find((one) => !this.matches(one, shift));
    if (damaged !== undefined) return this.damage(damaged, shift);
    return { kind: 'edit', from: verified, to: Math.max(verified, found.from + shift) };
  }

  private damage(block: Block, shift: number): Mismatch {
    const byte = this.flippedByte(block, shift);
    const from = block.from + shift + Math.max(byte, 0);
    return { kind: 'damage', from, to: byte < 0 ? block.to + shift : from + 1 };
  }

  private matches(block: Block, shift: number): boolean {
    return this.crcOf(block, shift) === block.after;
  }

  /** In a larger block, the result would too often be chance. */
  private flippedByte(block: Block, shift: number): number {
    const length = block.to - block.from;
    const crc = length > BLOCK_BYTES ? undefined : this.crcOf(block, shift);
    return crc === undefined ? -1 : findFlippedBit(block.after, crc, length);
  }

  private crcOf({ before, from, to }: Block, shift: number): number | undefined {
    if (from + shift < 0 || to + shift > this.size) return undefined;
    let crc = before;
    readRange(this.read, from + shift, to + shift, (bytes) => {
      crc = crc32(bytes, 0, bytes.length, crc);
    });
    return crc;
  }

  private hasZeros({ from, to }: Block): boolean {
    return findZeroSector(this.read, from, to) !== undefined;
  }

  /** Whether a command or annotation begins where the recorded file ended. */
  private endsInPlace(): boolean {
    if (this.shift < 0) return false;
    const bytes = Buffer.alloc(2);
    this.read(bytes, 0, bytes.length, this.sums.size - 1);
    return /\n[*#]/.test(bytes.toString('latin1'));
  }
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
  const name = basename(path);
  return (
    `${damageText(name, { kind: 'damage', from, to: from + 1 })} Correct it, or restore it from a ` +
    `backup. To use it as it is, delete ${name}${SUMS_SUFFIX}.`
  );
}
