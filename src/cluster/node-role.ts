/**
 * Connects the cluster to replication. It applies role changes, and reports the replication offset
 * and the age of the data, which decide whether and when a replica may start an election.
 */
import { Args } from '../resp/args.js';
import { PropagateTo } from '../server/api/propagation.js';
import type { MasterAddress } from '../server/api/replication/replication.js';
import { ID_LENGTH } from './bus/packet.js';
import type { ClusterParts } from './parts.js';
import type { ClusterNode } from './state/cluster-node.js';
import type { DataPosition, ServerFacts } from './state/outside.js';

const DATE_TOLERANCE_MS = 100;

export class NodeRole implements ServerFacts {
  private master: ClusterNode | undefined = undefined;
  /** The part of the link's `upCount` that concerns earlier masters. */
  private earlierLinks = 0;
  /**
   * Last contact with a previous master of the same shard, or with this master at its old address.
   */
  private seenBeforeMs: number | undefined = undefined;
  /** ID of the shard that the data set came from. */
  private dataShard = '';
  /** See `DataPosition.masterEpoch`. */
  private masterEpoch = 0;
  /** What `noteData` saw last: the count of links, the offset, and the time of the master's last packet. */
  private noted = { links: 0, offset: 0, heardMs: 0 };
  /** Unix time minus monotonic time. */
  private dateOffsetMs = 0;

  /** The callbacks are those of `MasterIdentity`. */
  constructor(
    private readonly parts: ClusterParts,
    private readonly myId: () => string,
    private readonly confirmMaster: (onConfirmed: () => void) => void,
    private readonly onFullSync: () => void,
    private readonly canReplace: () => boolean,
  ) {}

  /**
   * Called before the data set is loaded, which is assumed to belong to the shard in nodes.conf.
   */
  restore({ epoch, master, shardId }: ClusterNode): void {
    this.masterEpoch = epoch;
    this.dataShard = shardId;
    this.setMaster(master);
    if (master !== undefined) this.parts.replication.startAsReplica(this.addressOf(master));
  }

  noteShard(myself: ClusterNode): void {
    if (myself.isMaster || this.seenSinceFollowedMs !== undefined) this.dataShard = myself.shardId;
  }

  /**
   * Notes the epoch of the master that the data comes from. An open link alone proves nothing during a
   * partition, and the last data of a closed one may have been delayed.
   */
  noteData(myself: ClusterNode): void {
    const { applier, history, link } = this.parts.replication;
    const { master, noted } = this;
    const { offset } = history;
    this.noted = { links: link.upCount, offset, heardMs: master?.offsetMs ?? 0 };
    if (master === undefined) {
      this.masterEpoch = myself.configEpoch;
      return;
    }
    const isInStep = master.offsetMs !== noted.heardMs && master.offset === offset;
    const isFlowing = applier.master !== undefined && (offset !== noted.offset || isInStep);
    const isNewLink = link.upCount !== noted.links && this.seenSinceFollowedMs !== undefined;
    if (isFlowing || isNewLink) this.masterEpoch = master.configEpoch;
  }

  /** @param master undefined to become a master */
  follow(master: ClusterNode | undefined): void {
    const { replication, scripting } = this.parts;
    this.seenBeforeMs = master?.shardId === this.dataShard ? this.masterSeenMs : undefined;
    const isSameMaster = master === this.master;
    this.setMaster(master);
    if (master === undefined) replication.lead();
    else {
      // The writes of a suspended script are not in the replication stream. Only a full sync undoes
      // them.
      if (scripting.isSuspended) replication.changeId();
      const kind = master.shardId === this.dataShard ? 'successor' : 'other';
      replication.follow(this.addressOf(master), isSameMaster ? 'same' : kind);
    }
    const isStillUp = replication.applier.master !== undefined;
    this.earlierLinks = replication.link.upCount - (isStillUp ? 1 : 0);
  }

  /** Flushes the data set. Must be called within a command. */
  dropData(): void {
    const { call, keyspace, propagation, replication } = this.parts;
    call.server.persistence.keepFilesBefore('flushall', keyspace.databases);
    if (keyspace.observed) keyspace.observers.flushed(undefined);
    for (const db of keyspace.databases) db.clear();
    propagation.also(keyspace.databases[0]!, Args.from(['FLUSHALL']), PropagateTo.All);
    replication.changeId();
  }

  private setMaster(master: ClusterNode | undefined): void {
    this.master = master;
    this.parts.replication.link.identity = master && {
      nodeId: master.id,
      replicaId: this.myId(),
      confirm: this.confirmMaster,
      onFullSync: this.onFullSync,
      canReplace: this.canReplace,
    };
  }

  private addressOf({ ip, port, tlsPort }: ClusterNode): MasterAddress {
    return { host: ip, port: this.parts.config.values['tls-replication'] ? tlsPort : port };
  }

  private get seenSinceFollowedMs(): number | undefined {
    const { applier, link } = this.parts.replication;
    if (applier.master !== undefined) return applier.master.lastInteractionMs;
    return link.upCount > this.earlierLinks ? link.downSinceMs : undefined;
  }

  // ---- ServerFacts

  get offset(): number {
    const { replication } = this.parts;
    if (!replication.isReplica) return replication.offset;
    return this.hasMastersData ? (replication.position?.offset ?? 0) : 0;
  }

  get data(): DataPosition {
    const { history, offset } = this.parts.replication;
    return {
      id: history.id,
      previousId: history.id2,
      offset,
      masterEpoch: this.masterEpoch,
    };
  }

  get hasMastersData(): boolean {
    const { config, replication } = this.parts;
    // A validity factor of 0 means "always fail over", even to a replica that has lost its data.
    const takesAny = config.values['cluster-replica-validity-factor'] === 0;
    // Diverged data is better than none. Its offset is 0, so every other replica ranks first.
    const hasData = replication.position !== undefined || replication.applier.divergence.hasData;
    if (!hasData && !takesAny) return false;
    return this.seenSinceFollowedMs !== undefined || this.master?.shardId === this.dataShard;
  }

  get isDiverged(): boolean {
    return this.parts.replication.applier.divergence.isActive;
  }

  get isLeftBehind(): boolean {
    return this.parts.replication.guard.isLeftBehind;
  }

  get lacksAof(): boolean {
    return this.parts.replication.lacksAof;
  }

  get isMasterYielding(): boolean {
    return this.parts.replication.guard.isMasterYielding;
  }

  get isHeldByScript(): boolean {
    const { replication, scripting } = this.parts;
    return scripting.isSuspended && replication.applier.heldBytes > 0;
  }

  get masterSeenMs(): number | undefined {
    return this.seenSinceFollowedMs ?? this.seenBeforeMs;
  }

  hasKeys(): boolean {
    return this.parts.keyspace.databases.some((db) => db.size > 0);
  }

  keysIn(slot: number): number {
    return this.parts.keyspace.keysInSlot(slot);
  }

  random(): number {
    return this.parts.random();
  }

  newId(): string {
    return this.parts.randomHex(ID_LENGTH / 2);
  }

  unixMs(monotonicMs: number): number {
    const { clock } = this.parts;
    const offsetMs = clock.now() - clock.monotonicNow();
    // The two clocks cannot be read atomically. Ignore jitter, so that a timestamp always converts
    // to the same value.
    if (Math.abs(offsetMs - this.dateOffsetMs) > DATE_TOLERANCE_MS) this.dateOffsetMs = offsetMs;
    return monotonicMs + this.dateOffsetMs;
  }
}
