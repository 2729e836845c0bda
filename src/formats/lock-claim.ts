/**
 * Acquires a lock file (lock-file.ts). The lock is free only if the kernel, the holder's line or an
 * unanswered question proves it. A file that exists and cannot be examined counts as taken.
 */
import { performance } from 'node:perf_hooks';
import { setTimeout } from '../platform/timers.js';
import { systemErrorText } from '../text/system-error.js';
import type { OpenedLock } from './kernel-lock.js';
import { LEASE_MS, LockFile, type LockFileParts } from './lock-file.js';
import { type LockHolder, parseHolder } from './lock-holder.js';
import { readSmallFile } from './small-file.js';

const POLL_MS = 100;
/** On a file system without stable IDs, every file seems to have been removed. */
const REOPENS_MAX = 2;

export type Refusal =
  /** `asked`: the holder may be gone, which a later attempt can tell. */
  | { readonly kind: 'taken' | 'asked'; readonly holder: LockHolder | undefined }
  | { readonly kind: 'unusable'; readonly why: string };

export class LockClaim {
  /** The holder's line when it was asked, and the time from which it counts as gone. */
  private question: { readonly line: string; readonly dueMs: number } | undefined = undefined;

  /** @param onLost see `LockFile.hold` */
  constructor(
    private readonly parts: LockFileParts,
    readonly path: string,
    private readonly onLost: () => void,
  ) {}

  /**
   * Like `attempt`, but waits for the holder's answer.
   * @param isAlive a quicker way to tell that of a local holder
   */
  async acquire(isAlive?: (holder: LockHolder) => Promise<boolean>): Promise<LockFile | Refusal> {
    for (let isFirst = true; ; isFirst = false) {
      const result = this.attempt();
      if (result instanceof LockFile || result.kind !== 'asked') return result;
      const holder = result.holder!;
      if (holder.isLocal && isAlive !== undefined) {
        if (await isAlive(holder)) return { kind: 'taken', holder };
        this.question = { line: holder.line, dueMs: 0 };
        continue;
      }
      if (isFirst) {
        this.parts.log.notice(
          `${this.path} may belong to a running server. Waiting ${LEASE_MS / 1000} s to see whether its lease is renewed.`,
        );
      }
      await new Promise((done) => setTimeout(done, POLL_MS));
    }
  }

  /** @throws the disk's error if there is no lock file and none can be created */
  attempt(reopens = 0): LockFile | Refusal {
    const { parts, path } = this;
    let file: LockFile | undefined;
    try {
      const opened = this.open();
      if (opened === 'busy') return { kind: 'taken', holder: this.peek() };
      file = new LockFile(parts, path, opened);
      const refusal = this.refusalBy(file, opened);
      // A holder that shuts down removes the file, and another user's file is replaced.
      const isStale = () =>
        reopens < REOPENS_MAX && (file!.wasRemoved || (!opened.isWritable && this.remove()));
      if (refusal === undefined && !isStale()) {
        file.hold(this.onLost);
        return file;
      }
      file.release();
      return refusal ?? this.attempt(reopens + 1);
    } catch (error) {
      file?.release();
      if (!parts.disk.isFile(path)) throw error;
      return { kind: 'unusable', why: systemErrorText(error) };
    }
  }

  private refusalBy(file: LockFile, { isWritable }: OpenedLock): Refusal | undefined {
    const { question } = this;
    const holder = file.readHolder();
    const state = holder === undefined ? 'gone' : file.probe(holder);
    this.question = undefined;
    if (holder === undefined || state === 'gone') return undefined;
    if (state === 'alive' || (question !== undefined && question.line !== holder.line))
      return { kind: 'taken', holder };
    if (!isWritable) return { kind: 'unusable', why: 'Permission denied' };
    if (question !== undefined && performance.now() >= question.dueMs) return undefined;
    if (question === undefined) file.ask(holder);
    this.question = question ?? { line: holder.line, dueMs: performance.now() + LEASE_MS };
    return { kind: 'asked', holder };
  }

  private open(): OpenedLock | 'busy' {
    const { disk } = this.parts;
    if (disk.openLock !== undefined) return disk.openLock(this.path);
    // Only the first mode creates the file, and only the second can overwrite it in place.
    disk.close(disk.open(this.path, 'append'));
    return { fd: disk.open(this.path, 'repair'), isWritable: true, isLocked: false };
  }

  /** The holder of a kernel lock, where the system lets others read its file. */
  private peek(): LockHolder | undefined {
    try {
      return parseHolder(readSmallFile(this.parts.disk, this.path).toString('latin1'));
    } catch {
      return undefined;
    }
  }

  private remove(): boolean {
    try {
      this.parts.disk.remove(this.path);
      return true;
    } catch {
      return false;
    }
  }
}

/** What to tell the operator about a lock file that cannot be examined. */
export function unusableLockText(path: string, why: string): string {
  return (
    `The lock file ${path} cannot be checked: ${why}. If no other server uses this directory, ` +
    'delete that file.'
  );
}
