/**
 * The AOF of a running server. Every change is appended to it before the client gets its reply.
 *
 *     commands ── Propagation ──> AofWriter's buffer ── end of the turn ──> incr file ──> replies
 *
 *     off ──appendonly yes──> waiting ──first base file written──> on ──appendonly no──> off
 *
 * An AOF that is enabled at run time needs a base file first. A rewrite (rewriter.ts) starts, and
 * writes go to a temporary incr file meanwhile. Both files enter the manifest when the base is
 * complete, and only then can the AOF restore the data. folder.ts stores the manifest.
 *
 * Guarantee: a write's reply is sent only after its commands are in the file, and with `appendfsync
 * always` on disk. On a durable member of a synchronous group, the group sees to that. Only if the file cannot be written at all are the pending replies of other policies sent
 * regardless, and further writes refused. A rewrite of such an AOF is a rebuild (health.ts): it needs
 * nothing of the old files, and its incr file is created at its end.
 *
 * Source: Redis 7.2's aof.c.
 */

import { basename } from 'node:path';
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import { AofError } from '../../formats/aof/aof-error.js';
import { type Digests, FileDigest } from '../../formats/aof/file-digest.js';
import type { PartSizes } from '../../formats/aof/load-outcome.js';
import { type BaseFormat, type Manifest, tempIncrName } from '../../formats/aof/manifest.js';
import { type AofLatencyEvent, AofWriter, type AofWriterParts } from '../../formats/aof/writer.js';
import type { Disk } from '../../formats/disk.js';
import type { GroupRecord } from '../../formats/group-record.js';
import type { Args } from '../../resp/args.js';
import type { Clock } from '../../server/api/clock.js';
import type { Config } from '../../server/api/config.js';
import type { Log } from '../../server/api/log.js';
import { PropagateTo } from '../../server/api/propagation.js';
import type { StreamPosition } from '../../server/api/replication/replication.js';
import type { ServerClock } from '../../server/clock/clock.js';
import type { Propagation, PropagationSink } from '../../server/propagation/propagation.js';
import type { DataLocks } from '../data-locks.js';
import type { SideCopies } from '../side-copies.js';
import { AofChecksums } from './checksums.js';
import type { WatchedFiles } from './file-watch.js';
import { FirstBase } from './first-base.js';
import { AofFolder } from './folder.js';
import { AofGaps } from './gaps.js';

/** 'waiting' is Redis's AOF_WAIT_REWRITE: enabled, but without a base file yet. */
export type AofState = 'off' | 'waiting' | 'on';

export interface AppendOnlyParts {
  readonly clock: ServerClock;
  readonly config: Config;
  readonly files: Disk;
  readonly locks: Pick<DataLocks, 'areHeld' | 'markUsed'>;
  readonly log: Log;
  readonly propagation: Propagation;
  readonly side: Pick<SideCopies, 'makeRoom'>;
  /** The replication ID and offset, if they are known to describe the data set. */
  position(): StreamPosition | undefined;
  /** The position in a synchronous group, if there is one. */
  groupRecord(): GroupRecord | undefined;
  /** Whether a snapshot of any kind is running. */
  isSaving(): boolean;
  /** Writes a base file, blocking the server. @returns whether that succeeded */
  saveBase(path: string, format: BaseFormat, like?: string): boolean;
  /** Whether the data set has module data or a group's record, which need an RDB base file. */
  needsRdb(): boolean;
  /** Whether the latency monitor is enabled. `onLatency` receives its samples. */
  timesWrites(): boolean;
  onLatency(event: AofLatencyEvent | 'aof-rename', micros: number): void;
  /** Blocks the event loop (DEBUG AOF-FLUSH-SLEEP). */
  sleep(ms: number): void;
  /** Durability can no longer be guaranteed: the server must exit with code 1. */
  onFatal(): void;
  /** `gaps` has changed. */
  onGap(): void;
  /** The state has become 'on'. */
  onBegun(): void;
  /** The writer's health has changed. */
  onHealth(): void;
  /** The AOF now consists of these files, or of none. */
  onFiles(files: WatchedFiles | undefined): void;
  /** A write or fsync has completed, which may release held replies and WAITAOF clients. */
  onProgress(): void;
  /**
   * Starts the first rewrite when the AOF is enabled, or stops rewriting when it is disabled.
   * @returns false on failure
   */
  onSwitched(isOn: boolean): boolean;
}

export class AppendOnlyFile implements PropagationSink {
  readonly target = PropagateTo.Aof;
  readonly writer: AofWriter;
  readonly folder: AofFolder;
  state: AofState = 'off';
  /**
   * Total size after the last rewrite, from which `auto-aof-rewrite-percentage` measures growth.
   */
  rewriteBaseSize = 0;
  /** DEBUG AOF-FLUSH-SLEEP, in microseconds. */
  flushSleepMicros = 0;

  /** All commands up to this propagation sequence number are written to the file. */
  private writtenSequence = 0;
  private isDoomed = false;
  /**
   * Whether it receives propagated commands. In 'waiting', that is only while the first rewrite
   * runs.
   */
  isFed = false;
  /** Whether `resume` has failed or waits for a load, and the monotonic time of the last attempt. */
  private needsResume = false;
  private triedMs = DOUBLE_FIELD;
  readonly gaps = new AofGaps(() => this.parts.onGap());
  readonly checksums: AofChecksums;

  constructor(private readonly parts: AppendOnlyParts) {
    const { clock, config, files, log, propagation } = parts;
    this.writer = new AofWriter({
      files,
      clock: writerClock(clock),
      log: (level, message) => log[level](message),
      fatal: (message) => this.fatal(message),
      isSaving: () => parts.isSaving(),
      sequence: () => propagation.sequence,
      timesWrites: () => parts.timesWrites(),
      onLatency: (event, micros) => parts.onLatency(event, micros),
      makeRoom: (failure) => parts.side.makeRoom(failure),
      beforeWrite: () => {
        if (this.flushSleepMicros > 0) parts.sleep(this.flushSleepMicros / 1000);
      },
      onSynced: () => parts.onProgress(),
      onHealth: () => parts.onHealth(),
    });
    this.checksums = new AofChecksums(parts, this.writer);
    this.folder = new AofFolder(parts, this.checksums, () => {
      if (this.state === 'on') this.writer.fail('distrusted', NOT_STORED);
    });
    this.triedMs = 0;
    this.followConfig(config);
  }

  private followConfig(config: Config): void {
    const apply = () => {
      const { values } = config;
      this.writer.skipsFsyncOnRewrite = values['no-appendfsync-on-rewrite'];
      this.writer.stampsTime = values['aof-timestamp-enabled'];
      if (this.writer.policy !== values.appendfsync) this.writer.policy = values.appendfsync;
      return undefined;
    };
    apply();
    config.onChange(['no-appendfsync-on-rewrite', 'aof-timestamp-enabled', 'appendfsync'], apply);
    config.onChange(['appendonly'], ({ appendonly }) => {
      if (!appendonly) this.gaps.set('first base', false);
      if (config.isLoading()) this.needsResume = true;
      else if (!appendonly && this.state !== 'off') this.switchOff();
      else if (appendonly && this.state === 'off' && !this.switchOn()) return CANT_SWITCH_ON;
      return undefined;
    });
    config.onChange(['aof-disable-auto-gc'], () => {
      this.folder.collectHistoryNow();
      return undefined;
    });
  }

  // ---- state

  get isOn(): boolean {
    return this.state !== 'off';
  }

  /** Why the AOF is not healthy, if it is not. */
  get failure(): string | undefined {
    const { isOk, reason } = this.writer.health;
    return isOk ? undefined : reason;
  }

  /**
   * The sequence number up to which commands are fsynced, for WAITAOF. 0 while there is no base
   * file, or the files are deleted or not trusted.
   */
  get syncedSequence(): number {
    const isKept = this.state === 'on' && !this.gaps.has('deleted');
    return isKept && this.writer.health.isTrusted ? this.writer.syncedSequence : 0;
  }

  // ---- appending

  command(db: number, args: Args): void {
    this.writer.append(db, args);
  }

  multi(): void {
    this.writer.multi();
  }

  exec(): void {
    this.writer.exec();
  }

  /**
   * Called at the end of a turn: writes the buffer, and fsyncs as the policy requires.
   * @returns a sequence number: clients with a greater `lastWrite` must not get their replies yet.
   *   Infinity if all may.
   * @param isPeriodic see `recordPosition`
   */
  flush(isPeriodic = false): number {
    if (this.isDoomed) return this.writtenSequence;
    const { writer } = this;
    const { overlapsFsync } = writer;
    if (overlapsFsync && writer.isSyncing) return Number.POSITIVE_INFINITY;
    this.recordPosition(isPeriodic);
    // Checking the lock may read its file, which a turn without writes must not wait for.
    const writes =
      writer.pendingBytes > 0 || this.writtenSequence < this.parts.propagation.sequence;
    if (writes && !this.mayWrite) return this.writtenSequence;
    const mayReply =
      writer.flush() || overlapsFsync || (!writer.health.isOk && writer.policy !== 'always');
    if ((writes && !this.mayWrite) || !mayReply) return this.writtenSequence;
    this.checksums.flushed();
    this.writtenSequence = this.parts.propagation.sequence;
    return Number.POSITIVE_INFINITY;
  }

  /** False after a fatal error, or once another server has taken over the files. */
  get mayWrite(): boolean {
    return this.parts.locks.areHeld && !this.isDoomed;
  }

  /**
   * Records the replication position, so that a restart can do a partial resync.
   * @param isPeriodic whether a member of a group records an offset that only PINGs have moved. Each read
   *   has one, and must not cost a write.
   */
  private recordPosition(isPeriodic: boolean): void {
    const group = this.parts.groupRecord();
    if (group !== undefined && !this.writer.recordGroup(group, isPeriodic)) return;
    this.writer.recordPosition(this.parts.position(), this.checksums.earlierFiles);
  }

  /** Loading the AOF would no longer give the data set, so no position is valid until a rewrite. */
  forgetPosition(): void {
    this.writer.stopPositions(this.parts.position() !== undefined);
  }

  /** Makes `manifest` the one whose last file is being appended to. */
  private appendTo(manifest: Manifest): void {
    this.folder.manifest = manifest;
    this.checksums.follow(this.folder.store, manifest);
  }

  /** Reports the files of `manifest`, which is on disk in the current `dir`. */
  private watchFiles(): void {
    const { manifest, store } = this.folder;
    this.parts.onFiles({ manifest, store });
  }

  /** Called on each cron run, and once a second with `isSecond`. */
  cron(isSecond: boolean): void {
    const { writer } = this;
    const { clock, config } = this.parts;
    if (this.needsResume && !config.isLoading() && clock.monotonicNow() - this.triedMs > RETRY_MS)
      this.resume();
    if (this.state === 'off' || this.isDoomed) return;
    // A replica cannot refuse writes. A rebuild needs none of those that wait in the buffer.
    const isOverfull =
      writer.health.state === 'unwritable' && writer.pendingBytes > UNWRITTEN_MAX_BYTES;
    if (isOverfull && config.values.replicaof !== null)
      writer.fail('distrusted', writer.health.reason);
    if (writer.isPostponed || isSecond) {
      this.flush(isSecond);
      this.parts.onProgress();
    }
    this.checksums.cron(this);
  }

  /** The server becomes a member of a synchronous group, or leaves it. */
  serveGroup(isMember: boolean): void {
    const { writer } = this;
    // Neither the group nor `flush` would hold the replies to the writes so far.
    if (writer.policy === 'always' && isMember !== writer.isForGroup) this.sync();
    writer.isForGroup = isMember;
  }

  /** Writes and fsyncs all commands and the position, blocking the server. */
  sync(): void {
    if (!this.writer.isOpen || !this.mayWrite) return;
    this.parts.propagation.propagatePending();
    this.recordPosition(true);
    this.writer.sync();
  }

  /** Flushes, fsyncs and closes the file at shutdown. @returns false if it lacks writes */
  finish(): boolean {
    this.folder.finishPendingWrites();
    this.parts.onFiles(undefined);
    if ((!this.writer.isOpen && this.failure === undefined) || !this.mayWrite) return true;
    this.parts.log.notice('Calling fsync() on the AOF file.');
    this.parts.propagation.propagatePending();
    this.recordPosition(true);
    this.closeWriter();
    if (this.failure === undefined) {
      this.writtenSequence = this.parts.propagation.sequence;
      return true;
    }
    this.isDoomed = true;
    this.parts.log.warning(`Exiting although the AOF may lack writes: ${this.failure}.`);
    return false;
  }

  private closeWriter(): void {
    this.writer.close(() => {
      this.checksums.update();
      this.checksums.close();
    });
  }

  /** Stops writing to the AOF, and makes the server exit. */
  fatal(message: string): void {
    this.isDoomed = true;
    this.parts.log.warning(message);
    this.parts.onFatal();
  }

  // ---- startup

  /**
   * Opens the loaded AOF for appending, or creates one from the current data set.
   * @param manifest the manifest of the existing files
   * @param sizes their sizes
   * @param digests their digests, as far as they are known
   * @returns an error message, which has already been logged, or undefined
   */
  begin(manifest: Manifest, sizes: PartSizes, digests: Digests = new Map()): string | undefined {
    this.folder.manifest = manifest;
    this.writer.totalSize = sizes.total;
    this.rewriteBaseSize = sizes.base;
    try {
      this.openFirst(digests);
    } catch (error) {
      return this.folder.logError(error);
    }
    this.enterOn();
    this.feed(true);
    this.folder.collectHistoryNow();
    this.watchFiles();
    return undefined;
  }

  private openFirst(digests: Digests): void {
    const { store } = this.folder;
    const { files, log } = this.parts;
    store.makeFolder();
    let { manifest } = this.folder;
    const hasIncr = manifest.lastIncr !== undefined;
    if (manifest.isEmpty) {
      const format = this.baseFormat;
      manifest = manifest.withNextBase(store.filename, format);
      const { name } = manifest.base!;
      if (!this.parts.saveBase(store.path(name), format)) throw new AofError(BASE_FAILED);
      log.notice(`Creating AOF base file ${name} on server start`);
      this.writer.totalSize = files.sizeOf(store.path(name));
      this.rewriteBaseSize = this.writer.totalSize;
      this.checksums.addFile(store, name, FileDigest.ofFile(files, store.path(name)));
    }
    this.checksums.sweep(store, manifest);
    if (!hasIncr) manifest = manifest.withNextIncr(store.filename);
    const isMarked = hasIncr && files.isFile(store.distrustMark);
    const doubt = isMarked ? MARKED : this.folder.syncLoaded(digests);
    const { name } = manifest.lastIncr!;
    const fd = this.folder.openFile(name, hasIncr ? 'append' : 'fresh');
    try {
      if (manifest !== this.folder.manifest) store.store(manifest);
      this.writer.open(fd, files.size(fd), digests.get(name));
    } catch (error) {
      files.close(fd);
      throw error;
    }
    if (doubt !== undefined) this.writer.fail('distrusted', doubt);
    this.appendTo(manifest);
    this.checksums.addManifest(store);
    const verb = hasIncr ? 'Opening' : 'Creating';
    log.notice(`${verb} AOF incr file ${name} on server start`);
  }

  /** Writes all that is pending, before the files are read again or replaced. */
  flushAll(): void {
    this.folder.finishPendingWrites();
    this.parts.propagation.propagatePending();
    if (this.isOn) this.writer.flush(true);
  }

  // ---- on a replica, while a full sync replaces the data set

  /** Stops appending until `resume` or `begin`, although `appendonly` is still set. */
  suspend(): void {
    this.needsResume = false;
    if (this.state !== 'off') this.switchOff();
  }

  /**
   * Applies `appendonly` after a load, during which it may have changed. A suspended AOF gets a new
   * base file of the current data. The cron retries on failure.
   */
  resume(): void {
    this.needsResume = false;
    const { appendonly } = this.parts.config.values;
    if (!appendonly) this.suspend();
    if (!appendonly || this.state !== 'off') return;
    this.triedMs = this.parts.clock.monotonicNow();
    this.needsResume = !this.switchOn();
    if (this.needsResume) this.gaps.set('first base', true);
  }

  /**
   * Prepares a new base file that is a copy of an RDB file and replaces all current files.
   * @param rdbFile the path of the file being loaded
   * @returns undefined unless the AOF is enabled but suspended, or if its manifest cannot be read
   *   (which is logged)
   */
  makeFirstBase(rdbFile: string): FirstBase | undefined {
    if (!this.parts.config.values.appendonly || this.state !== 'off' || !this.folder.reread()) {
      return undefined;
    }
    const manifest = this.folder.manifest.withIncrRewritten(0);
    const onFailed = (error: AofError) => {
      this.gaps.set('first base', true);
      this.folder.logError(error);
    };
    return new FirstBase(this.parts.files, this.folder.store, rdbFile, manifest, onFailed);
  }

  private feed(isFed: boolean): void {
    this.isFed = isFed;
    this.parts.propagation.feed(this, isFed);
  }

  // ---- enabling and disabling

  private switchOn(): boolean {
    this.folder.finishPendingWrites();
    this.state = 'waiting';
    this.checksums.earlierFiles = undefined;
    if (!this.folder.reread() || !this.parts.onSwitched(true)) {
      this.state = 'off';
      this.feed(false);
      this.writer.drop();
      this.parts.log.warning(
        "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check " +
          'the above logs for more info about the error.',
      );
      return false;
    }
    return true;
  }

  private switchOff(): void {
    this.folder.finishPendingWrites();
    this.parts.propagation.propagatePending();
    this.closeWriter();
    this.feed(false);
    this.state = 'off';
    this.writtenSequence = this.parts.propagation.sequence;
    this.parts.onFiles(undefined);
    this.parts.onSwitched(false);
    this.folder.rescueName = undefined;
    this.writer.drop();
    this.parts.onProgress();
  }

  // ---- for rewrites

  /** The format for the next base file. */
  get baseFormat(): BaseFormat {
    const { config, needsRdb } = this.parts;
    return config.values['aof-use-rdb-preamble'] || needsRdb() ? 'rdb' : 'aof';
  }

  /**
   * Switches to a new incr file at the start of a rewrite. If there is no base file yet, it is a
   * temporary one. If the AOF is not healthy, a rebuild begins instead.
   * @param then called, possibly synchronously, with whether it succeeded. A failure has been
   *   logged.
   */
  beginIncr(then: (hasBegun: boolean) => void): void {
    this.flushAll();
    if (this.state === 'off') then(this.folder.reread());
    else if (this.state === 'waiting') then(this.beginTempIncr());
    else if (this.writer.health.isOk) this.beginNamedIncr(then);
    else {
      this.writer.beginRebuild();
      then(true);
    }
  }

  private beginTempIncr(): boolean {
    const name = tempIncrName(this.folder.store.filename);
    try {
      this.switchIncr(name, this.folder.openFile(name, 'fresh'));
    } catch (error) {
      this.folder.logError(error);
      return false;
    }
    if (!this.isFed) this.feed(true);
    return true;
  }

  /** Stores the manifest with the new file before anything is written to that file. */
  private beginNamedIncr(then: (hasBegun: boolean) => void): void {
    const manifest = this.folder.manifest.withNextIncr(this.folder.store.filename);
    const { name } = manifest.lastIncr!;
    let fd: number;
    try {
      // The present file may have no path any more.
      fd = this.folder.openFile(name, 'fresh', this.writer.fd);
    } catch (error) {
      this.folder.logError(error);
      then(false);
      return;
    }
    this.writer.prepareSwitch();
    this.folder.storeLater(manifest, (isStored) => {
      if (!isStored) {
        this.parts.files.close(fd);
        then(false);
        return;
      }
      try {
        this.switchIncr(name, fd);
        this.appendTo(manifest);
        this.watchFiles();
      } catch (error) {
        this.folder.logError(error);
        this.folder.restoreManifest(() => then(false));
        return;
      }
      then(true);
    });
  }

  /**
   * Flushes to the old incr file, so that no command is in both the new base and the new incr file.
   * @throws AofError
   */
  private writeAll(): void {
    this.parts.propagation.propagatePending();
    this.writer.flush(true);
    if (!this.writer.health.isOk) throw new AofError(UNWRITTEN);
  }

  /**
   * Switches appending to this file.
   * @throws AofError on failure, after closing `fd`
   */
  private switchIncr(name: string, fd: number): void {
    const { files, log } = this.parts;
    try {
      this.writeAll();
      log.notice(`Creating AOF incr file ${name} on background rewrite`);
      this.checksums.update();
      if (!this.writer.open(fd, 0)) throw new AofError(TORN);
    } catch (error) {
      files.close(fd);
      throw error;
    }
  }

  /**
   * Completes a rewrite: installs its file as the base, followed by the incr file written since it
   * began. On failure, the AOF stays as it was.
   * @param written the new, fsynced base file
   * @param then called, possibly synchronously, with whether it succeeded
   */
  replaceBase(
    written: { path: string; digest?: FileDigest },
    format: BaseFormat,
    then: (isReplaced: boolean) => void,
  ): void {
    if (!this.parts.locks.areHeld) {
      then(false);
      return;
    }
    const temp = written.path;
    this.folder.finishPendingWrites();
    const { state } = this;
    const { store } = this.folder;
    const { files, log } = this.parts;
    let manifest = this.folder.manifest.withNextBase(store.filename, format);
    const base = store.path(manifest.base!.name);
    const made: string[] = [];
    let baseSize: number;
    let rebuiltIncr: number | undefined;
    const failed = () => {
      if (rebuiltIncr !== undefined) files.close(rebuiltIncr);
      for (const path of made) files.removeLater(path, () => {});
      then(false);
    };
    try {
      baseSize = files.sizeOf(temp);
      this.folder.rename(temp, base, 'base');
      made.push(base);
      this.checksums.sweep(store, this.folder.manifest);
      this.checksums.addFile(store, manifest.base!.name, written.digest);
      log.notice(
        `Successfully renamed the temporary AOF base file ${basename(temp)} into ${basename(base)}`,
      );
      if (state === 'waiting') {
        const tempIncr = tempIncrName(store.filename);
        manifest = manifest.withNextIncr(store.filename);
        const incr = manifest.lastIncr!.name;
        store.announceSwitch();
        this.folder.rename(store.path(tempIncr), store.path(incr), 'incr');
        made.unshift(store.path(incr));
        log.notice(`Successfully renamed the temporary AOF incr file ${tempIncr} into ${incr}`);
      } else if (this.writer.health.isRebuilding) {
        manifest = manifest.withNextIncr(store.filename);
        rebuiltIncr = this.folder.openFile(manifest.lastIncr!.name, 'fresh');
      }
    } catch (error) {
      this.folder.logError(error);
      failed();
      return;
    }
    manifest = manifest.withIncrRewritten(state === 'off' ? 0 : 1);
    this.folder.storeLater(manifest, (isStored) => {
      if (!isStored) {
        failed();
        return;
      }
      if (rebuiltIncr !== undefined) this.writer.finishRebuild(rebuiltIncr);
      this.adopt(manifest, baseSize);
      this.folder.collectHistory(() => {
        // The manifest has been stored once more.
        if (this.isOn) this.watchFiles();
        then(true);
      });
    });
  }

  private adopt(manifest: Manifest, baseSize: number): void {
    this.appendTo(manifest);
    if (this.state !== 'off') {
      this.writer.totalSize = baseSize + this.writer.incrSize;
      this.rewriteBaseSize = this.writer.totalSize;
      this.watchFiles();
    }
    if (this.state === 'waiting') this.enterOn();
  }

  private enterOn(): void {
    this.state = 'on';
    this.gaps.set('first base', false);
    this.parts.onBegun();
  }

  /**
   * Cleans up after a rewrite, if it has not replaced the base file. A temporary incr file is useless
   * without one.
   */
  endRewrite(): void {
    const { health } = this.writer;
    if (health.isRebuilding) health.endRebuild(false);
    if (this.state !== 'waiting') return;
    const { log, files } = this.parts;
    const { store } = this.folder;
    this.feed(false);
    this.writer.drop();
    const name = tempIncrName(store.filename);
    log.notice(`Removing the temp incr aof file ${name} in the background`);
    files.removeLater(store.path(name), () => {});
  }
}

export function writerClock(clock: Clock): AofWriterParts['clock'] {
  return {
    unixSeconds: () => Math.floor(clock.now() / 1000),
    seconds: () => Math.floor(clock.monotonicNow() / 1000),
    micros: () => clock.micros(),
  };
}

/** The retry interval after `resume` has failed. */
const RETRY_MS = 3000;
const UNWRITTEN_MAX_BYTES = 32 * 1024 * 1024;
const CANT_SWITCH_ON = 'Unable to turn on AOF. Check server logs.';
const BASE_FAILED = 'The AOF base file could not be written.';
const MARKED = 'An fsync failed before the last exit';
const NOT_STORED = 'The manifest could not be fsynced';
const UNWRITTEN = "The AOF can't be rewritten while writes to it are failing.";
const TORN =
  'The AOF ends with a partial command that could not be truncated. It can only be ' +
  'rewritten after that command has been written in full.';
