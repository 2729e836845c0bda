/**
 * Parses a large DUMP payload in short steps, between which the server can do other work.
 *
 *     checksum ──> value, item by item ──> take
 *
 * The value is built in its database's arena, where it counts as used only from `take` on. If a
 * flush discards that arena, parsing starts again in a private one. An item (a member, a node, a
 * compressed string) is always read in one step, however long it is.
 */

import type { Arena } from '../../datastructs/memory/arena.js';
import type { Work } from '../../datastructs/work.js';
import type { Database } from '../../keyspace/database.js';
import { DetachedValue } from '../../keyspace/detached-value.js';
import { Kind } from '../../keyspace/kinds.js';
import { ARENA_STRING_MAX, LargeString } from '../../keyspace/large-string.js';
import type { ModuleLoaders } from '../../keyspace/module/module-value.js';
import { CRC64_BYTES, Crc64 } from '../crc64.js';
import { RdbFault, SHORT } from './fault.js';
import { isValkeyVersion, LENGTH_32BIT, RdbType } from './format.js';
import { RdbInput } from './input.js';
import { isBlob } from './load-blob.js';
import { LoadContext } from './load-context.js';
import { loaderOf, readBlob, readPayloadType } from './load-value.js';
import { FOOTER_BYTES, isPayload, lacksChecksum, payloadVersion } from './payload.js';
import type { ValueLoader } from './value-loader.js';

/** Bytes per step: when parsing items, and when only checksumming or copying. */
const ITEM_STEP_BYTES = 1024;
const PLAIN_STEP_BYTES = 32 * 1024;

/** The error in a payload, or undefined if it is valid. */
export type PayloadFlaw = RdbFault | 'wrong footer' | undefined;

interface PayloadChecks extends Partial<Pick<LoadContext, 'keepsRejected' | 'onWarning'>> {
  readonly isDeep: boolean;
  readonly checksSum: boolean;
  /** `rdb-version-check relaxed` */
  readonly isRelaxed?: boolean;
}

export class PayloadSteps {
  /** Set after the last step. */
  flaw: PayloadFlaw = undefined;
  private payload: Uint8Array = new Uint8Array(0);
  private readonly context: LoadContext;
  private value = new DetachedValue();
  private steps: Work;
  private arena: Arena;
  private heldBytes = 0;

  constructor(
    db: Database,
    moduleLoaders: ModuleLoaders,
    private readonly checks: PayloadChecks,
  ) {
    this.context = new LoadContext(moduleLoaders);
    this.context.isAlone = true;
    this.context.db = db;
    this.arena = db.arena;
    this.context.isDeep = checks.isDeep;
    this.context.keepsRejected = checks.keepsRejected ?? false;
    this.context.onWarning = checks.onWarning;
    this.steps = this.read(checks.checksSum);
  }

  /**
   * @param payload the same bytes on each call, though they may have moved @returns whether it is
   *   done
   */
  step(payload: Uint8Array): boolean {
    this.payload = payload;
    if (this.isFlushed) this.restart();
    const { arena } = this;
    const before = arena.usedBytes;
    const { done } = this.steps.next();
    this.hold(arena.usedBytes - before);
    return done === true;
  }

  /**
   * Moves the value to `db`. Call it right after the last step, since the value may point into the
   * payload.
   */
  take(db: Database): DetachedValue {
    const { value } = this;
    this.hold(-this.heldBytes);
    if (db !== this.context.db) value.object?.moveTo(db.arena);
    value.isUnportable = this.context.isUnportable;
    this.value = new DetachedValue();
    return value;
  }

  /** Frees what has been built and not taken. */
  drop(): void {
    if (this.isFlushed) return;
    this.hold(-this.heldBytes);
    this.steps.return();
    this.value.drop(this.context.db);
  }

  private get isFlushed(): boolean {
    return !this.context.db.content.arenas.all.includes(this.arena);
  }

  private hold(bytes: number): void {
    this.heldBytes += bytes;
    this.arena.hold(bytes);
  }

  private restart(): void {
    this.context.db = this.context.db.twin();
    this.arena = this.context.db.arena;
    this.heldBytes = 0;
    this.value.setNothing();
    this.steps = this.read(this.checks.checksSum);
  }

  private *read(checksSum: boolean): Work {
    const hasFooter = isPayload(this.payload, 0, this.payload.length, false, this.checks.isRelaxed);
    if (!hasFooter || (checksSum && !(yield* this.hasRightSum()))) {
      this.flaw = 'wrong footer';
      return;
    }
    const { context, payload, value } = this;
    const input = RdbInput.of(payload, 0, payload.length - FOOTER_BYTES);
    context.version = payloadVersion(payload, payload.length);
    context.isValkey = isValkeyVersion(context.version);
    try {
      const type = readPayloadType(input, context);
      if (!isBlob(type)) yield* this.readItems(type, input);
      else if (type === RdbType.String && payload[input.at] === LENGTH_32BIT)
        yield* this.copyString(input);
      else readBlob(type, input, context, value);
    } catch (error) {
      if (!(error instanceof RdbFault)) throw error;
      this.flaw = error;
    }
  }

  private *hasRightSum(): Work<boolean> {
    if (lacksChecksum(this.payload, 0, this.payload.length)) return true;
    const crc = new Crc64();
    const end = this.payload.length - CRC64_BYTES;
    for (let at = 0; at < end; at += PLAIN_STEP_BYTES) {
      crc.update(this.payload, at, Math.min(PLAIN_STEP_BYTES, end - at));
      yield;
    }
    return crc.equals(this.payload, end);
  }

  private *readItems(type: number, input: RdbInput): Work {
    const loader = loaderOf(type, input, this.context);
    input.mark();
    let isComplete = false;
    try {
      while (!this.readStep(loader, input)) yield;
      isComplete = true;
    } finally {
      if (!isComplete) loader.drop();
    }
    loader.finish(this.value);
  }

  /** @returns whether the value is complete */
  private readStep(loader: ValueLoader, input: RdbInput): boolean {
    input.reveal(this.payload, input.wanted + ITEM_STEP_BYTES);
    try {
      loader.read(input);
      return true;
    } catch (error) {
      if (error === SHORT) return false;
      throw error;
    }
  }

  private *copyString(input: RdbInput): Work {
    const len = input.count();
    const off = input.take(len);
    if (len <= ARENA_STRING_MAX) {
      this.value.setBytes(Kind.StringRaw, this.payload, off, len);
      return;
    }
    const buf = Buffer.allocUnsafeSlow(len);
    for (let at = 0; at < len; at += PLAIN_STEP_BYTES) {
      buf.set(this.payload.subarray(off + at, off + Math.min(at + PLAIN_STEP_BYTES, len)), at);
      yield;
    }
    this.value.setObject(Kind.StringLarge, new LargeString(buf, len));
  }
}
