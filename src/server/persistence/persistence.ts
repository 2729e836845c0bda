/**
 * What commands may ask of persistence: DUMP payloads, as the configuration wants them, and dump.rdb,
 * which rdb-saves.ts writes. Loading: see loading-data.ts.
 */
import type { Database } from '../../keyspace/database.js';
import type { LooseValue } from '../../keyspace/loose-value.js';
import { LoadContext } from '../../persistence/rdb/load-context.js';
import { isPayload, PayloadWriter, readPayload } from '../../persistence/rdb/payload.js';
import { type PayloadFlaw, PayloadSteps } from '../../persistence/rdb/payload-steps.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../api/config.js';
import type { Log } from '../api/log.js';
import type {
  BackgroundSave,
  PayloadOutcome,
  PayloadReading,
  PersistenceApi,
} from '../api/persistence.js';
import type { ModuleKeep } from './module-keep.js';
import type { RdbSaves } from './rdb-saves.js';

/** A slice of reading ends after so long, or so many steps: a clock may stand still. */
const SLICE_US = 1000;
const SLICE_STEPS = 64;

export interface PersistenceParts {
  readonly config: Config;
  readonly log: Log;
  readonly moduleKeep: ModuleKeep;
  readonly rdb: RdbSaves;
}

export class Persistence implements PersistenceApi {
  skipsChecksums = false;
  private readonly context = new LoadContext();
  /** Held weakly: its cursors would keep the memory of a value that is long gone. */
  private payloads: WeakRef<PayloadWriter> | undefined = undefined;

  constructor(private readonly parts: PersistenceParts) {}

  // ---- payloads

  serialize(db: Database, e: number): Buffer {
    let writer = this.payloads?.deref();
    if (writer === undefined) {
      writer = new PayloadWriter();
      this.payloads = new WeakRef(writer);
    }
    return writer.write(db, e, this.parts.config.values.rdbcompression);
  }

  deserialize(
    db: Database,
    payload: Uint8Array,
    off: number,
    len: number,
    value: LooseValue,
    isTrusted: boolean,
  ): PayloadOutcome {
    if (!isPayload(payload, off, len, !this.skipsChecksums)) return 'wrong footer';
    const { context } = this;
    context.db = db;
    context.isDeep = this.sanitizes(isTrusted);
    return this.outcomeOf(readPayload(payload, off, len, context, value));
  }

  beginReading(db: Database, isTrusted: boolean, clock: Clock): PayloadReading {
    const checks = { isDeep: this.sanitizes(isTrusted), checksSum: !this.skipsChecksums };
    const steps = new PayloadSteps(db, checks);
    return {
      readSome(payload) {
        const endUs = clock.micros() + SLICE_US;
        for (let i = 0; i < SLICE_STEPS; i++) {
          if (steps.step(payload)) return true;
          if (clock.micros() > endUs) break;
        }
        return false;
      },
      finish: (target, value) => {
        Object.assign(value, steps.take(target));
        return this.outcomeOf(steps.flaw);
      },
    };
  }

  private sanitizes(isTrusted: boolean): boolean {
    const whose = this.parts.config.values['sanitize-dump-payload'];
    return whose === 'yes' || (whose === 'clients' && !isTrusted);
  }

  private outcomeOf(flaw: PayloadFlaw): PayloadOutcome {
    if (flaw === undefined) return 'read';
    if (flaw === 'wrong footer') return flaw;
    this.parts.log.verbose(
      `Internal error in RESTORE payload offset ${flaw.offset} -> ${flaw.reason}`,
    );
    return 'wrong data';
  }

  // ---- dump.rdb

  get lastSaveMs(): number {
    return this.parts.rdb.lastSaveMs;
  }

  get isSaving(): boolean {
    return this.parts.rdb.isActive;
  }

  save(): boolean {
    return this.parts.rdb.save();
  }

  saveInBackground(waits: boolean, isInExec: boolean): BackgroundSave {
    return this.parts.rdb.saveInBackground(waits, isInExec);
  }

  flushed(): void {
    // First: the file follows at once.
    this.parts.moduleKeep.flushed();
    this.parts.rdb.flushed();
  }
}
