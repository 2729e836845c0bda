/**
 * The master's periodic replication tasks, run once a second:
 * - Sends PING every `repl-ping-replica-period`, so that replicas can detect a dead link.
 * - Disconnects replicas that have been silent for `repl-timeout`.
 * - Refuses writes while fewer than `min-replicas-to-write` replicas are good.
 * - Frees the backlog after `repl-backlog-ttl` without replicas.
 *
 * Source: `replicationCron` in Redis 7.2's replication.c.
 */

import { encodeRequest } from '../../resp/encode-request.js';
import type { Log } from '../../server/api/log.js';
import type { Config } from '../../server/config/config.js';
import { isMember } from '../../server/config/types/group.js';
import { type Gate, ServerGate } from '../../server/execution/gate.js';
import type { ReplicationStream } from '../stream/stream.js';
import type { Replicas } from './replicas.js';

/** Lower case, as Redis sends it. */
const PING = encodeRequest('ping');

export interface ReplicationCronParts {
  readonly config: Config;
  readonly gate: Gate;
  readonly log: Log;
  readonly replicas: Replicas;
  readonly stream: ReplicationStream;
  /**
   * A replica relays its master's PINGs instead of sending its own, and never frees its backlog.
   */
  isReplica(): boolean;
  /**
   * Whether a shutdown or failover is waiting for replicas to catch up. The offset must not advance
   * then.
   */
  isHandingOver(): boolean;
  /** As in lost-data.ts. */
  isYielding(): boolean;
  scheduleTurn(): void;
}

export class ReplicationCron {
  private seconds = 0;

  constructor(private readonly parts: ReplicationCronParts) {}

  /** Called once a second. */
  run(): void {
    const { config, isReplica, replicas } = this.parts;
    const { values } = config;
    const isPingDue = ++this.seconds % values['repl-ping-replica-period'] === 0;
    if (replicas.count > 0) {
      if (isPingDue && !isReplica()) this.ping();
      replicas.closeSilent(values['repl-timeout'] * 1000);
    } else if (!isReplica()) {
      this.closeUnused(values['repl-backlog-ttl']);
    }
    this.checkEnough();
  }

  ping(): void {
    if (this.parts.isHandingOver()) return;
    this.parts.stream.append(PING);
    this.parts.scheduleTurn();
  }

  /**
   * Frees the backlog and changes the replication ID. Without a backlog the offset no longer tracks
   * the stream, so a PSYNC with the old ID could otherwise match different data.
   */
  private closeUnused(ttlSeconds: number): void {
    const { config, log, replicas, stream } = this.parts;
    // A member's position would go with it.
    if (isMember(config.values)) return;
    if (!stream.isOpen || ttlSeconds === 0 || replicas.absentMs <= ttlSeconds * 1000) return;
    stream.history.renew();
    stream.close();
    log.notice(`Replication backlog freed after ${ttlSeconds} seconds without connected replicas.`);
  }

  /** Number of replicas within `min-replicas-max-lag`, or undefined if the check is disabled. */
  get inTime(): number | undefined {
    const { values } = this.parts.config;
    const lag = values['min-replicas-max-lag'];
    if (lag === 0 || values['min-replicas-to-write'] === 0) return undefined;
    return this.parts.replicas.countGood(lag);
  }

  /** Refuses writes while there are too few good replicas, or this master yields to one. */
  checkEnough(): void {
    const { config, gate, isReplica, isYielding } = this.parts;
    const { inTime } = this;
    const isShort = inTime !== undefined && inTime < config.values['min-replicas-to-write'];
    gate.set(ServerGate.FewReplicas, (isShort || isYielding()) && !isReplica());
  }
}
