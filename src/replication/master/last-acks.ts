/**
 * Checks at shutdown whether the replicas have caught up. Writes are paused, and REPLCONF GETACK is
 * sent. The GETACK advances the offset but changes no data, so replicas need to acknowledge only
 * the offset before it.
 */
import { Args } from '../../resp/args.js';
import type { Log } from '../../server/api/log.js';
import type { ShutdownReplicas } from '../../server/lifecycle.js';
import type { History } from '../history.js';
import type { Replica } from './replica.js';
import type { Replicas } from './replicas.js';

export interface LastAcksParts {
  readonly history: History;
  readonly log: Log;
  readonly replicas: Replicas;
  /** Appends a command to the replication stream. */
  tellReplicas(request: Args): void;
}

export class LastAcks implements ShutdownReplicas {
  /** The offset that replicas must acknowledge. Undefined means the current offset. */
  private wanted: number | undefined = undefined;

  constructor(private readonly parts: LastAcksParts) {}

  get areInSync(): boolean {
    return this.behind().length === 0;
  }

  ask(): void {
    const { history, replicas } = this.parts;
    this.wanted = history.offset;
    replicas.askForAcks();
  }

  forget(): void {
    this.wanted = undefined;
  }

  report(): void {
    const { history, log, replicas } = this.parts;
    if (replicas.count === 0) return;
    const behind = this.behind();
    for (const replica of behind) {
      const { ackedOffset, lagSeconds, state } = replica.facts;
      log.notice(
        `Lagging replica ${replica.name} reported offset ${history.offset - ackedOffset} behind ` +
          `master, lag=${lagSeconds}, state=${state}.`,
      );
    }
    const { count } = replicas;
    log.notice(`${count - behind.length} of ${count} replicas are in sync when shutting down.`);
  }

  handOver(): void {
    const { log, replicas, tellReplicas } = this.parts;
    const all = [...replicas.all()];
    const behind = this.behind();
    const successor = all.find((replica) => !behind.includes(replica));
    // Every replica receives the command, and one that has announced no node ID would reject it.
    if (all.some(({ options }) => options.nodeId === '')) {
      log.warning('Unable to perform auto failover on shutdown since there are legacy replicas.');
    } else if (successor === undefined) {
      log.warning('Unable to find a replica to perform the auto failover on shutdown.');
    } else {
      const { nodeId } = successor.options;
      log.notice(`Perform auto failover to replica ${nodeId} on shutdown.`);
      tellReplicas(Args.from(['CLUSTER', 'FAILOVER', 'FORCE', 'REPLICAID', nodeId]));
    }
  }

  private behind(): Replica[] {
    const { history, replicas } = this.parts;
    const wanted = this.wanted ?? history.offset;
    return [...replicas.all()].filter((replica) => !replica.has(wanted));
  }
}
