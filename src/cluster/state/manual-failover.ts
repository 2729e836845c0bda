/**
 * CLUSTER FAILOVER: a replica takes over from a healthy master without losing writes. Redis:
 * `clusterHandleManualFailover`.
 *
 *     replica sends MFSTART ──> master pauses writes and sends its offset with the PAUSED flag
 *     ──> replica reaches that offset ──> election without delay ──> the old master becomes a replica
 */
import { type Header, MessageFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

/** The pause outlasts the timeout, so that the paused clients can be redirected to the new master. */
const PAUSE_IN_TIMEOUTS = 2;

export class ManualFailover {
  /** When the failover times out; 0 if none is in progress. */
  private endMs = 0;
  /** On the master: the replica that is taking over. */
  private successor: ClusterNode | undefined = undefined;
  /** On the replica: the master's replication offset at the pause. */
  private masterOffset: number | undefined = undefined;
  /** On the replica: whether it has reached `masterOffset`, or FORCE was given. */
  private isReady = false;
  private areWritesPaused = false;

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
  ) {}

  get isPending(): boolean {
    return this.endMs !== 0;
  }

  /** Whether the election may start. */
  get canStart(): boolean {
    return this.isPending && this.isReady;
  }

  /**
   * Starts a failover on the replica. @param isForced skips the handshake with the master, which
   * may be down
   */
  begin(isForced: boolean): void {
    this.end();
    const { myself, nowMs, settings } = this.view;
    this.endMs = nowMs + settings.manualFailoverTimeoutMs;
    this.isReady = isForced;
    if (!isForced) this.messages.plain(myself.master!.link!, 'mfstart');
  }

  /** Handles MFSTART on the master. */
  requested(replica: ClusterNode): void {
    this.end();
    const { nowMs, outputs, settings } = this.view;
    this.endMs = nowMs + settings.manualFailoverTimeoutMs;
    this.successor = replica;
    this.messages.isPaused = true;
    this.areWritesPaused = true;
    outputs.pauseWrites(nowMs + PAUSE_IN_TIMEOUTS * settings.manualFailoverTimeoutMs);
    this.view.log('warning', `Manual failover requested by replica ${replica}.`);
    this.tellOffset();
  }

  /** Sends the master's offset to the replica. Repeated on each tick. */
  tellOffset(): void {
    const link = this.successor?.link;
    if (link?.isOpen) this.messages.ping(link, 'ping');
  }

  /** On the replica: takes the offset from a packet of its master that has the PAUSED flag. */
  heard(sender: ClusterNode, header: Header): void {
    const { myself } = this.view;
    if (!this.isPending || myself.isMaster || myself.master !== sender) return;
    if ((header.messageFlags & MessageFlag.Paused) === 0) return;
    // Keep the greatest offset: the first packet may be a late one from an earlier pause.
    if (this.masterOffset !== undefined && header.offset <= this.masterOffset) return;
    this.masterOffset = header.offset;
    this.view.log(
      'warning',
      `Received replication offset for paused master manual failover: ${header.offset}`,
    );
  }

  /** Handles the timeout, and detects that the replica has caught up. */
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

  /**
   * Resumes writes after `end`. Called last in an input, so that the writes see the new slot owner.
   */
  release(): void {
    if (!this.areWritesPaused || this.successor !== undefined) return;
    this.areWritesPaused = false;
    this.view.outputs.resumeWrites();
  }

  /** Clears the state after success, timeout or cancellation. */
  end(): void {
    this.successor = undefined;
    this.messages.isPaused = false;
    this.endMs = 0;
    this.masterOffset = undefined;
    this.isReady = false;
  }
}
