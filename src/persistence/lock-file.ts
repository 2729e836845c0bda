/**
 * A lock file that needs no cleanup after a crash.
 *
 * The holder takes flock(2) on the file, which works across containers. Since flock is not
 * available everywhere (platform/flock.ts), the holder also describes itself in the file and
 * rewrites that line every second:
 *
 *     <pid> <host> <port> <namespace> flock|lease <token> <renewals> <fd> <file ID>
 *
 * Unless both sides have flock, that line decides whether the holder is alive (`probe`). Where it
 * cannot, the holder is alive if the line changes within the lease. A holder that stalled for longer
 * finds another token in the file, and must exit.
 */

import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { processExists } from '../platform/processes.js';
import { clearInterval, setInterval, setTimeout } from '../platform/timers.js';
import type { Disk } from './disk.js';
import { readSmallFile } from './small-file.js';

/**
 * These use real time rather than the server's clock, because the other side is another process.
 */
const RENEW_MS = 1000;
const LEASE_MS = 5000;
const POLL_MS = 100;
const TOKEN_BYTES = 8;

export interface HolderAddress {
  readonly host: string;
  readonly port: number;
}

export interface Holder extends HolderAddress {
  readonly line: string;
  readonly pid: number;
  /** Whether it is on this machine, in the same PID and network namespaces. */
  readonly isLocal: boolean;
  readonly hasFlock: boolean;
  /** Undefined, like `fileId`, in lock files of older respd versions. */
  readonly token: string | undefined;
  readonly fd: number;
  readonly fileId: string | undefined;
}

export interface LockFileParts {
  readonly disk: Disk;
  readonly log: { notice(message: string): void };
  randomHex(bytes: number): string;
  /** The host must not contain spaces. */
  address(): HolderAddress;
}

export class LockFile {
  private readonly namespace = ownNamespace();
  private readonly token: string;
  /** Undefined after `release`. */
  private fd: number | undefined;
  private hasFlock = false;
  /** The number of lines written. */
  private renewals = 0;
  private timer: NodeJS.Timeout | undefined = undefined;
  private onLost: (() => void) | undefined = undefined;

  /** Opens or creates the file, without locking it. @throws the disk's errors */
  constructor(
    private readonly parts: LockFileParts,
    readonly path: string,
  ) {
    const { disk } = parts;
    this.token = parts.randomHex(TOKEN_BYTES);
    // Only the first mode creates the file, and only the second can overwrite it in place.
    disk.close(disk.open(path, 'append'));
    this.fd = disk.open(path, 'repair');
  }

  /** Takes the flock, where there is one. @returns false if another holder has it */
  tryFlock(): boolean {
    const result = this.parts.disk.tryLock?.(this.fd!);
    this.hasFlock = result === 'locked';
    return result !== 'busy';
  }

  /** Tries the flock. @returns whether another process has the lock, or the holder whose lease decides that */
  rival(): boolean | Holder {
    if (!this.tryFlock()) return true;
    const holder = this.readHolder();
    if (holder === undefined) return false;
    const state = this.probe(holder);
    return state === 'unknown' ? holder : state === 'alive';
  }

  /** Whether the file has been unlinked since it was opened, as a holder does when it shuts down. */
  get isUnlinked(): boolean {
    const { disk } = this.parts;
    if (this.fd === undefined) return false;
    if (!disk.isFile(this.path)) return true;
    const current = disk.open(this.path, 'read');
    const isReplaced = disk.fileId?.(current) !== disk.fileId?.(this.fd);
    disk.close(current);
    return isReplaced;
  }

  readHolder(): Holder | undefined {
    const { disk } = this.parts;
    if (!disk.isFile(this.path)) return undefined;
    // The file is overwritten in place, so the tail of a longer, older line may follow.
    const line = readSmallFile(disk, this.path).toString('latin1').split('\n', 1)[0]!;
    const [pid, host = '', port, namespace, kind, token, , fd, fileId] = line.split(' ');
    if (!(Number(pid) > 0)) return undefined;
    return {
      line,
      pid: Number(pid),
      host,
      port: Number(port),
      isLocal: (namespace ?? this.namespace) === this.namespace,
      hasFlock: kind === 'flock',
      token,
      fd: Number(fd),
      fileId,
    };
  }

  /** What is certain about a holder without waiting. A PID that exists may have been reused. */
  probe(holder: Holder): 'alive' | 'gone' | 'unknown' {
    const { disk } = this.parts;
    if (this.hasFlock && holder.hasFlock) return 'gone';
    if (!holder.isLocal) return 'unknown';
    if (!processExists(holder.pid)) return 'gone';
    if (holder.fileId === undefined) return 'unknown';
    // The file is a copy of the holder's.
    if (holder.fileId !== disk.fileId?.(this.fd!)) return 'gone';
    if (holder.pid !== process.pid) return 'unknown';
    // Threads share descriptors. An earlier process with this PID has left none.
    return holder.fd !== this.fd && disk.fileId?.(holder.fd) === holder.fileId ? 'alive' : 'gone';
  }

  /** Waits until the holder renews its lease, releases the lock, or lets the lease expire. */
  async isRenewed({ line }: Holder): Promise<boolean> {
    this.parts.log.notice(
      `${this.path} may belong to a running server. Waiting ${LEASE_MS / 1000} s to see whether its lease is renewed.`,
    );
    for (let ms = 0; ms < LEASE_MS; ms += POLL_MS) {
      await new Promise((done) => setTimeout(done, POLL_MS));
      const holder = this.readHolder();
      if (holder?.line !== line) return holder !== undefined;
    }
    return false;
  }

  /** Like `isRenewed`, for a caller that cannot wait. It relies on the file system's clock. */
  get isFresh(): boolean {
    return Date.now() - this.parts.disk.changedMs(this.path) < LEASE_MS;
  }

  /** Becomes the holder. @param onLost called if another server takes the lock over */
  hold(onLost: () => void): void {
    if (this.fd === undefined) return;
    this.onLost = onLost;
    this.timer = setInterval(() => this.renew(), RENEW_MS).unref();
    this.renew();
  }

  /** Writes the holder's line. */
  renew(): void {
    const { fd } = this;
    if (fd === undefined) return;
    const { disk } = this.parts;
    const { host, port } = this.parts.address();
    const kind = this.hasFlock ? 'flock' : 'lease';
    const fields = [process.pid, host, port, this.namespace, kind, this.token, this.renewals + 1];
    const fileId = disk.fileId?.(fd);
    if (fileId !== undefined) fields.push(fd, fileId);
    const line = Buffer.from(`${fields.join(' ')}\n`);
    try {
      if (this.renewals > 0 && this.isTakenOver()) this.onLost?.();
      else if (disk.writeAt(fd, line, 0, line.length, 0) === line.length) this.renewals++;
    } catch {
      // Disk errors are reported when data is saved. The next renewal retries.
    }
  }

  /** Closes the file, and removes it if this is its holder. */
  release(): void {
    const { fd } = this;
    if (fd === undefined) return;
    const { disk } = this.parts;
    clearInterval(this.timer);
    this.fd = undefined;
    try {
      if (this.renewals > 0 && this.readHolder()?.token === this.token) disk.remove(this.path);
    } catch {
      // A leftover lock file is harmless: the next server takes it over.
    } finally {
      disk.close(fd);
    }
  }

  private isTakenOver(): boolean {
    const holder = this.readHolder();
    return holder !== undefined && holder.token !== this.token;
  }
}

/** Identifies the machine and its PID and network namespaces. */
function ownNamespace(): string {
  const hash = createHash('sha1').update(hostname());
  try {
    hash.update(readFileSync('/proc/sys/kernel/random/boot_id'));
    for (const kind of ['pid', 'net']) hash.update(readlinkSync(`/proc/self/ns/${kind}`));
  } catch {
    // Not Linux: use the host name alone.
  }
  return hash.digest('hex').slice(0, 16);
}
