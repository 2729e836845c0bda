/**
 * Tracks the servers that were absent during a slot migration to their shard. Until they have caught
 * up, the imported keys may have a single copy, and no protocol can survive the loss of its disk.
 */
import { historyOf } from '../../../../src/cluster/state/last-import.js';
import type { WholeServer } from '../../whole-server.js';
import type { ClusterServer } from './cluster-server.js';

export class MissedImports {
  private readonly behind = new Set<ClusterServer>();
  private lastEpoch = 0;

  constructor(private readonly shard: readonly ClusterServer[]) {}

  /** Whether another server of the shard has missed an import. */
  isNeeded(server: WholeServer): boolean {
    return [...this.behind].some((each) => each !== server);
  }

  /** After each turn of a server of the shard. */
  look({ isReady, server, view }: ClusterServer): void {
    const { epoch, history, offset } = view.myself.lastImport;
    if (!isReady || !view.myself.isVoter || epoch === 0) return;
    const ownHistory = historyOf(server.replication.history.id);
    for (const each of this.shard) {
      const data = each.server.replication.history;
      const isInHistory = each.isReady && historyOf(data.id) === ownHistory;
      const least = ownHistory === history ? offset : 0;
      if (isInHistory && data.offset >= least) this.behind.delete(each);
      else if (epoch > this.lastEpoch) this.behind.add(each);
    }
    this.lastEpoch = Math.max(epoch, this.lastEpoch);
  }
}
