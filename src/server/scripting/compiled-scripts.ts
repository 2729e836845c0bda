/**
 * The code of recently used scripts: a syntax tree at first, and compiled code once a script is hot. It
 * takes up to 70 times the memory of its source and can be rebuilt, so it has a cap of its own and does
 * not count against `maxmemory`.
 *
 * The least recently used code goes first. But a script displaces only those that have been idle since
 * its own previous use, and otherwise runs without being kept. With plain LRU, scripts that are called
 * in turn would all miss as soon as they exceeded the cap by one byte.
 *
 * One script of more than half the cap may exceed it: otherwise it would never be kept.
 */

import type { Script } from '../../lua/host/engine.js';
import { beginIncrementalCollection } from '../../platform/heap-gauge.js';
import { v8Heap } from '../../platform/v8-heap.js';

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
  /** Its last two uses, by a counter. A new script has the same value for both. */
  readonly lastUse: number;
  readonly previousUse: number;
}

export class CompiledScripts {
  bytes = 0;
  private droppedBytes = 0;
  /** The lowest heap size that has been seen since the last collection began. */
  private lowestBytes = Number.POSITIVE_INFINITY;
  private capBytes = MIN_BYTES;
  private readonly owners = new Set<CodeOwner>();
  /** No kept script was last used before this. */
  private oldestUse = 0;
  private oversized: CodeOwner | undefined = undefined;

  /** @param maxmemory 0 if there is no limit */
  fit(maxmemory: number): void {
    const wanted = maxmemory === 0 ? MAX_BYTES : Math.max(MIN_BYTES, SHARE * maxmemory);
    this.capBytes = Math.min(wanted, MAX_BYTES, SHARE * v8Heap.limitBytes);
    this.trim(0, Number.POSITIVE_INFINITY);
  }

  /** Whether the owner may have code of this size instead of its present one. */
  makesRoom(owner: CodeOwner, bytes: number): boolean {
    return bytes > this.capBytes / 2 || this.trim(bytes - bytesOf(owner), owner.previousUse);
  }

  /** Keeps the code if there is room for it. */
  offer(owner: CodeOwner, script: Script): void {
    const { bytes = 0 } = script;
    if (this.makesRoom(owner, bytes)) {
      this.drop(owner);
      owner.script = script;
      this.owners.add(owner);
      this.bytes += bytes;
      if (bytes > this.capBytes / 2) {
        this.oversized = owner;
        this.trim(0, Number.POSITIVE_INFINITY);
      }
    } else this.droppedBytes += bytes;
    if (this.droppedBytes > 0) this.collectIfDue();
  }

  private collectIfDue(): void {
    const usedBytes = v8Heap.usedBytes();
    this.lowestBytes = Math.min(this.lowestBytes, usedBytes);
    // Code that dies young leaves much less garbage than its size says.
    const garbageBytes = Math.min(this.droppedBytes, usedBytes - this.lowestBytes);
    if (garbageBytes < Math.max(MIN_BYTES, GARBAGE_SHARE * usedBytes)) return;
    this.droppedBytes = 0;
    this.lowestBytes = usedBytes;
    beginIncrementalCollection();
  }

  drop(owner: CodeOwner): void {
    if (!this.owners.delete(owner)) return;
    if (owner === this.oversized) this.oversized = undefined;
    this.bytes -= bytesOf(owner);
    this.droppedBytes += bytesOf(owner);
    owner.script = undefined;
  }

  clear(): void {
    for (const owner of this.owners) this.drop(owner);
  }

  /** Drops code that was last used before `use`, if that makes room for `more` bytes. */
  private trim(more: number, use: number): boolean {
    const { oversized } = this;
    const maxBytes = this.capBytes + bytesOf(oversized) - more;
    if (this.bytes <= maxBytes) return true;
    if (use <= this.oldestUse) return false;
    const others = [...this.owners].filter((owner) => owner !== oversized);
    this.oldestUse = others.reduce(
      (min, { lastUse }) => Math.min(min, lastUse),
      others[0]?.lastUse ?? 0,
    );
    const idle = others.filter(({ lastUse }) => lastUse < use);
    if (idle.reduce((left, owner) => left - bytesOf(owner), this.bytes) > maxBytes) return false;
    for (const owner of idle.sort((a, b) => a.lastUse - b.lastUse)) {
      if (this.bytes <= maxBytes - TRIMMED_SHARE * this.capBytes) break;
      this.drop(owner);
    }
    return true;
  }
}

function bytesOf(owner: CodeOwner | undefined): number {
  return owner?.script?.bytes ?? 0;
}
