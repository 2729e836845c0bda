/**
 * The compiled code of recently used scripts. Code takes about 70 times the memory of its source
 * and can be rebuilt, so it has a cap of its own and does not count against `maxmemory`.
 *
 * The least recently used code goes first. One script of more than half the cap may exceed it:
 * otherwise that script and the others would displace each other at every call.
 */
import { beginIncrementalCollection } from '../../platform/heap-gauge.js';
import { v8Heap } from '../../platform/v8-heap.js';
import type { Script } from '../../scripting/engine.js';

/** Enough for all scripts of a large library such as BullMQ. */
const MIN_BYTES = 8 * 1024 * 1024;
const MAX_BYTES = 64 * 1024 * 1024;
/** The cap as a share of `maxmemory`, and its largest share of V8's heap. */
const SHARE = 1 / 32;
/** A full cache frees this share of its cap at once, because that needs a sort. */
const TRIMMED_SHARE = 1 / 16;
/** Dropped code is collected at this share of the heap. V8 would let the heap grow fourfold. */
const GARBAGE_SHARE = 1 / 4;

/** A cached script, as far as its code is concerned. */
export interface CodeOwner {
  script: Script | undefined;
  /** The size of its code, even while that is dropped. */
  readonly codeBytes: number;
  readonly lastUse: number;
}

export class CompiledScripts {
  bytes = 0;
  private droppedBytes = 0;
  /** The lowest heap size that has been seen since the last collection began. */
  private lowestBytes = Number.POSITIVE_INFINITY;
  private capBytes = MIN_BYTES;
  private readonly owners = new Set<CodeOwner>();
  private oversized: CodeOwner | undefined = undefined;

  /** @param maxmemory 0 if there is no limit */
  fit(maxmemory: number): void {
    const wanted = maxmemory === 0 ? MAX_BYTES : Math.max(MIN_BYTES, SHARE * maxmemory);
    this.capBytes = Math.min(wanted, MAX_BYTES, SHARE * v8Heap.limitBytes);
    this.trim();
  }

  add(owner: CodeOwner, script: Script): void {
    if (owner.codeBytes > this.capBytes / 2) this.oversized = owner;
    this.bytes += owner.codeBytes;
    this.trim();
    owner.script = script;
    this.owners.add(owner);
    const usedBytes = v8Heap.usedBytes();
    this.lowestBytes = Math.min(this.lowestBytes, usedBytes);
    // Scripts that share their code leave much less garbage than their sizes say.
    const garbageBytes = Math.min(this.droppedBytes, usedBytes - this.lowestBytes);
    if (garbageBytes < Math.max(MIN_BYTES, GARBAGE_SHARE * usedBytes)) return;
    this.droppedBytes = 0;
    this.lowestBytes = usedBytes;
    beginIncrementalCollection();
  }

  drop(owner: CodeOwner): void {
    if (!this.owners.delete(owner)) return;
    if (owner === this.oversized) this.oversized = undefined;
    owner.script = undefined;
    this.bytes -= owner.codeBytes;
    this.droppedBytes += owner.codeBytes;
  }

  clear(): void {
    for (const owner of this.owners) this.drop(owner);
  }

  private trim(): void {
    const { owners, oversized } = this;
    const maxBytes = this.capBytes + (oversized?.codeBytes ?? 0);
    if (this.bytes <= maxBytes) return;
    for (const owner of [...owners].sort((a, b) => a.lastUse - b.lastUse)) {
      if (this.bytes <= maxBytes - TRIMMED_SHARE * this.capBytes) return;
      if (owner !== oversized) this.drop(owner);
    }
  }
}
