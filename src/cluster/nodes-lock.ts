/**
 * `nodes.conf.lock`: keeps two nodes from sharing nodes.conf (formats/lock-file.ts). Without
 * a kernel lock, a holder in the same namespace is alive if its bus port accepts a connection.
 */
import { resolve } from 'node:path';
import { LockClaim, type Refusal, unusableLockText } from '../formats/lock-claim.js';
import { LockFile } from '../formats/lock-file.js';
import type { HolderAddress } from '../formats/lock-holder.js';
import { LoadError } from '../server/startup-errors.js';
import { systemErrorText } from '../text/system-error.js';
import type { ClusterParts } from './parts.js';

export class NodesLock {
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

  /** Whether another node has taken over the lock. This node must then no longer write nodes.conf. */
  get isLost(): boolean {
    return this.file?.isHeld === false;
  }

  /**
   * A lock file that cannot be created is only logged, like an unwritable nodes.conf.
   * @throws LoadError if another node holds the lock
   */
  async acquire(): Promise<void> {
    const { disk, log } = this.parts;
    if (disk === undefined) return;
    const parts = { ...this.parts, disk, address: () => this.bus.address };
    const claim = new LockClaim(parts, `${this.configPath}.lock`, () => this.lose());
    let result: LockFile | Refusal;
    try {
      result = await claim.acquire(async (holder) => holder.port > 0 && this.answers(holder));
    } catch (error) {
      log.warning(
        `Could not lock the cluster config file ${this.configPath}: ${systemErrorText(error)}`,
      );
      return;
    }
    if (result instanceof LockFile) {
      this.file = result;
      return;
    }
    const reason =
      result.kind === 'unusable'
        ? unusableLockText(claim.path, result.why)
        : `Sorry, the cluster configuration file ${this.configPath} is already used by a different Redis ` +
          `Cluster node (process ${result.holder?.pid ?? 'unknown'}). Give each node a dir or a cluster-config-file of its own.`;
    throw new LoadError(reason, reason);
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
    exit(1);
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
