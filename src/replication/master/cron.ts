/**
 * What a master does about its replicas once a second.
 *
 *     PING                   every `repl-ping-replica-period`, so that they know the link is whole
 *     silence                who has said nothing for `repl-timeout` is let go
 *     `min-replicas-*`       whether enough are in time; if not, writes are refused
 *     nobody                 after `repl-backlog-ttl` the backlog's memory is given back
 *
 * Source: replicationCron in Redis 7.2's replication.c.
 */
import { encodeRequest } from '../../resp/encode-request.js';
import type { Log } from '../../server/api/log.js';
import type { Config } from '../../server/config/config.js';
import { type Gate, ServerGate } from '../../server/execution/gate.js';
import type { ReplicationStream } from '../stream/stream.js';
import type { Replicas } from './replicas.js';

/** In small letters, as Redis sends it. */
const PING = encodeRequest('ping');

export interface ReplicationCronParts {
  readonly config: Config;
  readonly gate: Gate;
  readonly log: Log;
  readonly replicas: Replicas;
  readonly stream: ReplicationStream;
  /** Whether this server follows another one: that one pings, and says how long the backlog stays. */
  isReplica(): boolean;
  /** Whether a replica is to be as far as this server: nothing may be added to the stream. */
  isHandingOver(): boolean;
  scheduleTurn(): void;
}

export class ReplicationCron {
  private seconds = 0;

  constructor(private readonly parts: ReplicationCronParts) {}

  /** To be called once a second. */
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
   * The offset stands still without a backlog, whatever is written. So what comes after is another
   * history: else someone who knows this one would take both for the same.
   */
  private closeUnused(ttlSeconds: number): void {
    const { log, replicas, stream } = this.parts;
    if (!stream.isOpen || ttlSeconds === 0 || replicas.absentMs <= ttlSeconds * 1000) return;
    stream.history.renew();
    stream.close();
    log.notice(`Replication backlog freed after ${ttlSeconds} seconds without connected replicas.`);
  }

  /** How many replicas are in time; undefined: nobody wants to know. */
  get inTime(): number | undefined {
    const { values } = this.parts.config;
    const lag = values['min-replicas-max-lag'];
    if (lag === 0 || values['min-replicas-to-write'] === 0) return undefined;
    return this.parts.replicas.countInTime(lag);
  }

  /** Has writes refused while too few replicas are in time. */
  checkEnough(): void {
    const { config, gate, isReplica } = this.parts;
    const { inTime } = this;
    const isShort = inTime !== undefined && inTime < config.values['min-replicas-to-write'];
    gate.set(ServerGate.FewReplicas, isShort && !isReplica());
  }
}
