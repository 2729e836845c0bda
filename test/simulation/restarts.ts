/**
 * Restarts within what `replica-refuse-empty-master history` covers: one server of a shard at a
 * time. A restart lasts until that server has synced with a master, or all its replicas with it.
 */
import type { Bug } from './scenario.js';
import type { WholeServer } from './whole-server.js';

/** A master yields for `repl-timeout`. The scenarios' short one would end within a partition. */
const YIELD_SECONDS = 120;

export const restartBugs: Readonly<Record<string, Bug>> = {
  /** A replica refuses only an empty snapshot, as with the value `yes`. */
  noHistoryCheck({ server }) {
    server.replication.guard.question = () => undefined;
  },
};

export class Restarts {
  readonly counts = { emptyMasters: 0, emptyReplicas: 0 };
  private readonly restarting = new Set<WholeServer>();

  /** @param mustKeepData whether a server may have the only copy of some keys, for another reason than a restart */
  constructor(
    private readonly shards: readonly (readonly WholeServer[])[],
    private readonly mustKeepData: (server: WholeServer) => boolean = () => false,
  ) {
    for (const { directives } of shards.flat())
      Object.assign(directives, { 'replica-refuse-empty-master': 'history' });
    shards[0][0].host.world.checks.push(() => this.look());
  }

  /** @returns false if it may not restart now */
  stop(server: WholeServer, isPowerFailure: boolean): boolean {
    const others = this.othersOf(server);
    if (others.length === 0 || [server, ...others].some((each) => this.restarting.has(each)))
      return false;
    this.restarting.add(server);
    server.dies(isPowerFailure);
    return true;
  }

  /** Like `stop`, and deletes its data files. */
  wipe(server: WholeServer, isPowerFailure: boolean): boolean {
    if (this.mustKeepData(server)) return false;
    if (this.restarting.has(server)) server.dies(isPowerFailure);
    else if (!this.stop(server, isPowerFailure)) return false;
    const { disk, host } = server;
    for (const path of disk.paths()) if (path !== '/nodes.conf') disk.delete(path);
    disk.crash((count) => count);
    host.world.milestone(host, '--- loses its data');
    this.counts[server.server.replication.isReplica ? 'emptyReplicas' : 'emptyMasters']++;
    return true;
  }

  private othersOf(server: WholeServer): WholeServer[] {
    return this.shards.find((shard) => shard.includes(server))!.filter((each) => each !== server);
  }

  private look(): void {
    for (const each of this.restarting) {
      if (!each.isReady) continue;
      const { config, replication } = each.server;
      const { history, isReplica } = replication;
      const isOver = (isReplica ? [each] : this.othersOf(each)).every(
        ({ server }) =>
          server.replication.link.state === 'connected' &&
          server.replication.history.id === history.id,
      );
      const seconds = isOver || isReplica ? Number(each.directives['repl-timeout']) : YIELD_SECONDS;
      if (config.values['repl-timeout'] !== seconds) config.force('repl-timeout', seconds);
      if (isOver) this.restarting.delete(each);
    }
  }
}
