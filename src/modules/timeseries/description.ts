/**
 * The key name and the labels of a series. Few commands need them, so they are a piece in the arena
 * (keyspace/module/pieces.ts), and are decoded on demand:
 *
 *     | length | key name | length | label name | length | label value | …
 */
import { SEGMENT_MASK, SEGMENT_SHIFT } from '../../datastructs/memory/arena.js';
import { readUint32, writeUint32 } from '../../datastructs/memory/uint32.js';
import { withView } from '../../datastructs/memory/views.js';
import type { RecordReader, RecordWriter } from '../../datastructs/record.js';
import type { Piece, PieceStore } from '../../keyspace/module/pieces.js';
import { latin1Text, writeLatin1 } from '../../text/latin1.js';
import type { Label } from './label-index.js';

const LENGTH_BYTES = 4;
/** The heap overhead of a decoded label. */
const LABEL_BYTES = 120;
const RECENT_MAX_BYTES = 1024;

/** The labels that were decoded last. The series of a query mostly have the same, and so share them. */
let recent: readonly Label[] = [];

export class Description implements Piece {
  address = 0;
  private segment: Uint8Array | undefined = undefined;
  private at = 0;

  private constructor(
    readonly capacityBytes: number,
    private knownName?: string,
    /** Defined while it has no block. */
    private unplaced?: readonly Label[],
  ) {}

  static of(name: string, labels: readonly Label[], store: PieceStore): Description {
    let bytes = LENGTH_BYTES + name.length;
    for (const label of labels) bytes += 2 * LENGTH_BYTES + label[0].length + label[1].length;
    const description = new Description(bytes, name, labels);
    store.reallocate(description);
    return description;
  }

  get memoryBytes(): number {
    return this.capacityBytes + LABEL_BYTES * (this.unplaced?.length ?? 0);
  }

  get name(): string {
    this.knownName ??= textAt(withView(this.segment!), this.at);
    return this.knownName;
  }

  get labels(): readonly Label[] {
    if (this.unplaced !== undefined) return this.unplaced;
    const buf = withView(this.segment!);
    const labels = recent.slice();
    let count = 0;
    const end = this.at + this.capacityBytes;
    for (let at = this.at + LENGTH_BYTES + readUint32(buf, this.at); at < end;) {
      const known = count < labels.length ? labels[count] : undefined;
      const name = textAt(buf, at, known?.[0]);
      at += LENGTH_BYTES + name.length;
      const value = textAt(buf, at, known?.[1]);
      at += LENGTH_BYTES + value.length;
      labels[count++] = known?.[0] === name && known[1] === value ? known : [name, value];
    }
    if (count < labels.length) labels.length = count;
    if (this.capacityBytes <= RECENT_MAX_BYTES) recent = labels;
    return labels;
  }

  moveInto(_capacityBytes: number, segment?: Uint8Array, at = 0): void {
    const { labels, name } = this;
    this.segment = segment;
    this.at = at;
    this.unplaced = segment === undefined ? labels : undefined;
    if (segment === undefined) return;
    const buf = withView(segment);
    let end = putText(buf, at, name);
    for (const label of labels) end = putText(buf, putText(buf, end, label[0]), label[1]);
  }

  /** @returns false if it has no block */
  pack(out: RecordWriter): boolean {
    out.address(this.address);
    out.int(this.capacityBytes);
    return this.address !== 0;
  }

  static unpack(input: RecordReader, store: PieceStore): Description {
    const address = input.address();
    const description = new Description(input.int());
    store.place(description, address, description.capacityBytes);
    description.segment = store.arena!.bytes[address >>> SEGMENT_SHIFT];
    description.at = (address & SEGMENT_MASK) << 3;
    return description;
  }
}

/** @param likely is returned if it is that text */
function textAt(buf: Buffer, at: number, likely = ''): string {
  const length = readUint32(buf, at);
  const start = at + LENGTH_BYTES;
  let isSame = likely.length === length;
  for (let i = length - 1; isSame && i >= 0; i--) isSame = likely.charCodeAt(i) === buf[start + i];
  return isSame ? likely : latin1Text(buf, start, length);
}

/** @returns the offset after the text */
function putText(buf: Buffer, at: number, text: string): number {
  writeUint32(buf, at, text.length);
  writeLatin1(buf, at + LENGTH_BYTES, text);
  return at + LENGTH_BYTES + text.length;
}
