/**
 * The append-only file of a running server: every change is appended to it before it is answered.
 *
 *     commands ── Propagation ──> AofWriter's buffer ── the turn's end ──> incr file ──> replies
 *
 *     off ──appendonly yes──> waiting ──the first base is there──> on ──appendonly no──> off
 *
 * Switched on while there are keys, the log needs a base first: a rewrite (aof-rewriter.ts) is begun,
 * and what is changed meanwhile goes to a temporary file. Only once the base is there do both become
 * part of the manifest, and only then is the log worth anything ('on').
 *
 * What the log is made of changes on the disk first (`storing`), which takes syncs and is not waited for;
 * until it has, the log goes on as it was. Whoever has more to change has that done at once (`propagatePending`).
 *
 * Promise: a reply to a client that has written leaves after its commands are in the file (with
 * `appendfsync always`: on the disk). Where Redis answers while a write waits for a sync that is slow
 * (everysec), here the replies of those who have written wait with it (`heldFrom`); others get theirs.
 * Only when the file can't be written at all are clients answered regardless, and further writes refused.
 *
 * Source: aof.c of Redis 7.2.
 */

import { basename } from 'node:path';
import { DOUBLE_FIELD } from '../../../datastructs/double-field.js';
import { AofError } from '../../../persistence/aof/aof-error.js';
import type { PartSizes } from '../../../persistence/aof/load-outcome.js';
import { type BaseFormat, Manifest, tempIncrName } from '../../../persistence/aof/manifest.js';
import { ManifestStore } from '../../../persistence/aof/manifest-store.js';
import type { Storing } from '../../../persistence/aof/storing.js';
import {
  type AofLatencyEvent,
  AofWriter,
  type AofWriterParts,
} from '../../../persistence/aof/writer.js';
import type { Disk } from '../../../persistence/disk.js';
import type { Args } from '../../../resp/args.js';
import { systemErrorText } from '../../../text/system-error.js';
import type { Clock } from '../../api/clock.js';
import type { Config } from '../../api/config.js';
import type { Log } from '../../api/log.js';
import { PropagateTo } from '../../api/propagation.js';
import type { StreamPosition } from '../../api/replication.js';
import type { ServerClock } from '../../clock.js';
import type { Propagation, PropagationSink } from '../../propagation/propagation.js';
import { FirstBase } from './first-base.js';

/** off; on; or on as soon as there is a base. */
export type AofState = 'off' | 'waiting' | 'on';

export interface AppendOnlyParts {
  readonly clock: ServerClock;
  readonly config: Config;
  readonly files: Disk;
  readonly log: Log;
  readonly propagation: Propagation;
  /** Where the data are in a history that replicas share; undefined: in none. */
  position(): StreamPosition | undefined;
  /** Whether a snapshot is being written, for whatever purpose. */
  isSaving(): boolean;
  /** Writes all keys to a file while everything else waits. @returns whether that was possible */
  saveBase(path: string, format: BaseFormat): boolean;
  /** Whether there are data that commands can't make anew. */
  needsRdb(): boolean;
  /** Whether anybody wants to know how long writes take; and they are told. */
  timesWrites(): boolean;
  onLatency(event: AofLatencyEvent | 'aof-rename', micros: number): void;
  /** Blocks the event loop (DEBUG AOF-FLUSH-SLEEP). */
  sleep(ms: number): void;
  /** What was promised can't be kept: the server ends with code 1. */
  onFatal(): void;
  /** Whether it can be written may have changed. */
  onHealth(): void;
  /** From now on it gets what is propagated, and has to be flushed; or does so no more. */
  /** Bytes have left, or are on the disk: replies, and clients that wait, may be due. */
  onProgress(): void;
  /** The log was switched on and needs its first base; or was switched off: no more of that. */
  onSwitched(isOn: boolean): boolean;
}

export class AppendOnlyFile implements PropagationSink {
  readonly target = PropagateTo.Aof;
  readonly writer: AofWriter;
  state: AofState = 'off';
  /** What the log is made of, as it is on disk. */
  manifest = Manifest.EMPTY;
  /** Bytes of all its files after the last rewrite: from there its growth is reckoned. */
  rewriteBaseSize = 0;
  /** DEBUG AOF-FLUSH-SLEEP, in microseconds. */
  flushSleepMicros = 0;

  /** Up to where what was propagated is in the file. */
  private writtenSequence = 0;
  private isDoomed = false;
  /** Whether it gets what is propagated: not while it waits for a base that nobody writes. */
  isFed = false;
  private wasFailing = false;
  /** Whether it should have gone on and could not; and when that was tried, by the monotonic clock. */
  private isOwed = false;
  private triedMs = DOUBLE_FIELD;
  /** The next manifest, while it is on its way to the disk. */
  private storing: Storing | undefined = undefined;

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
      beforeWrite: () => {
        if (this.flushSleepMicros > 0) parts.sleep(this.flushSleepMicros / 1000);
      },
      onSynced: () => this.synced(),
    });
    this.triedMs = 0;
    this.followConfig(config);
  }

  private followConfig(config: Config): void {
    const apply = () => {
      const { values } = config;
      this.writer.spares = values['no-appendfsync-on-rewrite'];
      this.writer.stampsTime = values['aof-timestamp-enabled'];
      if (this.writer.policy !== values.appendfsync) this.writer.policy = values.appendfsync;
      return undefined;
    };
    apply();
    config.onChange(['no-appendfsync-on-rewrite', 'aof-timestamp-enabled', 'appendfsync'], apply);
    config.onChange(['appendonly'], ({ appendonly }) => {
      if (!appendonly && this.state !== 'off') this.switchOff();
      else if (appendonly && this.state === 'off' && !this.switchOn()) return CANT_SWITCH_ON;
      return undefined;
    });
    config.onChange(['aof-disable-auto-gc'], () => {
      this.collectHistoryNow();
      return undefined;
    });
  }

  // ---- state

  get isOn(): boolean {
    return this.state !== 'off';
  }

  /** The system's words for what keeps it from being written; undefined: nothing does. */
  get failure(): string | undefined {
    return this.isOn && this.writer.isFailing ? this.writer.failure : undefined;
  }

  /** Up to where what was propagated is on the disk: WAITAOF. While there is no base, nothing is. */
  get syncedSequence(): number {
    return this.state === 'on' ? this.writer.syncedSequence : 0;
  }

  /** The manifest's file in the folder of the configuration. */
  get store(): ManifestStore {
    const { values } = this.parts.config;
    const { files } = this.parts;
    return new ManifestStore(files, values.dir, values.appenddirname, values.appendfilename);
  }

  // ---- what is appended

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
   * The turn's end: what was appended goes to the file, and to the disk as the policy has it.
   * @returns from which write on clients must not be answered yet (their `lastWrite` is greater);
   *   Infinity: all may be
   */
  flush(): number {
    if (this.isDoomed) return this.writtenSequence;
    this.notePlace();
    const isWritten = this.writer.flush();
    if (this.writer.isFailing !== this.wasFailing) this.tellHealth();
    if (this.isDoomed || !(isWritten || this.writer.isFailing)) return this.writtenSequence;
    this.writtenSequence = this.parts.propagation.sequence;
    return Number.POSITIVE_INFINITY;
  }

  /** A restart can go on from where the file ends, if that is said there. */
  private notePlace(): void {
    const place = this.parts.position();
    if (place !== undefined) this.writer.notePlace(place);
  }

  /** Each run of the cron; once a second also what is not urgent. */
  cron(isSecond: boolean): void {
    const { writer } = this;
    if (this.isOwed && this.parts.clock.monotonicNow() - this.triedMs > RETRY_MS) this.resume();
    if (this.state === 'off' || this.isDoomed) return;
    if (writer.isPostponed || isSecond) {
      this.flush();
      this.parts.onProgress();
    }
  }

  /** The server ends: writes and syncs what there is. */
  finish(): void {
    this.finishPendingWrites();
    if (!this.writer.isOpen || this.isDoomed) return;
    this.parts.log.notice('Calling fsync() on the AOF file.');
    this.parts.propagation.propagatePending();
    this.notePlace();
    this.writer.close();
    this.writtenSequence = this.parts.propagation.sequence;
  }

  private synced(): void {
    if (this.writer.isFailing !== this.wasFailing) this.tellHealth();
    this.parts.onProgress();
  }

  private tellHealth(): void {
    this.wasFailing = this.writer.isFailing;
    this.parts.onHealth();
  }

  private fatal(message: string): void {
    this.isDoomed = true;
    this.parts.log.warning(message);
    this.parts.onFatal();
  }

  // ---- the start

  /**
   * Goes on with the log that was loaded, or begins one, for the keys that there are.
   * @param manifest what is on disk @param sizes bytes of its files
   * @returns what is wrong, if anything: it is in the log
   */
  begin(manifest: Manifest, sizes: PartSizes): string | undefined {
    this.manifest = manifest;
    this.writer.totalSize = sizes.total;
    this.rewriteBaseSize = sizes.base;
    try {
      this.openFirst();
    } catch (error) {
      this.logError(error);
      return (error as AofError).message;
    }
    this.state = 'on';
    this.feed(true);
    this.collectHistoryNow();
    return undefined;
  }

  private openFirst(): void {
    const { store } = this;
    const { files, log } = this.parts;
    store.makeFolder();
    let { manifest } = this;
    const hasIncr = manifest.lastIncr !== undefined;
    if (manifest.isEmpty) {
      const format = this.baseFormat;
      manifest = manifest.withNextBase(store.filename, format);
      const { name } = manifest.base!;
      if (!this.parts.saveBase(store.path(name), format)) throw new AofError(BASE_FAILED);
      log.notice(`Creating AOF base file ${name} on server start`);
      this.writer.totalSize = files.sizeOf(store.path(name));
      this.rewriteBaseSize = this.writer.totalSize;
    }
    if (!hasIncr) manifest = manifest.withNextIncr(store.filename);
    this.syncOlder(manifest);
    const { name } = manifest.lastIncr!;
    const fd = this.openFile(name, hasIncr ? 'append' : 'fresh');
    const size = files.size(fd);
    if (manifest !== this.manifest) store.store(manifest);
    this.manifest = manifest;
    this.writer.open(fd, size);
    const verb = hasIncr ? 'Opening' : 'Creating';
    log.notice(`${verb} AOF incr file ${name} on server start`);
  }

  /**
   * Has the files that others follow on the disk: a process that was killed may have left that undone. If
   * the power failed later, such a file would end too early, and what is behind it would be worth nothing.
   * @throws AofError
   */
  private syncOlder({ incr }: Manifest): void {
    const { files } = this.parts;
    for (const { name } of incr.slice(0, -1)) {
      const fd = this.openFile(name, 'append');
      files.sync(fd);
      files.close(fd);
    }
  }

  /** Writes all there is, for its files are read again (DEBUG LOADAOF). */
  flushAll(): void {
    this.finishPendingWrites();
    this.parts.propagation.propagatePending();
    if (this.isOn) this.writer.flush(true);
  }

  // ---- a replica's log, while a master's data take the place of its own

  /** Nothing is appended until `resume` or `begin`, though the log is on by the configuration. */
  suspend(): void {
    this.isOwed = false;
    if (this.state !== 'off') this.switchOff();
  }

  /**
   * Goes on if the log is to be on: a first base is written, of the data as they are. If that can't be, it
   * is tried again.
   */
  resume(): void {
    this.isOwed = false;
    if (!this.parts.config.values.appendonly || this.state !== 'off') return;
    this.triedMs = this.parts.clock.monotonicNow();
    this.isOwed = !this.switchOn();
  }

  /**
   * What a log must begin with that has nothing of the present one.
   * @param rdbFile path of the file that is loaded
   * @returns undefined if the log is off, or can't be read: that is in the server's log
   */
  makeFirstBase(rdbFile: string): FirstBase | undefined {
    if (!this.parts.config.values.appendonly || this.state !== 'off' || !this.reread()) {
      return undefined;
    }
    const manifest = this.manifest.withIncrRewritten(0);
    const onFailed = (error: AofError) => this.logError(error);
    return new FirstBase(this.parts.files, this.store, rdbFile, manifest, onFailed);
  }

  private feed(isFed: boolean): void {
    this.isFed = isFed;
    this.parts.propagation.feed(this, isFed);
  }

  // ---- on and off

  private switchOn(): boolean {
    this.finishPendingWrites();
    this.state = 'waiting';
    if (!this.reread() || !this.parts.onSwitched(true)) {
      this.state = 'off';
      this.feed(false);
      this.writer.close();
      this.parts.log.warning(
        "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check " +
          'the above logs for more info about the error.',
      );
      return false;
    }
    this.writer.forgetErrors();
    this.tellHealth();
    return true;
  }

  private switchOff(): void {
    this.finishPendingWrites();
    this.parts.propagation.propagatePending();
    this.writer.close();
    this.feed(false);
    this.state = 'off';
    this.writtenSequence = this.parts.propagation.sequence;
    this.writer.forgetErrors();
    this.parts.onSwitched(false);
    this.tellHealth();
    this.parts.onProgress();
  }

  /** What is on disk counts again: `dir` may be another, or files were put there meanwhile. */
  private reread(): boolean {
    try {
      this.manifest = this.store.load();
      return true;
    } catch (error) {
      this.logError(error);
      return false;
    }
  }

  // ---- for rewrites

  /** Path of the file that a new one follows: who may read that may read the new one. */
  get lastFile(): string | undefined {
    const last = this.manifest.parts.at(-1);
    return last === undefined ? undefined : this.store.path(last.name);
  }

  /** How bases are written. */
  get baseFormat(): BaseFormat {
    const { config, needsRdb } = this.parts;
    return config.values['aof-use-rdb-preamble'] || needsRdb() ? 'rdb' : 'aof';
  }

  /**
   * A rewrite begins: what is appended from now on goes to another file. While there is no base yet,
   * that is a temporary one.
   * @param then told, at once or soon, whether it does; if not, the log says why
   */
  beginIncr(then: (hasBegun: boolean) => void): void {
    this.finishPendingWrites();
    if (this.state === 'off') then(this.reread());
    else if (this.state === 'waiting') then(this.beginTempIncr());
    else this.beginNamedIncr(then);
  }

  private beginTempIncr(): boolean {
    const name = tempIncrName(this.store.filename);
    try {
      this.moveOn(name, this.openFile(name, 'fresh'));
    } catch (error) {
      this.logError(error);
      return false;
    }
    if (!this.isFed) this.feed(true);
    return true;
  }

  /** The manifest names the file before anything is in it. */
  private beginNamedIncr(then: (hasBegun: boolean) => void): void {
    const manifest = this.manifest.withNextIncr(this.store.filename);
    const { name } = manifest.lastIncr!;
    let fd: number;
    try {
      this.writeAll();
      fd = this.openFile(name, 'fresh');
    } catch (error) {
      this.logError(error);
      then(false);
      return;
    }
    this.storeLater(manifest, (isStored) => {
      if (!isStored) {
        this.parts.files.close(fd);
        then(false);
        return;
      }
      try {
        this.moveOn(name, fd);
        this.manifest = manifest;
      } catch (error) {
        this.logError(error);
        this.restoreManifest();
        then(false);
        return;
      }
      then(true);
    });
  }

  /** What is in a new base must not be in the new file as well. @throws AofError */
  private writeAll(): void {
    this.parts.propagation.propagatePending();
    if (this.state === 'on' && !this.writer.flush(true)) throw new AofError(UNWRITTEN);
  }

  /** From now on, this file is appended to. @throws AofError: it is not, and is closed */
  private moveOn(name: string, fd: number): void {
    const { files, log } = this.parts;
    try {
      this.writeAll();
      log.notice(`Creating AOF incr file ${name} on background rewrite`);
      if (!this.writer.open(fd, 0)) throw new AofError(TORN);
    } catch (error) {
      files.close(fd);
      throw error;
    }
  }

  /**
   * A rewrite is done: its file becomes the base, and what was appended since its beginning goes with
   * it. Whatever fails leaves the log as it was.
   * @param temp path of the new base, on the disk
   * @param then told, at once or soon, whether the log has the new base
   */
  replaceBase(temp: string, format: BaseFormat, then: (isReplaced: boolean) => void): void {
    this.finishPendingWrites();
    const { store, state } = this;
    const { files, log } = this.parts;
    let manifest = this.manifest.withNextBase(store.filename, format);
    const base = store.path(manifest.base!.name);
    const made: string[] = [];
    const failed = () => {
      for (const path of made) files.removeLater(path, () => {});
      then(false);
    };
    try {
      this.rename(temp, base, 'base');
      made.push(base);
      log.notice(
        `Successfully renamed the temporary AOF base file ${basename(temp)} into ${basename(base)}`,
      );
      if (state === 'waiting') {
        const tempIncr = tempIncrName(store.filename);
        manifest = manifest.withNextIncr(store.filename);
        const incr = manifest.lastIncr!.name;
        store.announceSwitch();
        this.rename(store.path(tempIncr), store.path(incr), 'incr');
        made.unshift(store.path(incr));
        log.notice(`Successfully renamed the temporary AOF incr file ${tempIncr} into ${incr}`);
      }
    } catch (error) {
      this.logError(error);
      failed();
      return;
    }
    manifest = manifest.withIncrRewritten(state === 'off' ? 0 : 1);
    this.storeLater(manifest, (isStored) => {
      if (!isStored) {
        failed();
        return;
      }
      this.adopt(manifest, files.sizeOf(base));
      this.collectHistory(() => then(true));
    });
  }

  private adopt(manifest: Manifest, baseSize: number): void {
    this.manifest = manifest;
    if (this.state !== 'off') {
      this.writer.totalSize = baseSize + this.writer.incrSize;
      this.rewriteBaseSize = this.writer.totalSize;
    }
    if (this.state === 'waiting') this.state = 'on';
  }

  /** A rewrite has failed that was to give the log its first base: what was appended is worth nothing. */
  dropIncr(): void {
    if (this.state !== 'waiting') return;
    const { log, files } = this.parts;
    const { store } = this;
    this.feed(false);
    this.writer.drop();
    const name = tempIncrName(store.filename);
    log.notice(`Removing the temp incr aof file ${name} in the background`);
    files.removeLater(store.path(name), () => {});
  }

  /** Deletes what rewrites have left behind. @param then told, at once or soon, that it is done with */
  private collectHistory(then: () => void): void {
    this.finishPendingWrites();
    const { config, files, log } = this.parts;
    const { manifest, store } = this;
    if (config.values['aof-disable-auto-gc'] || manifest.history.length === 0) {
      then();
      return;
    }
    const rest = manifest.withoutHistory();
    this.storeLater(rest, (isStored) => {
      if (isStored) {
        this.manifest = rest;
        for (const name of manifest.deletable) {
          log.notice(`Removing the history file ${name} in the background`);
          files.removeLater(store.path(name), () => {});
        }
      }
      then();
    });
  }

  /** The same, at once. */
  private collectHistoryNow(): void {
    this.collectHistory(() => {});
    this.finishPendingWrites();
  }

  // ---- the manifest

  /** What is on its way to the disk gets there at once. */
  finishPendingWrites(): void {
    while (this.storing !== undefined) this.storing.finish();
  }

  /** @param then told, at once or soon, whether this manifest is the one on disk, or the old one is */
  private storeLater(manifest: Manifest, then: (isStored: boolean) => void): void {
    const storing = this.store.storeLater(manifest, (error, isNamed) => {
      this.storing = undefined;
      if (error === undefined) then(true);
      else {
        this.logError(error);
        then(isNamed && !this.restoreManifest());
      }
    });
    if (!storing.isOver) this.storing = storing;
  }

  /** Another is on disk than the log goes on with. @returns whether that could be mended */
  private restoreManifest(): boolean {
    let isRepaired = false;
    const storing = this.store.storeLater(this.manifest, (error, isNamed) => {
      if (error !== undefined) this.logError(error);
      isRepaired = isNamed;
    });
    storing.finish();
    return isRepaired;
  }

  // ---- files

  private openFile(name: string, mode: 'append' | 'fresh'): number {
    try {
      return this.parts.files.open(this.store.path(name), mode, this.lastFile);
    } catch (error) {
      throw new AofError(`Can't open the append-only file ${name}: ${systemErrorText(error)}`);
    }
  }

  private rename(from: string, to: string, kind: 'base' | 'incr'): void {
    const { clock, files, onLatency } = this.parts;
    const began = clock.micros();
    try {
      files.rename(from, to);
    } catch (error) {
      const why = systemErrorText(error);
      const what = kind === 'base' ? basename(from) : from;
      throw new AofError(
        `Error trying to rename the temporary AOF ${kind} file ${what} into ${to}: ${why}`,
      );
    }
    onLatency('aof-rename', clock.micros() - began);
  }

  private logError(error: unknown): void {
    if (!(error instanceof AofError)) throw error;
    for (const message of error.messages) this.parts.log.warning(message);
  }
}

export function writerClock(clock: Clock): AofWriterParts['clock'] {
  return {
    unixSeconds: () => Math.floor(clock.now() / 1000),
    seconds: () => Math.floor(clock.monotonicNow() / 1000),
    micros: () => clock.micros(),
  };
}

/** Between two tries to go on with the log. */
const RETRY_MS = 10_000;
const CANT_SWITCH_ON = 'Unable to turn on AOF. Check server logs.';
const BASE_FAILED = 'The base of the append-only file could not be written.';
const UNWRITTEN =
  "The append-only file can't be rewritten while what was appended can't be written.";
const TORN =
  'The append-only file ends in the middle of a command, which could not be cut off: it must be gone ' +
  'on with, and is not rewritten.';
