/**
 * Creates and parses the payloads of DUMP, RESTORE and MIGRATE, with the configured compression and
 * validation.
 */

import { SLICE_US } from '../datastructs/slice-lengths.js';
import {
  isLaterVersion,
  isValkeyVersion,
  LATER_VERSION_ADVICE,
  RdbType,
  RdbVersion,
  versionOfType,
} from '../formats/rdb/format.js';
import { LoadContext } from '../formats/rdb/load-context.js';
import { fallbackVersion, hasFieldTtls } from '../formats/rdb/needed-version.js';
import {
  isPayload,
  lacksChecksum,
  PayloadWriter,
  payloadVersion,
  readPayload,
  withChecksum,
  withVersion,
} from '../formats/rdb/payload.js';
import { type PayloadFlaw, PayloadSteps } from '../formats/rdb/payload-steps.js';
import type { Database } from '../keyspace/database.js';
import type { DetachedValue } from '../keyspace/detached-value.js';
import { isObject, isTimedSet, Kind } from '../keyspace/kinds.js';
import type { ModuleLoaders } from '../keyspace/module/module-value.js';
import type { OwnedObject } from '../keyspace/object-table.js';
import type { Clock } from '../server/api/clock.js';
import type { Config } from '../server/api/config.js';
import type { Log } from '../server/api/log.js';
import type { DumpPayloadsApi, PayloadOutcome, PayloadReading } from '../server/api/persistence.js';

/** A slice also ends after this many steps, because a manual clock stands still. */
const SLICE_STEPS = 64;

export interface DumpPayloadsParts {
  readonly config: Config;
  readonly log: Log;
  readonly moduleLoaders: ModuleLoaders;
}

export class DumpPayloads implements DumpPayloadsApi {
  skipsChecksums = false;
  private readonly context: LoadContext;
  /** Held weakly, because its cursors would keep the memory of a deleted value alive. */
  private payloads: WeakRef<PayloadWriter> | undefined = undefined;
  /** Each warning is logged once. Their texts are constants. */
  private readonly warnings = new Set<string>();

  constructor(private readonly parts: DumpPayloadsParts) {
    this.context = new LoadContext(parts.moduleLoaders);
    this.context.isAlone = true;
    this.context.onWarning = (what) => this.warn(what);
  }

  serialize(db: Database, e: number): Buffer {
    const { rdbcompression, 'rdb-version': named } = this.parts.config.values;
    const isNamed = named !== 'auto' && Number(named) === fallbackVersion(db, e);
    const isNarrow =
      db.kind(e) === Kind.Stream && this.parts.config.values['rdb-stream-backlen'] === 'narrow';
    if (isNamed || isNarrow) {
      const version = isNamed ? Number(named) : undefined;
      return new PayloadWriter(version, { isNarrow }).write(db, e, rdbcompression);
    }
    let writer = this.payloads?.deref();
    if (writer === undefined) {
      writer = new PayloadWriter();
      this.payloads = new WeakRef(writer);
    }
    return writer.write(db, e, rdbcompression);
  }

  portable(db: Database, e: number, given: Uint8Array, forValkey: boolean): Uint8Array | undefined {
    const payload = lacksChecksum(given, 0, given.length) ? withChecksum(given) : given;
    const version = payloadVersion(payload, payload.length);
    if (version <= RdbVersion.SetListpacks) return payload;
    if (isLaterVersion(version)) return this.portable(db, e, this.serialize(db, e), forValkey);
    const type = payload[0]!;
    if (type < RdbType.ValkeyHash) return withVersion(payload, versionOfType(type));
    if (isTimedSet(db.kind(e))) return payload;
    if (hasFieldTtls(db, e)) return forValkey || isValkeyVersion(version) ? undefined : payload;
    const needsRedis8 = isObject(db.kind(e)) && (db.peekObject(e) as OwnedObject).needsRedis8;
    return needsRedis8 === true ? payload : this.serialize(db, e);
  }

  deserialize(
    db: Database,
    payload: Uint8Array,
    off: number,
    len: number,
    value: DetachedValue,
    isTrusted: boolean,
    isReplayed: boolean,
  ): PayloadOutcome {
    const checksSum = !this.skipsChecksums && !lacksChecksum(payload, off, len);
    if (!isPayload(payload, off, len, checksSum, this.isRelaxed)) {
      this.explainVersion(payload, off, len);
      return 'wrong footer';
    }
    const { context } = this;
    context.db = db;
    context.isDeep = this.sanitizes(isTrusted || isReplayed);
    context.keepsRejected = isReplayed;
    context.isUnportable = false;
    const flaw = readPayload(payload, off, len, context, value);
    value.isUnportable = context.isUnportable;
    return this.outcomeOf(flaw);
  }

  beginReading(
    db: Database,
    isTrusted: boolean,
    isReplayed: boolean,
    clock: Clock,
  ): PayloadReading {
    const steps = new PayloadSteps(db, this.parts.moduleLoaders, {
      isDeep: this.sanitizes(isTrusted || isReplayed),
      checksSum: !this.skipsChecksums,
      isRelaxed: this.isRelaxed,
      keepsRejected: isReplayed,
      onWarning: this.context.onWarning,
    });
    return {
      readSome: (payload) => {
        const endUs = clock.micros() + SLICE_US.restore;
        for (let i = 0; i < SLICE_STEPS; i++) {
          if (steps.step(payload)) {
            if (steps.flaw === 'wrong footer') this.explainVersion(payload, 0, payload.length);
            return true;
          }
          if (clock.micros() > endUs) break;
        }
        return false;
      },
      finish: (target, value) => {
        Object.assign(value, steps.take(target));
        return this.outcomeOf(steps.flaw);
      },
      drop: () => steps.drop(),
    };
  }

  private get isRelaxed(): boolean {
    return this.parts.config.values['rdb-version-check'] === 'relaxed';
  }

  /** Warns if a refused payload is intact, and only its version is unknown. */
  private explainVersion(payload: Uint8Array, off: number, len: number): void {
    const what = `unsupported RDB version. ${LATER_VERSION_ADVICE}`;
    if (this.warnings.has(what) || isPayload(payload, off, len, false)) return;
    if (isPayload(payload, off, len, !lacksChecksum(payload, off, len), true)) this.warn(what);
  }

  private warn(what: string): void {
    if (!this.warnings.has(what)) this.parts.log.warning(`RESTORE: ${what}. This is logged once.`);
    this.warnings.add(what);
  }

  private sanitizes(isTrusted: boolean): boolean {
    return !isTrusted || this.parts.config.values['sanitize-dump-payload'] === 'yes';
  }

  private outcomeOf(flaw: PayloadFlaw): PayloadOutcome {
    if (flaw === undefined) return 'read';
    if (flaw === 'wrong footer') return flaw;
    if (flaw.isUnsupported) this.warn(flaw.reason);
    this.parts.log.verbose(
      `Internal error in RESTORE payload offset ${flaw.offset} -> ${flaw.reason}`,
    );
    return 'wrong data';
  }
}
