/** The base of the values that keep their pieces in a PieceStore (pieces.ts). */
import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../database.js';
import type { BigArray } from '../object-table.js';
import { ModuleValue } from './module-value.js';
import type { Piece, PieceStore } from './pieces.js';

export abstract class PiecedValue extends ModuleValue {
  abstract readonly store: PieceStore;
  protected abstract readonly pieces: readonly Piece[];
  /** Its size with all pieces, wherever they are. */
  abstract readonly totalBytes: number;

  get arena(): Arena | undefined {
    return this.store.arena;
  }

  get memoryBytes(): number {
    return this.totalBytes - this.store.placedBytes;
  }

  override get sharedBytes(): number {
    return this.store.blockBytes;
  }

  override stored(db: Database, _e: number): void {
    if (this.arena !== undefined) return;
    this.moveTo(db.arena);
    db.content.updateMemory(this);
  }

  packingRefused(retry: () => void): void {
    this.store.retryPacking = retry;
  }

  override moveTo(target: Arena): void {
    this.store.moveTo(this.pieces, target);
  }

  // biome-ignore lint/correctness/useYield: its blocks move in one step
  override *evacuate(): Work {
    this.store.evacuate(this.pieces);
  }

  override dispose(): readonly BigArray[] {
    this.store.dropAll(this.pieces);
    return [];
  }
}
