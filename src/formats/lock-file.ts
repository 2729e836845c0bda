/**
 * A lock file that needs no cleanup after a crash. lock-claim.ts acquires it.
 *
 * The holder has a kernel lock where there is one (kernel-lock.ts), and describes itself in the file
 * (lock-holder.ts). Where that does not settle whether it is alive, a rival asks:
 *
 *     rival    appends a question mark, and takes over if the line stays the same for LEASE_MS
 *     holder   reads the file every second in the thread pool, and rewrites its line if it has been asked
 *
 * A holder that has stalled finds another token in the file, and must exit. Since a rival waits for
 * LEASE_MS, a read is good for TRUSTED_MS, and `isHeld` reads again only after that.
 *
 * The file is read through the locked descriptor only. That still works after a rival has removed it,
 * and SMB and Windows refuse any other descriptor.
 */

import { performance } from 'node:perf_hooks';
import { processExists } from '../platform/processes.js';
import { clearInterval, setInterval } from '../platform/timers.js';
import { trySystem } from '../platform/try-system.js';
import type { Disk } from './disk.js';
import type { OpenedLock } from './kernel-lock.js';
import { type HolderAddress, holderLine, type LockHolder, parseHolder } from './lock-holder.js';
import { writeAll } from './small-file.js';

/** These use real time rather than the server's clock, because the other side is another process. */
export const LEASE_MS = 5000;
const TRUSTED_MS = 2000;
const CHECK_MS = 1000;
const TOKEN_BYTES = 8;
const READ_BYTES = 1024;
const QUESTION = '?\n';

export interface LockFileParts {
  readonly disk: Disk;
  readonly log: { notice(message: string): void };
  randomHex(bytes: number): string;
  address(): HolderAddress;
}

export class LockFile {
  readonly token: string;
  /** As seen through its path. On some systems, its descriptor gives another ID. */
  readonly fileId: string | undefined;
  private isOpen = true;
  private isLost = false;
  private isPolling = false;
  /** The number of lines written, and the last one. */
  private renewals = 0;
  private line: string | undefined = undefined;
  private checkedMs = Number.NEGATIVE_INFINITY;
  private timer: NodeJS.Timeout | undefined = undefined;
  private onLost: (() => void) | undefined = undefined;

  /** @param path must be updated if the file is moved */
  constructor(
    private readonly parts: LockFileParts,
    public path: string,
    private readonly opened: OpenedLock,
  ) {
    this.token = parts.randomHex(TOKEN_BYTES);
    this.fileId = parts.disk.fileId?.(path);
  }

  /** Whether this is the file at `path`. */
  isAt(path: string): boolean {
    return this.parts.disk.fileId?.(path) === this.fileId;
  }

  /** Whether it seems to have been removed between being opened and locked. */
  get wasRemoved(): boolean {
    return this.fileId !== this.parts.disk.fileId?.(this.opened.fd);
  }

  // ---- for a rival

  /** @throws the disk's errors */
  readHolder(): LockHolder | undefined {
    return parseHolder(this.read());
  }

  /** What is certain about a holder without waiting. A PID that exists may have been reused. */
  probe(holder: LockHolder): 'alive' | 'gone' | 'unknown' {
    const { disk } = this.parts;
    const { fd, isLocked } = this.opened;
    if (isLocked && holder.hasKernelLock) return 'gone';
    if (!holder.isLocal) return 'unknown';
    if (!processExists(holder.pid)) return 'gone';
    if (holder.fileId === undefined) return 'unknown';
    // The file is a copy of the holder's.
    if (holder.fileId !== disk.fileId?.(fd)) return 'gone';
    if (holder.pid !== process.pid) return 'unknown';
    // Threads share descriptors. An earlier process with this PID has left none.
    return holder.fd !== fd && disk.fileId?.(holder.fd) === holder.fileId ? 'alive' : 'gone';
  }

  /** Asks the holder to renew its line. @throws the disk's errors */
  ask({ line }: LockHolder): void {
    this.write(`\n${QUESTION}`, line.length);
  }

  // ---- for the holder

  /** Becomes the holder. @param onLost called once if another server takes the lock over */
  hold(onLost: () => void): void {
    this.onLost = onLost;
    this.timer = setInterval(() => this.poll(), CHECK_MS).unref();
    this.renew();
  }

  /** Whether no rival can have taken the lock. Call it before and after a write that the lock guards. */
  get isHeld(): boolean {
    if (performance.now() - this.checkedMs > TRUSTED_MS) this.check(false);
    return !this.isLost;
  }

  /** Rewrites the holder's line, for example with a new address. */
  renew(): void {
    this.check(true);
  }

  /** Closes the file, and removes it if this is its holder. */
  release(): void {
    if (!this.isOpen) return;
    const { disk } = this.parts;
    // Errors are ignored: the next server takes over a leftover lock file.
    const close = () => disk.close(this.opened.fd);
    clearInterval(this.timer);
    this.isOpen = false;
    let isOwn = false;
    trySystem(() => {
      isOwn = this.renewals > 0 && this.readHolder()?.token === this.token && this.isAt(this.path);
    });
    const remove = () => isOwn && disk.remove(this.path);
    // Windows removes no open file, whether the next holder's or this one. Elsewhere the lock must
    // last until the file is gone.
    for (const step of process.platform === 'win32' ? [close, remove] : [remove, close])
      trySystem(step);
  }

  private get needsChecks(): boolean {
    return this.isOpen && !this.isLost && this.opened.isWritable;
  }

  /** Like `check`, but blocks only if the file has changed. */
  private poll(): void {
    if (this.isPolling || !this.needsChecks) return;
    const beganMs = performance.now();
    const bytes = Buffer.allocUnsafe(READ_BYTES);
    this.isPolling = true;
    this.parts.disk.readLater?.(this.opened.fd, bytes, (error, count) => {
      this.isPolling = false;
      if (error && !isRemovedOnNfs(error)) return;
      if (error || bytes.toString('latin1', 0, count) !== this.line) this.check(false);
      else this.checkedMs = Math.max(this.checkedMs, beganMs);
    });
  }

  private check(mustWrite: boolean): void {
    if (!this.needsChecks) return;
    const beganMs = performance.now();
    try {
      const text = this.read();
      const holder = parseHolder(text);
      if (this.renewals > 0 && holder !== undefined && holder.token !== this.token) {
        this.lose();
        return;
      }
      if (this.renewals > 0) this.checkedMs = beganMs;
      if (mustWrite || holder === undefined || text.includes(`\n${QUESTION}`)) this.writeLine();
    } catch (error) {
      // Other errors are reported when data is saved.
      if (isRemovedOnNfs(error)) this.lose();
    }
  }

  private lose(): void {
    this.isLost = true;
    this.onLost?.();
  }

  private writeLine(): void {
    const { address, disk } = this.parts;
    const { fd, isLocked: hasKernelLock } = this.opened;
    const { token } = this;
    const fileId = disk.fileId?.(fd);
    const renewals = this.renewals + 1;
    const line = holderLine({ ...address(), hasKernelLock, token, renewals, fd, fileId });
    this.write(line, 0);
    this.renewals = renewals;
    this.line = line;
    disk.truncate(fd, line.length);
  }

  private read(): string {
    const bytes = Buffer.allocUnsafe(READ_BYTES);
    const count = this.parts.disk.read(this.opened.fd, bytes, 0, READ_BYTES, 0);
    return bytes.toString('latin1', 0, count);
  }

  private write(text: string, position: number): void {
    writeAll(this.parts.disk, this.opened.fd, Buffer.from(text, 'latin1'), position);
  }
}

function isRemovedOnNfs(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ESTALE';
}
