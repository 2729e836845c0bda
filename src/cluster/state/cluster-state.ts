/**
 * The cluster protocol as a pure state machine. Its inputs are packets, ticks and commands. Its
 * outputs are packets, saves of nodes.conf and decisions such as role changes (outside.ts). It uses
 * no socket, clock, disk or random source directly, so the same code runs in a server and in the
 * simulation of many nodes.
 *
 *     packets ──> Receiver ──> SenderRole, Claims, Gossip, Votes ────┐
 *     ticks ────> Pings, ManualFailover, Election, ReplicaMigration ─┼──> ClusterView ──> Health ──> outputs
 *     commands ─> Admin ─────────────────────────────────────────────┘
 *
 * `tick` corresponds to Redis's `clusterCron`, `receive` to `clusterProcessPacket`, and
 * `commitChanges` to `clusterBeforeSleep`. To learn the protocol, read failures.ts, election.ts and
 * claims.ts in that order.
 */

import { NodeFlag, type Packet } from '../bus/packet.js';
import { Addresses } from './addresses.js';
import { Admin } from './admin.js';
import { Ballots } from './ballots.js';
import { Claims } from './claims.js';
import type { BusLink, ClusterNode } from './cluster-node.js';
import { Election } from './election.js';
import { Failures } from './failures.js';
import { Gossip } from './gossip.js';
import { Handshakes } from './handshakes.js';
import { Health } from './health.js';
import { ManualFailover } from './manual-failover.js';
import { MasterProbe } from './master-probe.js';
import { Messages } from './messages.js';
import type { ClusterOutputs, ClusterSettings, ServerFacts } from './outside.js';
import { Pings } from './pings.js';
import { Receiver } from './receive.js';
import { ReplicaMigration } from './replica-migration.js';
import { Roles } from './roles.js';
import { SenderRole } from './sender-role.js';
import { Ties } from './ties.js';
import { ClusterView } from './view.js';
import { Votes } from './votes.js';

/**
 * After a stall longer than both this and the node timeout, a master assumes that it may have been
 * failed over.
 */
export const MIN_STALL_MS = 1000;
const TICKS_PER_SECOND = 10;

export class ClusterState {
  readonly view: ClusterView;
  readonly ballots: Ballots;
  readonly failures: Failures;

  private readonly messages: Messages;
  private readonly admin: Admin;
  private readonly election: Election;
  private readonly health: Health;
  private readonly manual: ManualFailover;
  private readonly migration: ReplicaMigration;
  private readonly pings: Pings;
  private readonly probe: MasterProbe;
  private readonly receiver: Receiver;
  private readonly ties: Ties;
  /** Time of the last input. */
  private lastMs = 0;
  private ticks = 0;

  constructor(outputs: ClusterOutputs, facts: ServerFacts, settings: ClusterSettings) {
    const view = new ClusterView(outputs, facts, settings);
    const messages = new Messages(view);
    const roles = new Roles(view);
    const manual = new ManualFailover(view, messages);
    const election = new Election(view, messages, roles, manual);
    const failures = new Failures(view, messages);
    const claims = new Claims(view, roles, messages);
    const addresses = new Addresses(view);
    const handshakes = new Handshakes(view, addresses);
    const gossip = new Gossip(view, failures, addresses);
    const votes = new Votes(view, messages, claims);
    roles.onChange = () => {
      manual.end();
      election.reset();
      messages.pongAll();
    };
    this.view = view;
    this.messages = messages;
    this.manual = manual;
    this.election = election;
    this.failures = failures;
    this.ballots = new Ballots(view, messages);
    this.ties = new Ties(view, messages, this.ballots);
    this.health = new Health(view);
    this.pings = new Pings(view, messages, failures, addresses);
    this.probe = new MasterProbe(view, messages);
    this.migration = new ReplicaMigration(view, roles);
    this.admin = new Admin({ view, election, handshakes, manual, messages, roles });
    this.receiver = new Receiver({
      view,
      addresses,
      ballots: this.ballots,
      claims,
      election,
      failures,
      gossip,
      handshakes,
      manual,
      messages,
      probe: this.probe,
      roles,
      senderRole: new SenderRole(view, roles, claims, this.ties),
      ties: this.ties,
      votes,
    });
  }

  /**
   * Must be called ten times a second, and after a stall before clients are served. All times are
   * monotonic.
   */
  tick(nowMs: number): void {
    this.input(nowMs, () => {
      this.followSettings();
      const isCalm = this.pings.tick();
      if (++this.ticks % TICKS_PER_SECOND === 0) this.everySecond();
      this.manual.tellOffset();
      this.ballots.tick();
      if (!this.view.myself.isMaster) this.migration.check();
      this.health.tick(isCalm);
    });
  }

  /** Whether a manual failover is in progress. */
  get isFailingOver(): boolean {
    return this.manual.isPending;
  }

  /** Whether every node has answered its last PING, and no manual failover or ballot is pending. */
  get isAtRest(): boolean {
    const { all, myself } = this.view;
    const hasAnswered = (node: ClusterNode) => node.link?.isOpen && node.pingSentMs === 0;
    if (this.isFailingOver || this.ballots.isOpen) return false;
    return all.every((node) => node === myself || hasAnswered(node));
  }

  /** Accepts a jump of a manual clock, during which all nodes were at rest. It is not a stall. */
  skipTo(nowMs: number): void {
    this.lastMs = nowMs;
  }

  private followSettings(): void {
    const { myself, settings } = this.view;
    if (myself.is(NodeFlag.NoFailover) === settings.neverFailsOver) return;
    myself.flags ^= NodeFlag.NoFailover;
    this.view.changed();
  }

  private everySecond(): void {
    const { view } = this;
    this.pings.round();
    this.ties.retry();
    // Repeat for replicas that are new or have restarted.
    if (view.slots.hasOpen) this.messages.tellOpenSlots();
    if (view.isSaveOwed) view.save();
  }

  receive(packet: Packet, link: BusLink, nowMs: number): void {
    this.input(nowMs, () => this.receiver.receive(packet, link));
  }

  /** An outbound link has connected. */
  opened(link: BusLink, nowMs: number): void {
    this.input(nowMs, () => this.pings.ping(link.node!));
  }

  /** A link has closed, or has failed to connect. */
  closed(link: BusLink, nowMs: number): void {
    this.view.nowMs = nowMs;
    const { node } = link;
    if (node === undefined) return;
    if (node.inbound === link) node.inbound = undefined;
    if (node.link !== link) return;
    node.link = undefined;
    // Count the node as pinged from now on, so that it reaches PFAIL if it stays unreachable.
    node.pingSentMs ||= nowMs;
  }

  /** Runs a CLUSTER subcommand. @throws ReplyError */
  command(nowMs: number, run: (admin: Admin) => void): void {
    this.input(nowMs, () => run(this.admin));
  }

  /** Calls back once this replica's master has shown that it is still at its address. */
  probeMaster(nowMs: number, onConfirmed: () => void): void {
    this.input(nowMs, () => this.probe.begin(onConfirmed));
  }

  /** Broadcasts a PONG with this node's state, without waiting for the next ping. */
  announce(): void {
    this.messages.pongAll();
  }

  publish(channel: Uint8Array, message: Uint8Array, isSharded: boolean): void {
    this.messages.publish(channel, message, isSharded);
  }

  private input(nowMs: number, run: () => void): void {
    const { view } = this;
    view.nowMs = nowMs;
    const timeoutMs = Math.max(view.settings.nodeTimeoutMs, MIN_STALL_MS);
    if (this.lastMs !== 0 && nowMs - this.lastMs > timeoutMs) {
      this.pings.restartTimers();
      this.health.awaitMajority();
      this.health.update();
    }
    this.lastMs = nowMs;
    try {
      run();
      this.manual.check();
      this.election.check();
      this.ballots.check();
    } finally {
      this.commitChanges();
    }
  }

  /** Ends an input: saves nodes.conf and notifies the server of changes. */
  private commitChanges(): void {
    const { view } = this;
    this.ties.review();
    if (view.isChanged || view.hasNeverServed) this.health.update();
    const { unsaved } = view;
    view.unsaved = 'no';
    if (unsaved === 'now') view.save();
    else if (unsaved === 'soon' && !view.outputs.save(false)) view.isSaveOwed = true;
    if (view.isChanged) {
      view.isChanged = false;
      view.outputs.changed();
    }
    this.manual.release();
  }
}
