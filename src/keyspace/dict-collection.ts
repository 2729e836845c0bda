/**
 * The memory management that hashes, sets and sorted sets share once they are backed by a dict.
 * Their members and their tables are blocks in the database's arena.
 */
import type { Dict, TableOwner } from '../datastructs/dict.js';
import type { Arena } from '../datastructs/memory/arena.js';
import { bytesInArena } from '../datastructs/memory/arena-tables.js';
import type { TableMap } from '../datastructs/memory/table-memory.js';
import type { Work } from '../datastructs/work.js';
import { type BigArray, type Ledger, NO_LEDGER, type OwnedObject } from './object-table.js';

/** A rebuild happens inside a command, so it is limited to about a millisecond. */
const REBUILT_MAX_MEMBERS = 2048;
const REBUILT_MAX_BYTES = 1024 * 1024;
/** A dict that has only grown has at most 32 bytes of tables per member. */
const SPARSE_BYTES_PER_MEMBER = 64;
const IGNORED_BYTES = 2048;

/** Moving a short block costs as much as examining this many entries, or copying this many bytes. */
const ENTRIES_PER_MOVE = 32;
const BYTES_PER_MOVE = 2048;

const NO_TABLE = new Int32Array(0);

export abstract class DictCollection implements OwnedObject, TableOwner {
  accountedBytes = 0;
  ledger: Ledger = NO_LEDGER;

  constructor(public dict: Dict) {
    dict.owner = this;
  }

  abstract get memoryBytes(): number;

  abstract copy(arena: Arena): DictCollection;

  get arena(): Arena {
    return this.dict.arena;
  }

  get sharedBytes(): number {
    return this.tables.reduce((sum, table) => sum + bytesInArena(table), this.dict.blockBytes);
  }

  /**
   * Whether it has lost so many members that it should be rebuilt. Dict entries and skip list pages
   * are reused, but only a rebuild frees them.
   */
  get isSparse(): boolean {
    const { dict } = this;
    if (dict.size === 0 || dict.size > REBUILT_MAX_MEMBERS) return false;
    if (dict.tableBytes <= IGNORED_BYTES + dict.size * SPARSE_BYTES_PER_MEMBER) return false;
    return dict.blockBytes <= Math.max(REBUILT_MAX_BYTES, dict.tableBytes);
  }

  tablesChanged(): void {
    this.ledger.updateMemory(this);
  }

  moveTo(arena: Arena): void {
    const from = this.arena.tables;
    this.mapTables((table) => arena.tables.adopt(table, from));
    this.dict.rehome(arena);
  }

  *evacuate(count: number): Work {
    for (const table of this.tables) if (this.moveTable(table)) yield;
    for (let e = this.moveMembers(1, count); e < this.dict.entryTop; e = this.moveMembers(e, count))
      yield;
  }

  dispose(): readonly BigArray[] {
    const { arena, dict, sharedBytes, tables } = this;
    const work = freeAll(dict.freeBlocks(), tables.filter(bytesInArena), arena);
    arena.lazyFree.add(work, sharedBytes);
    return this.abandon();
  }

  abandon(): readonly BigArray[] {
    const memory = this.dict.takeMemory();
    this.mapTables(() => NO_TABLE);
    return memory;
  }

  /** Visits each table, and may replace it. */
  protected mapTables(map: TableMap): void {
    this.dict.mapTables(map);
  }

  private get tables(): Int32Array[] {
    const tables: Int32Array[] = [];
    this.mapTables((table) => {
      tables.push(table);
      return table;
    });
    return tables;
  }

  /** Moves a table if it is still in use, and its segment is being emptied. @returns whether it did */
  private moveTable(table: Int32Array): boolean {
    const { tables } = this.arena;
    if (!tables.isLeaving(table)) return false;
    this.mapTables((each) => (each === table ? tables.adopt(table, tables) : each));
    return true;
  }

  /** Works as long as moving `count` short members takes. @returns the next entry number */
  private moveMembers(first: number, count: number): number {
    const { dict } = this;
    let e = first;
    for (let left = count; left > 0 && e < dict.entryTop; e++) {
      const hasMoved = dict.isUsed(e) && dict.moveBlock(e);
      left -= hasMoved ? 1 + (dict.keyLen + dict.valLen) / BYTES_PER_MOVE : 1 / ENTRIES_PER_MOVE;
    }
    return e;
  }
}

function* freeAll(members: Work, tables: readonly Int32Array[], arena: Arena): Work {
  yield* members;
  for (const table of tables) arena.tables.free(table);
}
