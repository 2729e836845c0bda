/** A whole respd that is a node of a cluster. Its power may fail at any step of a save of nodes.conf. */
import type { Cluster } from '../../../../src/cluster/cluster.js';
import type { ClusterView } from '../../../../src/cluster/state/view.js';
import { failure } from '../../../support/memory-disk.js';
import type { Fault } from '../../faults.js';
import type { Network } from '../../network.js';
import { BUS_PORT, SERVER_PORT } from '../../ports.js';
import { WholeServer } from '../../whole-server.js';
import type { Host } from '../../world.js';
import { type Layout, TIMEOUT_MS } from '../layout.js';

const FILE = '/nodes.conf';
/** Open, write, sync, close, rename, sync of the folder. */
const SAVE_STEPS = 6;

export class ClusterServer extends WholeServer {
  /** The fault that waits for the next save. */
  tear: Fault | undefined = undefined;
  tornSaves = 0;
  /** Whether nodes.conf cannot be written. */
  staysFull = false;
  private step = 0;

  /** @param layout undefined for a node that starts on its own */
  constructor(network: Network, host: Host, layout: Layout | undefined) {
    const draws = host.world.draws(`directives of ${host.name}`);
    super(network, host, {
      appendonly: true,
      appendfsync: 'always',
      'cluster-enabled': true,
      'cluster-announce-hostname': host.name,
      'cluster-announce-port': SERVER_PORT,
      'cluster-announce-bus-port': BUS_PORT,
      'cluster-node-timeout': TIMEOUT_MS,
      databases: 1,
      'repl-diskless-load': draws.pick(['disabled', 'swapdb'] as const),
      'repl-diskless-sync-delay': 0,
      'repl-ping-replica-period': 1,
      'repl-timeout': 3,
    });
    if (layout !== undefined) this.disk.put(FILE, layout.fileOf(host));
    this.disk.onOperation = (path) => {
      if (this.staysFull && this.step === 0 && path.startsWith(`${FILE}.tmp`))
        throw failure('ENOSPC');
      if (this.isReady && (this.step > 0 || path.startsWith(FILE))) this.saves();
      if (!host.hasPower) throw failure('EIO');
    };
  }

  override start(): void {
    Object.assign(this.directives, { 'cluster-announce-ip': this.host.address });
    super.start();
  }

  /** Restarts at another server's address. That one comes back after `ms`, at this one's. */
  takesAddressOf(dead: ClusterServer, ms: number): void {
    for (const server of [dead, this]) server.dies(false);
    [dead.host.address, this.host.address] = [this.host.address, dead.host.address];
    this.startsAfter(0);
    dead.startsAfter(ms);
  }

  get cluster(): Cluster {
    return this.server.cluster!;
  }

  get view(): ClusterView {
    return this.cluster.state.view;
  }

  owns(slot: number): boolean {
    return this.isReady && this.view.slots.ownerOf(slot) === this.view.myself;
  }

  private saves(): void {
    const { tear } = this;
    if (tear === undefined || ++this.step <= tear.size * SAVE_STEPS) return;
    this.tear = undefined;
    this.step = 0;
    this.tornSaves++;
    this.dies(true);
    this.startsAfter(tear.forMs);
  }
}
