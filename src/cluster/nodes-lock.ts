/**
 * `nodes.conf.lock`: keeps two nodes from sharing nodes.conf, and needs no cleanup after a crash.
 *
 * The holder takes flock(2) on the file, which works across containers. Since flock is not
 * available everywhere (platform/flock.ts), the holder also describes itself in the file and
 * rewrites that line every second:
 *
 *     <pid> <bus host> <bus port> <namespace> flock|lease <token> <renewals>
 *
 * Unless both sides have flock, a starting node uses that line to decide whether the holder is
 * alive:
 * - Same PID and network namespace: alive if its process exists and its bus port accepts a
 *   connection.
 * - Another container or machine: alive if the line changes within the lease.
 *
 * A holder that stalled for longer than its lease finds another token in the file, and exits.
 */
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { Disk } from '../persistence/disk.js';
import { readSmallFile } from '../persistence/small-file.js';
import { clearInterval, setInterval, setTimeout } from '../platform/timers.js';
import { LoadError } from '../server/persistence/loading/data-loader.js';
import { systemErrorText } from '../text/system-error.js';
import type { ClusterParts } from './parts.js';

/**
 * These use real time rather than the server's clock, because the other side is another process.
 */
const RENEW_MS = 1000;
const LEASE_MS = 5000;
const POLL_MS = 100;
const TOKEN_BYTES = 8;

interface BusAddress {
  readonly host: string;
  readonly port: number;
}

interface Holder extends BusAddress {
  readonly line: string;
  readonly pid: number;
  /** Undefined, like the token, in lock files of older respd versions. */
  readonly namespace: string | undefined;
  readonly hasFlock: boolean;
  readonly token: string | undefined;
}

export class NodesLock {
  /**
   * Whether another node has taken over the lock. This node must then no longer write nodes.conf.
   */
  isLost = false;
  private readonly configPath: string;
  private readonly path: string;
  private namespace = '';
  private token = '';
  private fd: number | undefined = undefined;
  private hasFlock = false;
  private renewals = 0;
  /** Set while the lock is held. */
  private timer: NodeJS.Timeout | undefined = undefined;

  /** @param bus provides this node's bus address once it is listening */
  constructor(
    private readonly parts: ClusterParts,
    private readonly bus: { readonly address: BusAddress },
  ) {
    const { values } = parts.config;
    this.configPath = resolve(values.dir, values['cluster-config-file']);
    this.path = `${this.configPath}.lock`;
  }

  /**
   * An unwritable lock file is only logged, like an unwritable nodes.conf.
   * @throws LoadError if another node holds the lock
   */
  async acquire(): Promise<void> {
    const { disk, log } = this.parts;
    if (disk === undefined) return;
    try {
      await this.take(disk);
    } catch (error) {
      this.release();
      if (error instanceof LoadError) throw error;
      log.warning(
        `Could not lock the cluster config file ${this.configPath}: ${systemErrorText(error)}`,
      );
    }
  }

  private async take(disk: Disk): Promise<void> {
    this.namespace = ownNamespace();
    this.token = this.parts.randomHex(TOKEN_BYTES);
    // Only the first mode creates the file, and only the second can overwrite it in place.
    disk.close(disk.open(this.path, 'append'));
    this.fd = disk.open(this.path, 'repair');
    const flock = disk.tryLock?.(this.fd);
    this.hasFlock = flock === 'locked';
    const holder = this.readHolder();
    if (flock === 'busy' || (holder !== undefined && (await this.isAlive(holder)))) {
      const reason =
        `Sorry, the cluster configuration file ${this.configPath} is already used by a different Redis ` +
        `Cluster node (process ${holder?.pid ?? 'unknown'}). Give each node a dir or a cluster-config-file of its own.`;
      throw new LoadError(reason, reason);
    }
    this.timer = setInterval(() => this.renew(), RENEW_MS).unref();
    this.renew();
    if (disk.isFile(this.path)) return;
    // The previous holder shut down in the meantime and unlinked the file that we opened.
    this.release();
    await this.take(disk);
  }

  /** Rewrites the holder's line. */
  renew(): void {
    const { fd, timer } = this;
    if (fd === undefined || timer === undefined) return;
    const { host, port } = this.bus.address;
    const kind = this.hasFlock ? 'flock' : 'lease';
    const fields = [process.pid, host, port, this.namespace, kind, this.token, ++this.renewals];
    const line = Buffer.from(`${fields.join(' ')}\n`);
    try {
      if (this.renewals > 1 && this.isTakenOver()) this.lose();
      else this.parts.disk!.writeAt(fd, line, 0, line.length, 0);
    } catch {
      // Disk errors are reported when data is saved. The next renewal retries.
    }
  }

  release(): void {
    const { fd, timer } = this;
    if (fd === undefined) return;
    const disk = this.parts.disk!;
    clearInterval(timer);
    this.timer = undefined;
    this.fd = undefined;
    this.renewals = 0;
    try {
      if (timer !== undefined && !this.isTakenOver()) disk.remove(this.path);
    } catch {
      // A leftover lock file is harmless: the next node takes it over.
    } finally {
      disk.close(fd);
    }
  }

  private lose(): void {
    const { exit, log } = this.parts;
    log.warning(
      `Another node has taken over ${this.configPath} while this one was stalled. Exiting.`,
    );
    this.isLost = true;
    exit(1);
  }

  private isTakenOver(): boolean {
    const holder = this.readHolder();
    return holder !== undefined && holder.token !== this.token;
  }

  private readHolder(): Holder | undefined {
    const disk = this.parts.disk!;
    if (!disk.isFile(this.path)) return undefined;
    // The file is overwritten in place, so the tail of a longer, older line may follow.
    const line = readSmallFile(disk, this.path).toString('latin1').split('\n', 1)[0]!;
    const [pid, host = '', port, namespace, kind, token] = line.split(' ');
    if (!(Number(pid) > 0)) return undefined;
    return {
      line,
      pid: Number(pid),
      host,
      port: Number(port),
      namespace,
      hasFlock: kind === 'flock',
      token,
    };
  }

  private async isAlive(holder: Holder): Promise<boolean> {
    if (this.hasFlock && holder.hasFlock) return false;
    if ((holder.namespace ?? this.namespace) !== this.namespace) return this.isRenewed(holder);
    return processExists(holder.pid) && holder.port > 0 && this.answers(holder);
  }

  private async isRenewed({ line }: Holder): Promise<boolean> {
    this.parts.log.notice(
      `${this.path} belongs to another container or machine. Waiting ${LEASE_MS / 1000} s for a sign of life.`,
    );
    for (let ms = 0; ms < LEASE_MS; ms += POLL_MS) {
      await new Promise((done) => setTimeout(done, POLL_MS));
      const holder = this.readHolder();
      if (holder?.line !== line) return holder !== undefined;
    }
    return false;
  }

  private answers({ host, port }: BusAddress): Promise<boolean> {
    return new Promise((done) => {
      const stream = this.parts.dial({ host, port, tls: false }, () => {
        done(true);
        stream.destroy();
      });
      stream.on('error', () => done(false));
    });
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

function processExists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}
