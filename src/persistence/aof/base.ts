/**
 * Writes an AOF base file: a snapshot of all keys, as RDB data or as commands. A rewrite does that
 * in the background. Startup does it synchronously, when there are normally no keys.
 */

import { basename } from 'node:path';
import { CommandFormat } from '../../formats/aof/command-format.js';
import { FileDigest } from '../../formats/aof/file-digest.js';
import type { BaseFormat } from '../../formats/aof/manifest.js';
import type { Disk } from '../../formats/disk.js';
import { SaveError, saveRdbFile } from '../../formats/rdb/save-file.js';
import type { SnapshotFormat } from '../../formats/snapshot/format.js';
import { trySystem } from '../../platform/try-system.js';
import { systemErrorText } from '../../text/system-error.js';
import type { FinalSave } from '../rdb/final-save.js';
import { type RdbSettingsParts, rdbFormat, rdbSettings } from '../rdb/settings.js';
import type { SnapshotEnd, Snapshots } from '../snapshots.js';
import type { BaseJob, BaseOutcome, BaseWriter } from './rewriter.js';

const NOT_AS_COMMANDS =
  'Writing the AOF base as RDB although aof-use-rdb-preamble is no: commands cannot represent ' +
  'the data of unknown modules, or a position in a synchronous group.';

export interface AofBaseParts extends RdbSettingsParts {
  readonly disk: Disk;
  readonly finalSave: FinalSave;
  readonly snapshots: Snapshots;
}

export class AofBase implements BaseWriter {
  constructor(private readonly parts: AofBaseParts) {}

  get isBusy(): boolean {
    return this.parts.snapshots.active !== undefined || this.parts.finalSave.isRunning;
  }

  start(
    format: BaseFormat,
    directory: string,
    like: string | undefined,
    onEnd: (outcome: BaseOutcome) => void,
  ): BaseJob | undefined {
    const { config, log, snapshots } = this.parts;
    const { values } = config;
    let isStopped = false;
    const failed = (why: string) => {
      log.warning(`Can't rewrite append only file in background: fork: ${why}`);
    };
    const hasBegun = snapshots.start(
      {
        kind: 'aof',
        format: this.format(format),
        compresses: format === 'rdb' && values.rdbcompression,
        directory,
        temporary: ['temp-rewriteaof-bg-', '.aof'],
        like,
        syncs: values['aof-rewrite-incremental-fsync'],
        onEnd: (end) => {
          if (!isStopped) onEnd(this.outcome(end));
        },
      },
      failed,
    );
    if (!hasBegun) return undefined;
    if (format === 'rdb' && !values['aof-use-rdb-preamble']) log.notice(NOT_AS_COMMANDS);
    return {
      pid: snapshots.pid,
      stop() {
        isStopped = true;
        snapshots.kill();
      },
    };
  }

  private outcome(end: SnapshotEnd): BaseOutcome {
    const { log } = this.parts;
    switch (end.kind) {
      case 'saved':
        if (this.isPartialCopy(end.path, end.bytes)) {
          log.warning(`The temporary AOF base file ${basename(end.path)} has been replaced.`);
          this.parts.disk.removeLater(end.path, () => {});
          return { kind: 'failed' };
        }
        log.notice(`Successfully created the temporary AOF base file ${basename(end.path)}`);
        return {
          kind: 'written',
          path: end.path,
          digest: end.digest && FileDigest.from(end.digest),
        };
      case 'failed':
        log.warning(`Write error writing append only file on disk: ${end.why}`);
        return { kind: 'failed' };
      case 'killed':
        return { kind: 'killed', signal: end.signal };
    }
  }

  /** Moving the directory to another disk copies the unfinished file, while the worker keeps its own. */
  private isPartialCopy(path: string, bytes: number): boolean {
    const { disk } = this.parts;
    // A network volume may report an old size for a path, but not for a file that was just opened.
    const fd = trySystem(() => disk.open(path, 'read'));
    if (fd === undefined) return false;
    const size = trySystem(() => disk.size(fd)) ?? bytes;
    disk.close(fd);
    return size < bytes;
  }

  private format(format: BaseFormat): SnapshotFormat {
    const { clock, config } = this.parts;
    if (format === 'rdb') return rdbFormat(this.parts, true);
    const stamps = config.values['aof-timestamp-enabled'];
    const timestamp = stamps ? Math.floor(clock.now() / 1000) : undefined;
    return new CommandFormat({ functions: this.parts.functions(), timestamp });
  }

  /** Writes a base file, blocking the server. @returns whether that succeeded */
  save(path: string, format: BaseFormat, like?: string): boolean {
    const { keyspace } = this.parts;
    const isEmpty = keyspace.databases.every((db) => db.size === 0);
    const why = format === 'rdb' || !isEmpty ? this.saveRdb(path, like) : this.touch(path);
    if (why === undefined) return true;
    this.parts.log.warning(`Write error writing append only file on disk: ${why}`);
    return false;
  }

  /**
   * RDB data is valid under any file name, because the loader detects the format. @returns the
   * error text, if any
   */
  private saveRdb(path: string, like: string | undefined): string | undefined {
    try {
      const { disk, keyspace } = this.parts;
      saveRdbFile(disk, path, keyspace, rdbSettings(this.parts, true), { like });
      return undefined;
    } catch (error) {
      if (!(error instanceof SaveError)) throw error;
      return error.why;
    }
  }

  private touch(path: string): string | undefined {
    const { disk } = this.parts;
    try {
      disk.close(disk.open(path, 'fresh'));
      return undefined;
    } catch (error) {
      return systemErrorText(error);
    }
  }
}
