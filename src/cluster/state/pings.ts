/**
 * The per-node part of Redis's `clusterCron`: reconnects links, sends PINGs, expires handshakes,
 * and marks silent nodes PFAIL.
 */
import { NodeFlag } from '../bus/packet.js';
import type { Addresses } from './addresses.js';
import type { ClusterNode } from './cluster-node.js';
import type { Failures } from './failures.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

const MIN_HANDSHAKE_MS = 1000;
/** The connect timeout is half the node timeout, but at least this. */
const MIN_CONNECT_MS = 1000;
/**
 * Once a second, this many random nodes are sampled, and the one with the oldest PONG is pinged.
 */
const ROUND_CANDIDATES = 5;
/**
 * Waking the process costs more than a packet. So each round also sends PINGs that would be due before
 * the next, unless that would shorten their interval by much.
 */
const ROUND_MS = 1000;
const EARLY_PINGS_MAX = 20;
const EARLY_INTERVAL_MIN_MS = 5000;

export class Pings {
  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
    private readonly failures: Failures,
    private readonly addresses: Addresses,
  ) {}

  /** @returns whether all nodes were working, and had answered their PINGs */
  tick(): boolean {
    const { view } = this;
    const { all, myself, nowMs } = view;
    const { nodeTimeoutMs } = view.settings;
    const handshakeMs = Math.max(nodeTimeoutMs, MIN_HANDSHAKE_MS);
    const { intervalMs } = this;
    let isCalm = true;
    for (const node of all) {
      if (node === myself) continue;
      isCalm &&= node.pingSentMs === 0 && node.isWorking;
      if (node.is(NodeFlag.Handshake)) {
        if (nowMs - node.createdMs > handshakeMs) {
          view.remove(node);
          continue;
        }
      } else if (node.pingSentMs !== 0) this.waitFor(node);
      else if (node.link?.isOpen && nowMs - node.pongReceivedMs > intervalMs) this.ping(node);
      if (node.link === undefined) this.addresses.dial(node);
    }
    this.failures.spreadPfail();
    return isCalm;
  }

  /**
   * Restarts the timers of pending PINGs after this process has stalled, since their PONGs may be
   * waiting unread.
   */
  restartTimers(): void {
    for (const node of this.view.all) node.pingSentMs &&= this.view.nowMs;
  }

  private get intervalMs(): number {
    const { nodeTimeoutMs, pingIntervalMs } = this.view.settings;
    return pingIntervalMs || nodeTimeoutMs / 2;
  }

  /** Called once a second. */
  round(): void {
    const { intervalMs, view } = this;
    this.pingOldest();
    if (intervalMs < EARLY_INTERVAL_MIN_MS) return;
    const oldMs = view.nowMs + ROUND_MS - intervalMs;
    let left = EARLY_PINGS_MAX;
    for (const node of view.all) {
      if (node.pongReceivedMs >= oldMs || node.pingSentMs !== 0 || !node.link?.isOpen) continue;
      if (left-- > 0) this.ping(node);
    }
  }

  private pingOldest(): void {
    const { all, facts } = this.view;
    let oldest: ClusterNode | undefined;
    for (let i = 0; i < ROUND_CANDIDATES; i++) {
      const node = all[Math.floor(facts.random() * all.length)]!;
      if (!node.link?.isOpen || node.pingSentMs !== 0) continue;
      if (node.is(NodeFlag.Myself | NodeFlag.Handshake)) continue;
      if (oldest === undefined || node.pongReceivedMs < oldest.pongReceivedMs) oldest = node;
    }
    if (oldest !== undefined) this.ping(oldest);
  }

  private waitFor(node: ClusterNode): void {
    const { view } = this;
    const { nodeTimeoutMs } = view.settings;
    const { link } = node;
    if (node.silentMs(view.nowMs) > nodeTimeoutMs) this.failures.markPfail(node);
    if (link === undefined) return;
    // The link may be broken while the node is fine, so reconnect.
    const ageMs = view.nowMs - link.createdMs;
    const timeoutMs = Math.max(nodeTimeoutMs / 2, MIN_CONNECT_MS);
    const isStuck = link.isOpen
      ? ageMs > 2 * timeoutMs && node.silentMs(view.nowMs) > timeoutMs
      : ageMs > timeoutMs;
    // Traffic on the inbound link proves nothing about the outbound link, which may have lost the
    // PING.
    const isDeaf = Math.min(ageMs, view.nowMs - node.pingSentMs) > 4 * timeoutMs;
    if (isStuck || isDeaf) view.dropLink(node);
  }

  /** Repeats MEET until the node has connected back, in case the first one was lost. */
  ping(node: ClusterNode): void {
    this.messages.ping(node.link!, node.is(NodeFlag.Meet) ? 'meet' : 'ping');
  }
}
