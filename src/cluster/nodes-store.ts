/**
 * Loads and saves nodes.conf (the format is in nodes-file.ts). If the file cannot be written, Redis
 * exits. respd logs the error and keeps serving, but refuses anything that must be persisted first,
 * such as a vote.
 *
 * During a series of CLUSTER SETSLOT commands, the file is replaced once a second, and the versions
 * in between go to a journal (nodes-journal.ts). A new epoch, vote or role always replaces the file,
 * so that a server that does not read the journal still finds them.
 */
import { dirname, resolve } from 'node:path';
import type { Disk } from '../formats/disk.js';
import { hasFile, readSmallFile, replaceSmallFile } from '../formats/small-file.js';
import { LoadError } from '../server/startup-errors.js';
import { plainFile } from '../text/plain-file.js';
import { systemErrorText } from '../text/system-error.js';
import { zeroedPlace } from '../text/zeroed-text.js';
import { NEVER_SERVED_LINE } from './bootstrap.js';
import { NodesFileError, readNodes, writeNodes } from './nodes-file.js';
import { NodesJournal } from './nodes-journal.js';
import type { NodesLock } from './nodes-lock.js';
import type { ClusterParts } from './parts.js';
import type { StrayKeys } from './slot-migration/stray-keys.js';
import type { ClusterView } from './state/view.js';

/** Matches the last line of a complete file. */
const EPOCHS = /^\s*vars .*lastVoteEpoch\s+\d/m;
/** A respd-specific variable, which Redis ignores. See slot-migration/stray-keys.ts. */
const STRAYS = /^vars straySlots (\S+)/m;
/** Likewise. See definitions/ledger.ts. */
const DEFINITIONS = /^vars definition .*\n/gm;
const MYSELF = /^\s*\S+\s+\S+\s+\S*myself/m;
/** How long nodes.conf may lag behind its journal. */
const JOURNAL_MS = 1000;

/** The failure that a write must survive. 'crash' skips an fsync. */
type Outlasts = 'crash' | 'power failure';

export class NodesStore {
  /** The error of the last write, or undefined if it succeeded. */
  failure: string | undefined = undefined;
  /** The lines with the versions of definitions. */
  definitions = '';
  private isStale = false;
  private readonly path: string;
  private readonly journal: NodesJournal | undefined;
  /** The file as this process last replaced it. Undefined after a failed write. */
  private file: { text: string; epochsAndRole: string; atMs: number } | undefined = undefined;
  /** Monotonic time of the last CLUSTER SETSLOT. */
  private setslotMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly parts: ClusterParts,
    private readonly view: ClusterView,
    private readonly strays: StrayKeys,
    private readonly lock: NodesLock,
  ) {
    const { values } = parts.config;
    this.path = resolve(values.dir, values['cluster-config-file']);
    this.journal = parts.disk && new NodesJournal(parts.disk, this.path);
  }

  // ---- reading

  /** @param given used instead of the file's content @throws LoadError */
  read(given?: string): void {
    const { log } = this.parts;
    const { path, view } = this;
    try {
      const text = given ?? this.textOf(path);
      if (text.trim() === '') {
        log.notice(`No cluster configuration found, I'm ${view.myself.id}`);
        return;
      }
      if (EPOCHS.test(text)) readNodes(text, view);
      else this.readTorn(text);
      view.hasNeverServed = text.endsWith(NEVER_SERVED_LINE);
      this.strays.restore(STRAYS.exec(text)?.[1] ?? '');
      this.definitions = text.match(DEFINITIONS)?.join('') ?? '';
      log.notice(`Node configuration loaded, I'm ${view.myself.id}`);
    } catch (error) {
      if (error instanceof LoadError) throw error;
      throw cannotStart(
        error instanceof NodesFileError
          ? `Unrecoverable error: corrupted cluster config file ${path}, ${error.message}. ` +
              'Correct it, restore it from a backup, or remove the file to start as a new node.'
          : `Can't read the cluster config file ${path}: ${systemErrorText(error)}`,
      );
    }
  }

  /**
   * Recovers a truncated file. Gossip restores the missing nodes, but not `lastVoteEpoch`, so the
   * node assumes that it has voted in the current epoch.
   */
  private readTorn(text: string): void {
    const { view } = this;
    const lastLine = text.slice(text.lastIndexOf('\n') + 1);
    // The last field may be a truncated number. A line is still valid without some of its slots.
    const kept = /^.*connected(?: \S+(?= ))*/.exec(lastLine)?.[0] ?? '';
    const whole = text.slice(0, text.length - lastLine.length) + kept;
    if (!MYSELF.test(whole)) {
      const line = text.split('\n').length;
      throw new NodesFileError(`line ${line}: the file ends without an entry for 'myself'`);
    }
    readNodes(whole, view);
    view.lastVoteEpoch = view.currentEpoch;
    this.keepTorn(this.path, text, 'The missing entries will be learned from the other nodes.');
  }

  private keepTorn(path: string, text: string, outcome: string): void {
    replaceSmallFile(this.parts.disk!, `${path}.torn`, Buffer.from(text, 'latin1'));
    this.parts.log.warning(`${path} is truncated. A copy is kept as *.torn. ${outcome}`);
  }

  /** Returns '' if the file does not exist. */
  private textOf(path: string): string {
    const { disk } = this.parts;
    if (disk === undefined || !hasFile(disk, path)) return '';
    const text = plainFile(readSmallFile(disk, path)).toString('latin1');
    // The file is fsynced before it gets its name, so a power failure leaves no zeros in it.
    const damage = zeroedPlace(text);
    if (damage !== undefined) throw new NodesFileError(damage);
    return this.withJournal(text.replace(/\0$/, ''));
  }

  private withJournal(base: string): string {
    const { path } = this.journal!;
    const { fault, text } = this.journal!.recover(base);
    if (fault?.kind === 'damaged') {
      throw cannotStart(
        `Unrecoverable error: ${path} is damaged after byte ${fault.offset}. Remove it to start ` +
          'without the last second of slot changes, and then run redis-cli --cluster check.',
      );
    }
    if (fault !== undefined)
      this.keepTorn(path, fault.content, 'The last slot changes may be missing.');
    return text;
  }

  // ---- writing

  /** Saves durably. @returns whether the write succeeded */
  save(): boolean {
    return this.write('power failure');
  }

  /** Like `save`, but always to nodes.conf itself. */
  checkpoint(): boolean {
    this.file = undefined;
    return this.save();
  }

  /** Announces a CLUSTER SETSLOT, which more of them may follow. */
  expectSlotChanges(): void {
    this.setslotMs = this.parts.clock.monotonicNow();
  }

  tick(): void {
    if (this.journal?.isOpen && !this.mayUseJournal()) this.checkpoint();
    else this.saveIfStale();
  }

  private write(outlasts: Outlasts): boolean {
    const { disk, log } = this.parts;
    this.isStale = false;
    if (disk === undefined) return true;
    if (this.lock.isLost) return false;
    const strays = this.strays.toString();
    const strayLine = strays === '' ? '' : `vars straySlots ${strays}\n`;
    const text = writeNodes(this.view) + strayLine + this.definitions;
    const before = this.failure;
    try {
      if (!this.appendToJournal(text, outlasts)) this.replaceFile(disk, text, outlasts);
      this.failure = undefined;
      if (before !== undefined) log.notice(`${this.path} is writable again.`);
    } catch (error) {
      this.failure = systemErrorText(error);
      if (this.failure !== before) {
        log.warning(
          `Could not write the cluster config file ${this.path}: ${this.failure}. ` +
            'This node keeps serving, but cannot vote or change its epoch until the file is writable.',
        );
      }
    }
    // The state machine retries every second until a save succeeds.
    this.view.isSaveOwed = this.failure !== undefined;
    return this.failure === undefined;
  }

  private mayUseJournal(): boolean {
    const { file } = this;
    if (file === undefined) return false;
    const ageMs = this.parts.clock.monotonicNow() - Math.min(file.atMs, this.setslotMs);
    return ageMs < JOURNAL_MS && file.epochsAndRole === this.epochsAndRole();
  }

  private epochsAndRole(): string {
    const { currentEpoch, lastVoteEpoch, myself } = this.view;
    return `${currentEpoch} ${lastVoteEpoch} ${myself.configEpoch} ${myself.id} ${myself.master?.id}`;
  }

  /** @returns false if the file must be replaced instead */
  private appendToJournal(text: string, outlasts: Outlasts): boolean {
    if (!this.mayUseJournal()) return false;
    try {
      this.journal!.append(this.file!.text, text, outlasts === 'power failure');
      return true;
    } catch {
      // If the disk is at fault, replacing the file reports it.
      return false;
    }
  }

  private replaceFile(disk: Disk, text: string, outlasts: Outlasts): void {
    const journal = this.journal!;
    // The new file invalidates the journal, so it must be as durable as any record was.
    const isDurable = outlasts === 'power failure' || journal.isOpen;
    this.file = undefined;
    journal.close();
    replaceSmallFile(disk, this.path, Buffer.from(text, 'latin1'));
    if (isDurable) {
      disk.syncFolder(dirname(this.path));
      journal.remove();
    }
    const atMs = this.parts.clock.monotonicNow();
    this.file = { text, epochsAndRole: this.epochsAndRole(), atMs };
  }

  /** Schedules a save for the next `saveIfStale`. @returns false if the last write failed */
  saveSoon(): boolean {
    this.isStale = true;
    return this.failure === undefined;
  }

  saveIfStale(): void {
    if (this.isStale) this.write(this.view.isSaveOwed ? 'power failure' : 'crash');
  }
}

function cannotStart(reason: string): LoadError {
  return new LoadError(reason, reason);
}
