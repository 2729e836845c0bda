/**
 * Saves a replica's data as a side copy, before it follows a master that lacks some of it
 * (replication/replica/data-guard.ts). The replica does not connect meanwhile, and still serves reads.
 *
 * A master that crashes once tends to crash again, when the replica has only its few newest keys. So for
 * a day, the file is not replaced by one with fewer keys.
 */

import type { Disk } from '../../formats/disk.js';
import { readAuxFields } from '../../formats/rdb/aux-fields.js';
import { RdbFormat } from '../../formats/snapshot/rdb-format.js';
import type { SideCopies } from '../side-copies.js';
import type { SnapshotEnd, Snapshots } from '../snapshots.js';
import type { OwnRdbFile } from './own-file.js';
import { type RdbSettingsParts, rdbSettings, withoutPosition } from './settings.js';

const KIND = 'before_sync';
/** The AUX field with the number of keys. */
const KEYS_FIELD = 'respd-keys';
const PROTECTED_MS = 24 * 60 * 60 * 1000;

export interface BeforeSyncParts extends RdbSettingsParts {
  readonly disk: Disk;
  readonly ownFile: OwnRdbFile;
  readonly side: SideCopies;
  readonly snapshots: Snapshots;
}

export class BeforeSyncSave {
  private state: 'idle' | 'due' | 'running' = 'idle';

  constructor(private readonly parts: BeforeSyncParts) {}

  get isPending(): boolean {
    return this.state !== 'idle';
  }

  /** Schedules the save, or logs why there is none. */
  request(): void {
    if (this.isPending) return;
    const why = this.whyNot();
    const plan =
      why === undefined ? 'are being saved first' : `are not saved first, because ${why}`;
    this.parts.log.warning(
      `The master may lack data that this server has. A full sync will replace the ${this.keys} keys here, which ${plan}.`,
    );
    if (why === undefined) this.state = 'due';
  }

  /** Drops a save that has not begun. */
  cancel(): void {
    if (this.state === 'due') this.state = 'idle';
  }

  /** Called by the cron, while the data set may be saved. */
  cron(): void {
    const { config, ownFile, side, snapshots } = this.parts;
    if (this.state !== 'due' || snapshots.active !== undefined) return;
    const settings = rdbSettings(withoutPosition(this.parts), false);
    const hasBegun = snapshots.start(
      {
        kind: 'rdb',
        format: new RdbFormat({
          ...settings,
          auxFields: [...settings.auxFields, [KEYS_FIELD, String(this.keys)]],
        }),
        compresses: settings.compresses,
        directory: config.values.dir,
        temporary: ['temp-', '.rdb'],
        name: side.nameOf(KIND),
        like: ownFile.path,
        syncs: settings.syncs,
        onEnd: (end) => this.ended(end),
      },
      (why) => side.report(KIND, why),
    );
    this.state = hasBegun ? 'running' : 'idle';
  }

  private get keys(): number {
    return this.parts.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
  }

  private whyNot(): string | undefined {
    const { clock, config, disk, side } = this.parts;
    if (config.values.save.length === 0 && !config.values.appendonly) return 'persistence is off';
    const fields = readAuxFields(disk, side.pathOf(KIND));
    const keys = Number(fields.get(KEYS_FIELD));
    const isRecent = clock.now() - 1000 * Number(fields.get('ctime')) < PROTECTED_MS;
    return isRecent && keys > this.keys
      ? `${side.nameOf(KIND)} has ${keys} keys and is less than a day old`
      : undefined;
  }

  private ended(end: SnapshotEnd): void {
    const { side } = this.parts;
    this.state = 'idle';
    if (end.kind === 'saved') side.report(KIND);
    else if (end.kind === 'killed') side.report(KIND, `the save was ended by signal ${end.signal}`);
    else if (side.makeRoom(end.why)) this.state = 'due';
    else side.report(KIND, end.why);
  }
}
