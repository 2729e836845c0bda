/**
 * Replica migration: a replica moves to an orphaned master if its own master has replicas to spare
 * (`cluster-migration-barrier`). Redis: `clusterHandleSlaveMigration`.
 */
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { Roles } from './roles.js';
import type { ClusterView } from './view.js';

/**
 * How long a master must be orphaned. After a failover, the other replicas need time to announce
 * their new master.
 */
const MIGRATION_DELAY_MS = 5000;

export class ReplicaMigration {
  constructor(
    private readonly view: ClusterView,
    private readonly roles: Roles,
  ) {}

  check(): void {
    // It has the only copy of data that its master has lost.
    if (this.view.facts.isLeftBehind || this.view.facts.isMasterYielding) return;
    const { view } = this;
    const { myself, settings } = view;
    const orphans = this.orphans();
    if (orphans.length === 0) return;
    if (!view.isUp || !settings.allowsMigration || myself.master === undefined) return;
    const most = Math.max(...view.all.map((node) => node.workingReplicas));
    const { workingReplicas } = myself.master;
    if (workingReplicas < most || most < 2 || workingReplicas <= settings.migrationBarrier) return;
    const target = orphans.find(({ orphanedMs }) => view.nowMs - orphanedMs > MIGRATION_DELAY_MS);
    if (target === undefined || !this.isFirst(most)) return;
    view.log('notice', `Migrating to orphaned master ${target.id}`);
    this.roles.follow(target);
  }

  /** Finds the MIGRATE_TO masters that have no working replica, and updates their `orphanedMs`. */
  private orphans(): ClusterNode[] {
    const orphans: ClusterNode[] = [];
    for (const node of this.view.all) {
      const isOrphan =
        node.isVoter &&
        node.is(NodeFlag.MigrateTo) &&
        !node.is(NodeFlag.Fail) &&
        node.workingReplicas === 0;
      if (!isOrphan) node.orphanedMs = 0;
      else {
        node.orphanedMs ||= this.view.nowMs;
        orphans.push(node);
      }
    }
    return orphans;
  }

  /**
   * Whether this node has the smallest ID among the replicas of masters with `most` replicas. Only
   * that one migrates.
   */
  private isFirst(most: number): boolean {
    for (const node of this.view.all) {
      if (node.workingReplicas !== most) continue;
      for (const replica of node.replicas) {
        if (replica.isWorking && replica.id < this.view.myself.id) return false;
      }
    }
    return true;
  }
}
