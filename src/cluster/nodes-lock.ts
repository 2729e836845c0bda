/**
 * `nodes.conf.lock`: keeps two nodes from sharing nodes.conf (persistence/lock-file.ts). Without
 * flock, a holder in the same namespace is alive if its bus port accepts a connection.
 */
import { resolve } from 'node:path';
import type { Disk } from '../persistence/disk.js';
import { type Holder, type HolderAddress, LockFile } from '../persistence/lock-file.js';
import { LoadError } from '../server/persistence/loading/data-loader.js';
import { systemErrorText } from '../text/system-error.js';
import type { ClusterParts } from './parts.js';

export class NodesLock {
  /**
   * Whether another node has taken over the lock. This node must then no longer write nodes.conf.
   */
  isLost = false;
  private readonly configPath: string;
  private file: LockFile | undefined = undefined;

  /** @param bus provides this node's bus address once it is listening */
  constructor(
    private readonly parts: ClusterParts,
    private readonly bus: { readonly address: HolderAddress },
  ) {
    const { values } = parts.config;
    this.configPath = resolve(values.dir, values['cluster-config-file']);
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
    const parts = { ...this.parts, disk, address: () => this.bus.address };
    const file = new LockFile(parts, `${this.configPath}.lock`);
    this.file = file;
    const isBusy = !file.tryFlock();
    const holder = file.readHolder();
    if (isBusy || (holder !== undefined && (await this.isAlive(file, holder)))) {
      const reason =
        `Sorry, the cluster configuration file ${this.configPath} is already used by a different Redis ` +
        `Cluster node (process ${holder?.pid ?? 'unknown'}). Give each node a dir or a cluster-config-file of its own.`;
      throw new LoadError(reason, reason);
    }
    file.hold(() => this.lose());
    if (!file.isUnlinked) return;
    // The previous holder shut down in the meantime and unlinked the file that we opened.
    this.release();
    await this.take(disk);
  }

  /** Rewrites the holder's line. */
  renew(): void {
    this.file?.renew();
  }

  release(): void {
    this.file?.release();
  }

  private lose(): void {
    const { exit, log } = this.parts;
    log.warning(
      `Another node has taken over ${this.configPath} while this one was stalled. Exiting.`,
    );
    this.isLost = true;
    exit(1);
  }

  private async isAlive(file: LockFile, holder: Holder): Promise<boolean> {
    const state = file.probe(holder);
    if (state !== 'unknown') return state === 'alive';
    return holder.isLocal ? holder.port > 0 && this.answers(holder) : file.isRenewed(holder);
  }

  private answers({ host, port }: HolderAddress): Promise<boolean> {
    return new Promise((done) => {
      const stream = this.parts.dial({ host, port, tls: false }, () => {
        done(true);
        stream.destroy();
      });
      stream.on('error', () => done(false));
    });
  }
}
