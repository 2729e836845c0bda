/**
 * Arena blocks for a value that is a list of resizable pieces: the chunks of a time series, or the
 * slices of an array.
 *
 * - A value that has no arena gets one when it is stored. Until then it needs no cleanup.
 * - Its blocks move and are freed in one step. Beyond ARENA_STRING_MAX, new pieces therefore have
 *   buffers of their own.
 * - A long read keeps pieces, but no views of them, so blocks can move at any pause. A piece that
 *   is dropped during a read gets a buffer of its own.
 * - A value is not packed (../packing/) during such a read, which must see its pieces move.
 */
import {
  type Arena,
  blockBytes,
  SEGMENT_MASK,
  SEGMENT_SHIFT,
} from '../../datastructs/memory/arena.js';
import { ARENA_STRING_MAX } from '../large-string.js';
import { PACKED_MAX_BYTES } from '../packing/packer.js';

export interface Piece {
  /** 0 outside the arena. Written only by its PieceStore. */
  address: number;
  readonly capacityBytes: number;
  /**
   * Copies its content to an uninitialized block, or else to new arrays, and uses that copy.
   * @param words the same memory as `segment`
   */
  moveInto(capacityBytes: number, segment?: Uint8Array, at?: number, words?: Int32Array): void;
}

export class PieceStore {
  /** The pieces in the arena: their number, their capacity, and the size of their blocks. */
  placedCount = 0;
  placedBytes = 0;
  blockBytes = 0;
  readers = 0;
  /** Set when packing was refused. It is called once, after a read has ended or the value has shrunk. */
  retryPacking: (() => void) | undefined = undefined;

  constructor(public arena: Arena | undefined = undefined) {}

  /** Call it with 1 before a read that pauses, and with -1 when that ends. */
  addReaders(count: number): void {
    this.readers += count;
    this.arena?.addReaders(count);
    this.offerPacking();
  }

  /** Whether a value may be packed, provided that each of its pieces has an address. */
  get isPackable(): boolean {
    return this.readers === 0 && this.blockBytes <= PACKED_MAX_BYTES;
  }

  /** Gives a piece a block that is allocated already, as when its value is unpacked. */
  place(piece: Piece, address: number, bytes: number): void {
    piece.address = address;
    this.placedCount++;
    this.placedBytes += bytes;
    this.blockBytes += blockBytes(bytes);
  }

  /** Gives a piece new memory. @param target the arena, if the value is moving to another */
  reallocate(piece: Piece, bytes = piece.capacityBytes, target = this.arena): void {
    const { address, capacityBytes } = piece;
    if (target !== undefined && this.suits(piece, bytes)) {
      this.place(piece, target.alloc(bytes), bytes);
      const segment = piece.address >>> SEGMENT_SHIFT;
      const at = (piece.address & SEGMENT_MASK) << 3;
      piece.moveInto(bytes, target.bytes[segment], at, target.words[segment]);
    } else {
      piece.moveInto(bytes);
      piece.address = 0;
    }
    this.free(address, capacityBytes);
    if (bytes < capacityBytes) this.offerPacking();
  }

  /** Frees the block of a piece that has left the value. */
  drop(piece: Piece): void {
    if (piece.address === 0) return;
    if (this.readers > 0) piece.moveInto(piece.capacityBytes);
    this.free(piece.address, piece.capacityBytes);
    piece.address = 0;
    this.offerPacking();
  }

  dropAll(pieces: readonly Piece[]): void {
    for (let i = 0; this.blockBytes > 0; i++) this.drop(pieces[i]!);
  }

  moveTo(pieces: readonly Piece[], target: Arena): void {
    const { arena, readers } = this;
    for (const piece of pieces)
      if (arena === undefined ? this.suits(piece, piece.capacityBytes) : piece.address !== 0)
        this.reallocate(piece, piece.capacityBytes, target);
    this.addReaders(-readers);
    this.arena = target;
    this.addReaders(readers);
  }

  evacuate(pieces: readonly Piece[]): void {
    for (const piece of pieces)
      if (piece.address !== 0 && this.arena!.isLeaving(piece.address)) this.reallocate(piece);
  }

  /** Call it when the value has become smaller. */
  offerPacking(): void {
    if (this.retryPacking === undefined || !this.isPackable) return;
    this.retryPacking();
    this.retryPacking = undefined;
  }

  private suits(piece: Piece, bytes: number): boolean {
    const others = this.placedBytes - (piece.address === 0 ? 0 : piece.capacityBytes);
    return bytes > 0 && others + bytes <= ARENA_STRING_MAX;
  }

  private free(address: number, bytes: number): void {
    if (address === 0) return;
    this.arena!.free(address, bytes);
    this.placedCount--;
    this.placedBytes -= bytes;
    this.blockBytes -= blockBytes(bytes);
  }
}

/** For pieces that belong to no value. */
export const NO_STORE = new PieceStore();
