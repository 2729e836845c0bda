/**
 * The script cache: sources by their SHA-1, for EVALSHA. compiled-scripts.ts keeps their code.
 *
 * Scripts added by SCRIPT LOAD are pinned until SCRIPT FLUSH, because clients rely on them. Scripts
 * added only by EVAL form an LRU of EVAL_SCRIPTS_MAX entries, as in Redis 7.4 and later: otherwise
 * a client that embeds its arguments in the source would exhaust memory.
 *
 * A second map, keyed by source, saves EVAL from computing the SHA-1 on every call.
 */

import { createHash } from 'node:crypto';
import { SteadyMap } from '../../datastructs/steady-map.js';
import type { Script } from '../../lua/host/engine.js';
import { type CodeOwner, CompiledScripts } from './compiled-scripts.js';

export const EVAL_SCRIPTS_MAX = 500;
export const SHA1_LENGTH = 40;
const NAME_WORDS = SHA1_LENGTH / 4;
/** The largest request buffer to which the cache keeps a reference, in bytes. */
const VIEWED_MAX = 1024 * 1024;
/** Rough overhead of a cached script beyond its source and name, in bytes. */
const OVERHEAD_BYTES = 180;

export class CachedScript implements CodeOwner {
  /** The value of the cache's use counter at the last use, for LRU eviction. */
  lastUse = 0;
  previousUse = 0;
  /** The size of the code that its source was first turned into. */
  codeBytes = 0;
  /** Whether it has ever outgrown that code. */
  wasPromoted = false;
  script: Script | undefined = undefined;

  constructor(
    /** The SHA-1, in lowercase hex. */
    readonly name: string,
    readonly source: string,
    /** Bits of ScriptFlag. */
    readonly flags: number,
    /** Whether SCRIPT LOAD has pinned it. */
    public isPinned: boolean,
  ) {}

  get bytes(): number {
    return this.source.length + this.name.length + OVERHEAD_BYTES;
  }
}

export class ScriptCache {
  readonly compiled = new CompiledScripts();
  private bySha = new Map<string, CachedScript>();
  private bySource = new SteadyMap<string, CachedScript>();
  /** The scripts that are not pinned. */
  private readonly evictable = new Set<CachedScript>();
  private uses = 0;
  private last: CachedScript | undefined = undefined;
  /** The SHA-1 by which `last` was found, as 32-bit words for fast comparison. */
  private readonly lastWords = new Int32Array(NAME_WORDS);
  /** The buffer of the last lookup, and a view of it. Requests nearly always share one buffer. */
  private viewed: Buffer | undefined = undefined;
  private view: DataView = new DataView(new ArrayBuffer(0));
  /** Estimated memory of all cached scripts, without their code. */
  bytes = 0;
  /** The number of scripts evicted. */
  evicted = 0;
  /** How often a script was parsed or compiled again, because its code had not been kept. */
  recompiled = 0;
  /** Whether no script is evicted, as before Redis 7.4. */
  keepsAll = false;

  get size(): number {
    return this.bySha.size;
  }

  /** @param sha case-insensitive */
  get(sha: string): CachedScript | undefined {
    return this.bySha.get(sha) ?? this.bySha.get(sha.toLowerCase());
  }

  /** Looks up the SHA-1 at buf[off..off + SHA1_LENGTH), with a fast path for a repeated one. */
  at(buf: Buffer, off: number): CachedScript | undefined {
    const { last } = this;
    if (buf !== this.viewed && !this.look(buf)) return this.get(nameAt(buf, off));
    if (last !== undefined && this.isLastAt(off)) return last;
    for (let i = 0; i < NAME_WORDS; i++) this.lastWords[i] = this.view.getInt32(off + 4 * i, true);
    this.last = this.get(nameAt(buf, off));
    return this.last;
  }

  private isLastAt(off: number): boolean {
    const { lastWords, view } = this;
    for (let i = 0; i < NAME_WORDS; i++) {
      if (view.getInt32(off + 4 * i, true) !== lastWords[i]) return false;
    }
    return true;
  }

  /** Points `view` at `buf`. @returns false if the buffer is too large to retain */
  private look(buf: Buffer): boolean {
    if (buf.length > VIEWED_MAX) return false;
    this.viewed = buf;
    this.view = new DataView(buf.buffer, buf.byteOffset, buf.length);
    return true;
  }

  /** Looks up a script by its source. */
  find(source: string): CachedScript | undefined {
    return this.bySource.get(source);
  }

  /** Marks a script as most recently used. */
  use(script: CachedScript): void {
    script.previousUse = script.lastUse;
    script.lastUse = ++this.uses;
  }

  add(script: CachedScript): void {
    this.bySha.set(script.name, script);
    this.bySource.set(script.source, script);
    this.bytes += script.bytes;
    script.previousUse = script.lastUse = ++this.uses;
    if (script.isPinned || this.keepsAll) return;
    if (this.evictable.add(script).size > EVAL_SCRIPTS_MAX) this.evictOldest();
  }

  /** Pins a script, so that it is never evicted. */
  pin(script: CachedScript): void {
    if (script.isPinned) return;
    script.isPinned = true;
    this.evictable.delete(script);
  }

  clear(): void {
    this.compiled.clear();
    this.bySha = new Map();
    this.bySource = new SteadyMap();
    this.last = undefined;
    this.evictable.clear();
    this.bytes = 0;
  }

  private evictOldest(): void {
    let oldest: CachedScript | undefined;
    for (const script of this.evictable) {
      if (oldest === undefined || script.lastUse < oldest.lastUse) oldest = script;
    }
    if (oldest === undefined) return;
    this.compiled.drop(oldest);
    this.bySha.delete(oldest.name);
    this.bySource.delete(oldest.source);
    if (this.last === oldest) this.last = undefined;
    this.bytes -= oldest.bytes;
    this.evictable.delete(oldest);
    this.evicted++;
  }
}

function nameAt(buf: Buffer, off: number): string {
  return buf.toString('latin1', off, off + SHA1_LENGTH);
}

/** The SHA-1 of a latin1 string, in hex. */
export function sha1(text: string): string {
  return createHash('sha1').update(text, 'latin1').digest('hex');
}
