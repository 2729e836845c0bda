/**
 * The fields of objects as a run of bytes, to be read back in the same order. A record may contain
 * arena addresses, so it never leaves the process. They are at its end, the first one last, where
 * defragmentation finds them without knowing the other fields.
 */
import { latin1Text } from '../text/latin1.js';
import { copyBytes } from './memory/move-bytes.js';
import { viewOf, withView } from './memory/views.js';

export const RECORD_MAX_BYTES = 1024;
const NO_VIEW = new DataView(new ArrayBuffer(0));
/** What follows the first word of a `numeric`. Any other first word is its value. */
const Follows = { Double: -1, Bigint: -2 } as const;

const PART_ADDRESS_SHIFT = 11;
const PART_SUMMARY_SHIFT = 20;

/** A copy of some fields of a record, which can be read later or written again as they are. */
export class RecordPart {
  /** The fields, followed by their addresses. */
  readonly words: number[];

  constructor(readonly head: number) {
    this.words = new Array(((this.length + 3) >>> 2) + this.addressCount);
  }

  get length(): number {
    return this.head & ((1 << PART_ADDRESS_SHIFT) - 1);
  }

  get addressCount(): number {
    return (this.head & ((1 << PART_SUMMARY_SHIFT) - 1)) >>> PART_ADDRESS_SHIFT;
  }

  get summary(): number {
    return this.head >>> PART_SUMMARY_SHIFT;
  }

  /** @returns a reader that is valid until the next call */
  open(): RecordReader {
    partWriter.length = partWriter.addressCount = 0;
    partWriter.copyPart(this);
    partWriter.finish(0);
    partReader.open(partWriter.buffer, 4, partWriter.length);
    return partReader;
  }
}

export class RecordWriter {
  /** Above RECORD_MAX_BYTES, the record is incomplete. */
  length = 0;
  addressCount = 0;
  /** Must be set if the value has a block that `address` does not get. */
  hasOtherBlocks = false;
  private readonly addresses = new Int32Array(RECORD_MAX_BYTES / 4);
  readonly buffer = withView(new Uint8Array(RECORD_MAX_BYTES + 8));
  private readonly view = viewOf(this.buffer);

  /** Starts a record, whose first word is left for `finish`. */
  begin(): void {
    this.length = 4;
    this.addressCount = 0;
    this.hasOtherBlocks = false;
  }

  /** @returns whether the record is complete */
  finish(firstWord: number): boolean {
    if (this.length + 4 * this.addressCount > RECORD_MAX_BYTES) return false;
    this.view.setInt32(0, firstWord, true);
    for (let i = this.addressCount - 1; i >= 0; i--) this.int(this.addresses[i]!);
    return true;
  }

  /** @param address of a block, or the complement of a radix tree's root, which stands for all its blocks */
  address(address: number): void {
    if (this.addressCount < this.addresses.length) this.addresses[this.addressCount++] = address;
  }

  /** @param n a signed or unsigned 32-bit integer */
  int(n: number): void {
    if (this.length <= RECORD_MAX_BYTES) this.view.setInt32(this.length, n, true);
    this.length += 4;
  }

  double(n: number): void {
    if (this.length <= RECORD_MAX_BYTES) this.view.setFloat64(this.length, n, true);
    this.length += 8;
  }

  /** Any number, or a signed 64-bit bigint. A small natural number takes 4 bytes, and all else 12. */
  numeric(n: number | bigint): void {
    if (typeof n === 'bigint') {
      this.int(Follows.Bigint);
      if (this.length <= RECORD_MAX_BYTES) this.view.setBigInt64(this.length, n, true);
      this.length += 8;
    } else if ((n & 0x7fffffff) === n && !Object.is(n, -0)) this.int(n);
    else {
      this.int(Follows.Double);
      this.double(n);
    }
  }

  latin1(text: string): void {
    this.int(text.length);
    if (this.length + text.length <= RECORD_MAX_BYTES)
      for (let i = 0; i < text.length; i++) this.view.setUint8(this.length + i, text.charCodeAt(i));
    this.length += text.length;
  }

  bytes(bytes: Uint8Array): void {
    this.int(bytes.length);
    const { length: at, view } = this;
    this.length += bytes.length;
    if (this.length > RECORD_MAX_BYTES) return;
    for (let i = 0; i < bytes.length; i++) view.setUint8(at + i, bytes[i]!);
  }

  /**
   * Writes fields that are read back as a RecordPart. Another field must follow.
   * @param summary 11 bits that can be read without opening the part
   */
  part(summary: number, write: () => boolean): boolean {
    const { addressCount, length: at } = this;
    this.length += 4;
    if (!write() || this.length > RECORD_MAX_BYTES) return false;
    const addresses = (this.addressCount - addressCount) << PART_ADDRESS_SHIFT;
    const head = (this.length - at - 4) | addresses | (summary << PART_SUMMARY_SHIFT);
    this.view.setInt32(at, head, true);
    return true;
  }

  copyPart({ addressCount, head, length, words }: RecordPart): void {
    this.int(head);
    const { length: at, view } = this;
    this.length += length;
    if (this.length > RECORD_MAX_BYTES) return;
    const count = words.length - addressCount;
    for (let i = 0; i < count; i++) view.setInt32(at + 4 * i, words[i]!, true);
    for (let i = count; i < words.length; i++) this.address(words[i]!);
  }

  copyTo(segment: Uint8Array, at: number): void {
    copyBytes(this.buffer, 0, this.length, segment, at);
  }
}

export class RecordReader {
  private view: DataView = NO_VIEW;
  private segment: Uint8Array | undefined = undefined;
  private at = 0;
  private end = 0;

  open(segment: Uint8Array, at: number, end: number): void {
    this.view = viewOf(withView(segment));
    this.segment = segment;
    this.at = at;
    this.end = end;
  }

  /** Drops the view, which would keep its segment alive. */
  close(): void {
    this.view = NO_VIEW;
    this.segment = undefined;
  }

  int(): number {
    this.at += 4;
    return this.view.getInt32(this.at - 4, true);
  }

  address(): number {
    this.end -= 4;
    return this.view.getInt32(this.end, true);
  }

  double(): number {
    this.at += 8;
    return this.view.getFloat64(this.at - 8, true);
  }

  numeric(): number | bigint {
    const first = this.int();
    if (first >= 0) return first;
    if (first === Follows.Double) return this.double();
    this.at += 8;
    return this.view.getBigInt64(this.at - 8, true);
  }

  latin1(): string {
    const length = this.int();
    this.at += length;
    return latin1Text(withView(this.segment!), this.at - length, length);
  }

  /** @returns a copy */
  bytes(): Uint8Array {
    const bytes = new Uint8Array(this.int());
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.view.getUint8(this.at++);
    return bytes;
  }

  part(): RecordPart {
    const part = new RecordPart(this.int());
    const { addressCount, length, words } = part;
    const { at, view } = this;
    const count = words.length - addressCount;
    for (let i = 0; i < count; i++) words[i] = view.getInt32(at + 4 * i, true);
    for (let i = count; i < words.length; i++) words[i] = this.address();
    this.at += length;
    return part;
  }
}

const partWriter = new RecordWriter();
const partReader = new RecordReader();
