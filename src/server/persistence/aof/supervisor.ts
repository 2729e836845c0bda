/**
 * Acts on the AOF's health (persistence/aof/health.ts): logs each change, watches the files, carries
 * distrust across a restart, and lets no shutdown lose writes unnoticed. rewriter.ts runs the rebuilds.
 */
import type { AofHealth, AofHealthState } from '../../../persistence/aof/health.js';
import type { Disk } from '../../../persistence/disk.js';
import type { Config } from '../../api/config.js';
import type { Log } from '../../api/log.js';
import type { AppendOnlyFile } from './aof.js';
import { AofFileWatch } from './file-watch.js';
import type { AofRewriter } from './rewriter.js';

export interface AofSupervisorParts {
  readonly aof: AppendOnlyFile;
  readonly config: Config;
  readonly files: Disk;
  readonly log: Log;
  readonly rewriter: AofRewriter;
}

const CONSEQUENCES: Readonly<Record<Exclude<AofHealthState, 'ok'>, string>> = {
  unwritable: 'Writes are refused until it can be written again.',
  distrusted: 'Writes are refused until it has been rewritten from memory.',
  replaced:
    'Writes are refused. Restart the server to load these files, or run BGREWRITEAOF to overwrite them.',
  rebuilding: 'It is being rewritten from memory.',
};

export class AofSupervisor {
  readonly watch: AofFileWatch;
  private readonly health: AofHealth;
  /** The path of the file that marks the AOF as distrusted, once it exists. */
  private mark: string | undefined = undefined;
  private onDrained: (() => void) | undefined = undefined;

  constructor(private readonly parts: AofSupervisorParts) {
    const { aof, files } = parts;
    this.health = aof.writer.health;
    this.watch = new AofFileWatch(files, aof);
  }

  healthChanged(): void {
    const { aof, files, log } = this.parts;
    const { reason, state } = this.health;
    if (state !== 'ok') {
      log.warning(`AOF health is '${state}': ${reason}. ${CONSEQUENCES[state]}`);
      this.markIfDistrusted();
    } else if (aof.state === 'on') {
      log.notice("AOF health is 'ok' again.");
      if (this.mark !== undefined) files.removeLater(this.mark, () => {});
      this.mark = undefined;
    }
  }

  /** Called once a second. */
  check(): void {
    this.markIfDistrusted();
    if (!this.health.isRebuilding) this.watch.check();
  }

  /** After a kill, the pages that the disk lacks can still be read from the cache, and look fine. */
  private markIfDistrusted(): void {
    const { aof, files } = this.parts;
    if (this.health.state !== 'distrusted' || this.mark !== undefined) return;
    try {
      const path = aof.folder.store.distrustMark;
      files.close(files.open(path, 'fresh'));
      this.mark = path;
    } catch {
      // The next check tries again.
    }
  }

  /** Called when a write or an fsync has completed. */
  progressed(): void {
    if (!this.parts.aof.writer.isSyncing) this.onDrained?.();
  }

  /**
   * Before a shutdown, and with all clients paused: fsyncs the AOF, and rewrites it if that fails.
   * @param isWhole whether the data set may be saved
   * @returns false if the server should keep running, because only its memory has all writes
   */
  async secure(isWhole: () => boolean): Promise<boolean> {
    const { aof, rewriter } = this.parts;
    for (;;) {
      rewriter.stop();
      if (!aof.isOn || !aof.mayWrite) return true;
      aof.flushAll();
      // The kernel reports an error only once, perhaps to the fsync that is running.
      if (!aof.writer.isSyncing) break;
      await new Promise<void>((resolve) => (this.onDrained = resolve));
    }
    aof.writer.sync();
    this.watch.inspect();
    if (this.isUsable || this.isAbandoned) return true;
    if (isWhole()) rewriter.rewriteNow();
    return this.isUsable;
  }

  private get isUsable(): boolean {
    return this.parts.aof.state === 'on' && this.health.isOk;
  }

  /** Whether the user has put other files in place, or deleted the whole data directory. */
  private get isAbandoned(): boolean {
    const { config, files } = this.parts;
    return this.health.state === 'replaced' || !files.isFolder(config.values.dir);
  }
}
