/** Implements `DataKeeper`, the persistence operations that a shutdown needs (see lifecycle.ts). */
import { join } from 'node:path';
import type { Disk } from '../formats/disk.js';
import type { Config } from '../server/api/config.js';
import type { BackgroundWork, DataKeeper } from '../server/lifecycle.js';
import type { AppendOnly } from './aof/append-only.js';
import type { FinalSave } from './rdb/final-save.js';
import type { Snapshots } from './snapshots.js';

export interface DataKeeperParts {
  readonly appendOnly: AppendOnly;
  readonly config: Config;
  readonly disk: Disk;
  readonly finalSave: FinalSave;
  readonly snapshots: Snapshots;
  /** Whether the data set may be saved. */
  isWhole(): boolean;
  endBackup(): void;
}

export class ServerDataKeeper implements DataKeeper {
  constructor(private readonly parts: DataKeeperParts) {}

  get work(): BackgroundWork | undefined {
    const { appendOnly, snapshots } = this.parts;
    if (snapshots.active === 'rdb' || snapshots.active === 'sync') return 'snapshot';
    if (snapshots.active === undefined || snapshots.active === 'fork') return undefined;
    return appendOnly.file.state === 'waiting' ? 'first base' : 'rewrite';
  }

  endWork(): void {
    const { appendOnly, config, disk, snapshots } = this.parts;
    if (snapshots.active === 'aof') {
      appendOnly.rewriter.stop();
      this.parts.endBackup();
      return;
    }
    const path = join(config.values.dir, `temp-${snapshots.pid}.rdb`);
    snapshots.kill();
    // Remove the file now: the process may exit before the worker's exit is handled.
    disk.remove(path);
  }

  get hasSavePoints(): boolean {
    return this.parts.config.values.save.length > 0;
  }

  async save(): Promise<boolean> {
    return this.parts.appendOnly.supervisor.allowsFinalSave() && this.parts.finalSave.run();
  }

  get hasAof(): boolean {
    return this.parts.appendOnly.isOn;
  }

  secureAof(maySave: boolean): Promise<boolean> {
    return this.parts.appendOnly.supervisor.secure(() => maySave && this.parts.isWhole());
  }

  abandonSave(): void {
    this.parts.finalSave.abandon();
  }
}
