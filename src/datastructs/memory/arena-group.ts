/**
 * The arenas of a database. An arena addresses 16 GiB, so a database that outgrows one gets more. New blocks go to
 * the current arena. A collection stays in the arena in which it was created, so each arena keeps a quarter of its
 * addresses for their growth.
 *
 * For the blocks of keys, the group records the arena of each dict entry. That table exists only from the second
 * arena on.
 */
import { Arena, type ArenaOptions } from './arena.js';
import type { MemoryMeter } from './memory-meter.js';

/** The `load` from which an arena gets no new segment for new keys. */
const CROWDED = 0.75;
const CHUNK_SHIFT = 16;
const CHUNK_MASK = (1 << CHUNK_SHIFT) - 1;

/** What a group has in common with those that inherit its arenas. */
interface Shared {
  readonly all: Arena[];
  /** The group that gets new blocks. */
  newest: ArenaGroup;
  users: number;
}

export class ArenaGroup {
  readonly all: Arena[];
  private readonly shared: Shared;
  current: Arena;
  /** Called when `current` has changed. That happens inside an allocation, which still ends in the old arena. */
  onSwitch: () => void = () => {};
  /** By entry number, an index into `all`. A missing chunk is all zeros. */
  private readonly chunks: (Uint16Array | undefined)[] = [];
  private meter: MemoryMeter | undefined = undefined;

  /** @param former a group whose arenas this one takes over. It may only free blocks from then on. */
  constructor(
    private readonly options: ArenaOptions,
    former?: ArenaGroup,
  ) {
    this.shared = former?.shared ?? { all: [], newest: this, users: 0 };
    this.shared.newest = this;
    this.all = this.shared.all;
    this.current = former?.current ?? this.add();
    this.retain();
  }

  /** Whether the arenas have another user besides this group's owner. */
  get isShared(): boolean {
    return this.shared.users > 1;
  }

  retain(): void {
    this.shared.users++;
  }

  /** The last user discards the arenas, with whatever blocks they have. */
  release(): void {
    if (--this.shared.users > 0) return;
    for (const arena of this.all) for (const segment of arena.takeMemory()) arena.discard(segment);
  }

  /** Adds up a figure of all arenas. */
  sum(figure: 'blocks' | 'capacityBytes' | 'gapBytes' | 'usedBytes' | 'wastedBytes'): number {
    let total = 0;
    for (const arena of this.all) total += arena[figure];
    return total;
  }

  /** An arena that can take a value. @param load the share of an arena that the value fills */
  withRoomFor(load: number): Arena {
    return [this.current, ...this.all].find((arena) => arena.load + load < CROWDED) ?? this.add();
  }

  arenaOf(e: number): Arena {
    return this.all[this.chunks[e >>> CHUNK_SHIFT]?.[e & CHUNK_MASK] ?? 0]!;
  }

  setArena(e: number, arena: Arena): void {
    const { chunks } = this;
    while (chunks.length <= e >>> CHUNK_SHIFT) chunks.push(undefined);
    chunks[e >>> CHUNK_SHIFT] ??= new Uint16Array(1 << CHUNK_SHIFT);
    chunks[e >>> CHUNK_SHIFT]![e & CHUNK_MASK] = this.all.indexOf(arena);
  }

  setMeter(meter: MemoryMeter | undefined): void {
    this.meter = meter;
    for (const arena of this.all) arena.setMeter(meter);
  }

  private add(): Arena {
    const arena = new Arena({ ...this.options, onGrown: () => this.shared.newest.choose() });
    arena.setMeter(this.meter);
    this.all.push(arena);
    return arena;
  }

  /** Prefers the arena with the most free space. */
  private choose(): void {
    const usable = this.all.filter(({ load }) => load < CROWDED);
    const best = usable.sort((a, b) => b.wastedBytes - a.wastedBytes)[0] ?? this.add();
    if (best === this.current) return;
    this.current = best;
    this.onSwitch();
  }
}
