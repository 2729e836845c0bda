/**
 * CLUSTER FAILOVER: a replica takes over from a master that is well, and no write is lost.
 *
 *     replica: MFSTART ──> master: clients wait, packets say so ──> replica: has all up to that place
 *     ──> an election without delay ──> the master hears of it, and follows
 */
import { type Header, MessageFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

const LIMIT_MS = 5000;
/** The master's clients may wait for longer: their new master has to be known to them. */
const PAUSE_MS = 2 * LIMIT_MS;

export class ManualFailover {
  /** When it is given up; 0: there is none. */
  private endMs = 0;
  /** As a master: the replica that takes over. */
  private successor: ClusterNode | undefined = undefined;
  /** As a replica: how far the master had come when its clients were paused. */
  private masterOffset: number | undefined = undefined;
  /** … and whether this replica has come as far. */
  private isReady = false;
  private areWritesPaused = false;

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
  ) {}

  get isPending(): boolean {
    return this.endMs !== 0;
  }

  /** Whether votes may be asked for. */
  get canStart(): boolean {
    return this.isPending && this.isReady;
  }

  /** As a replica. @param isForced without the master, which may be down */
  begin(isForced: boolean): void {
    this.end();
    const { myself, nowMs } = this.view;
    this.endMs = nowMs + LIMIT_MS;
    this.isReady = isForced;
    if (!isForced) this.messages.plain(myself.master!.link!, 'mfstart');
  }

  /** As a master: one of its replicas wants to take over. */
  requested(replica: ClusterNode): void {
    this.end();
    const { nowMs, outputs } = this.view;
    this.endMs = nowMs + LIMIT_MS;
    this.successor = replica;
    this.messages.isPaused = true;
    this.areWritesPaused = true;
    outputs.pauseWrites(nowMs + PAUSE_MS);
    this.view.log('warning', `Manual failover requested by replica ${replica}.`);
    this.tellOffset();
  }

  /** Tells the replica, again with each tick, how far this master has come. */
  tellOffset(): void {
    const link = this.successor?.link;
    if (link?.isOpen) this.messages.ping(link, 'ping');
  }

  /** A packet has come from a node: it may be the master that has paused its clients. */
  heard(sender: ClusterNode, header: Header): void {
    const { myself } = this.view;
    if (!this.isPending || myself.isMaster || myself.master !== sender) return;
    if ((header.messageFlags & MessageFlag.Paused) === 0) return;
    // The first may be a late one, of an earlier pause.
    if (this.masterOffset !== undefined && header.offset <= this.masterOffset) return;
    this.masterOffset = header.offset;
    this.view.log(
      'warning',
      `Received replication offset for paused master manual failover: ${header.offset}`,
    );
  }

  /** Goes on, as far as that is possible. */
  check(): void {
    const { facts, nowMs } = this.view;
    if (!this.isPending) return;
    if (this.endMs < nowMs) {
      this.view.log('warning', 'Manual failover timed out.');
      this.end();
      return;
    }
    if (!this.isReady && this.masterOffset === facts.offset && facts.hasMastersData) {
      this.isReady = true;
      this.view.log(
        'warning',
        'All master replication stream processed, manual failover can start.',
      );
    }
  }

  /** Lets writes go on after the end. They must find the slots' new owner, so this comes last. */
  release(): void {
    if (!this.areWritesPaused || this.successor !== undefined) return;
    this.areWritesPaused = false;
    this.view.outputs.resumeWrites();
  }

  /** It is done, or given up. */
  end(): void {
    this.successor = undefined;
    this.messages.isPaused = false;
    this.endMs = 0;
    this.masterOffset = undefined;
    this.isReady = false;
  }
}
