/**
 * Cluster mode: connects the cluster state machine to the components that carry out its decisions.
 *
 *     Bus ── packets ──┐                    ┌──> Bus          packets to other nodes
 *     timer ── ticks ──┼──> ClusterState ───┼──> NodesStore   nodes.conf
 *     commands ────────┘                    ├──> NodeRole     master or replica, and of which node
 *                                           ├──> Routes       which slots are served here
 *                                           └──> SlotMoves    atomic slot migration; keys of lost slots
 *
 * Startup order: acquire `lock`, `restore` from nodes.conf, `listen`, load the data set, `begin`.
 * The node refuses bus connections until `begin`, so that a master that takes long to load is
 * failed over.
 */
import type { Duplex } from 'node:stream';
import { crc16 } from '../keyspace/key-slot.js';
import { onDemand } from '../platform/on-demand.js';
import { Args } from '../resp/args.js';
import { ReplyError } from '../resp/reply-error.js';
import type { TimerHandle } from '../server/api/clock.js';
import type {
  ClusterAdmin,
  ClusterApi,
  ClusterProblem,
  LinkDirection,
} from '../server/api/cluster/cluster.js';
import type { Peer } from '../server/clients/peers.js';
import { StreamTransport } from '../server/clients/stream-transport.js';
import type { Transport } from '../server/clients/transport.js';
import type { ServerPart } from '../server/part.js';
import { FirstSync } from './bootstrap.js';
import { Bus } from './bus/bus.js';
import type { BusConnection } from './bus/bus-connection.js';
import { BusListener } from './bus/bus-listener.js';
import { MessageFlag, PACKET_TYPES, type Packet, type PublishPacket } from './bus/packet.js';
import { Definitions } from './definitions/definitions.js';
import { redirectDisplacedClients } from './displaced-clients.js';
import { Explainer } from './explain.js';
import { FanOut } from './fan-out/fan-out.js';
import { NodeRole } from './node-role.js';
import { writeNodes } from './nodes-file.js';
import { NodesLock } from './nodes-lock.js';
import { NodesStore } from './nodes-store.js';
import type { ClusterParts } from './parts.js';
import { Reports } from './reports.js';
import { clusterSettings } from './settings.js';
import { SlotMoves } from './slot-migration/slot-moves.js';
import { ClusterState } from './state/cluster-state.js';
import { canReplaceYielding } from './state/election.js';
import { forgetSetslots } from './state/open-slots.js';
import type { ClusterOutputs } from './state/outside.js';

/** The period of the cluster cron, independent of `hz`. */
const TICK_MS = 100;

export class Cluster implements ClusterApi, ServerPart {
  readonly state: ClusterState;
  readonly reports: Reports;
  readonly moves: SlotMoves;
  readonly lock: NodesLock;
  /** Finds a reachable node in this process by its ID. `createCluster` sets it. */
  sibling: (id: string) => Cluster | undefined = () => undefined;
  private readonly bus: Bus;
  private readonly listener: BusListener;
  private readonly role: NodeRole;
  private readonly store: NodesStore;
  private readonly explainer: Explainer;
  private queries: FanOut | undefined = undefined;
  private shared: Definitions | undefined = undefined;
  private firstSync: FirstSync | undefined = undefined;
  /** Timer of the next tick. Undefined before `begin` and after `stop`. */
  private timer: TimerHandle | undefined = undefined;
  /** Whether blocked or subscribed clients may be waiting on slots that have moved. */
  private hasNewRoutes = false;
  /**
   * Whether a CLUSTER command ran in this turn. Its changes must be saved before the reply is sent.
   */
  private hasAdminChanges = false;

  constructor(private readonly parts: ClusterParts) {
    const { config, network, routes } = parts;
    this.bus = new Bus({
      ...parts,
      onOpen: (link) => this.state.opened(link, this.nowMs),
      onPacket: (packet, link) => this.receive(packet, link),
      onClose: (link) => this.state.closed(link, this.nowMs),
    });
    this.listener = new BusListener({
      ...parts,
      onConnection: (transport, peer) => this.accept(transport, peer),
    });
    this.role = new NodeRole(
      parts,
      () => this.reports.myId,
      (onConfirmed) => this.state.probeMaster(this.nowMs, onConfirmed),
      () => this.state.command(this.nowMs, () => forgetSetslots(this.state.view)),
      () => canReplaceYielding(this.state.view),
    );
    const settings = clusterSettings(config, network, this.listener);
    this.state = new ClusterState(this.outputs(), this.role, settings);
    const { view } = this.state;
    this.moves = new SlotMoves(parts, this.state);
    this.lock = new NodesLock(parts, this.listener);
    this.store = new NodesStore(parts, view, this.moves.strays, this.lock);
    this.reports = new Reports(this.state, this.bus, config);
    this.explainer = new Explainer(this.state, this.store, this.moves);
    routes.update(view);
  }

  private get nowMs(): number {
    return this.parts.clock.monotonicNow();
  }

  /** Loaded on first use. */
  get fanOut(): FanOut {
    this.queries ??= new (onDemand(FanOut))(this.parts, this.state.view, this.moves);
    return this.queries;
  }

  get definitions(): Definitions {
    this.shared ??= new (onDemand(Definitions))(this.fanOut, {
      lines: this.store.definitions,
      isRunning: () => this.timer !== undefined,
      sibling: (id) => this.sibling(id)?.definitions,
      save: (lines) => {
        this.store.definitions = lines;
        // With fsync: an index that is in the AOF but has no version would conflict with later changes.
        this.store.save();
      },
    });
    return this.shared;
  }

  /** What `restore` needs, for a node without files. */
  get configuration(): string {
    return writeNodes(this.state.view) + (this.shared?.lines ?? this.store.definitions);
  }

  /** Whether nothing but heartbeats is under way. */
  get isAtRest(): boolean {
    return this.state.isAtRest && !this.moves.isRunning;
  }

  // ---- lifecycle

  /**
   * Restores the node's state from nodes.conf. @param text used instead of the file @throws
   * LoadError
   */
  restore(text?: string): void {
    const { view } = this.state;
    view.nowMs = this.nowMs;
    this.store.read(text);
    this.role.restore(view.myself);
    this.parts.routes.update(view);
  }

  /** The bound port of the bus, which may differ from the announced one. */
  get busPort(): number {
    return this.listener.port;
  }

  /** @throws ListenError, TlsConfigError */
  async listen(): Promise<void> {
    await this.listener.open();
    this.lock.renew();
  }

  begin(): void {
    if (this.state.view.hasNeverServed)
      this.firstSync = new FirstSync(this.parts.replication, this.state);
    this.moves.begin();
    this.state.command(this.nowMs, (admin) => admin.adoptKeys());
    this.store.checkpoint();
    this.tick();
  }

  /** Runs at the end of a turn, before replies are sent. */
  beforeSleep(): void {
    if (this.firstSync?.resume() === false) this.firstSync = undefined;
    this.queries?.beforeSleep();
    this.shared?.beforeSleep();
    if (this.hasAdminChanges) this.store.saveIfStale();
    this.hasAdminChanges = false;
    if (!this.hasNewRoutes) return;
    this.hasNewRoutes = false;
    redirectDisplacedClients(this.parts);
  }

  stop(): void {
    this.moves.stop();
    this.queries?.stop();
    if (this.timer !== undefined) this.store.checkpoint();
    this.parts.clock.clearTimer(this.timer);
    this.timer = undefined;
    this.bus.closeAll();
    void this.listener.close();
  }

  /** Accepts a bus connection over a stream that did not come through the listener. */
  attach(stream: Duplex, peer: Peer): void {
    this.accept(new StreamTransport(stream), peer);
  }

  // ---- inputs of the state machine

  private accept(transport: Transport, peer: Peer): void {
    if (this.timer === undefined) transport.destroy();
    else this.bus.accept(transport, peer);
  }

  private tick(): void {
    const { clock, cron, routes } = this.parts;
    this.timer = clock.setTimer(() => this.tick(), TICK_MS, 'tick');
    if (!cron.paused) {
      this.bus.checkLimits();
      this.role.noteData(this.state.view.myself);
      this.state.tick(this.nowMs);
      this.role.noteShard(this.state.view.myself);
      this.moves.tick();
      this.queries?.tick();
      if (this.hasDefinitions) this.definitions.tick();
    }
    this.store.tick();
    routes.confirm(this.nowMs);
  }

  private get hasDefinitions(): boolean {
    if (this.shared !== undefined) return true;
    const hasAny = this.store.definitions !== '' || !this.parts.call.server.modules.isEmpty;
    return hasAny && this.parts.config.values['cluster-query-scope'] !== 'node';
  }

  private receive(packet: Packet, link: BusConnection): void {
    // A suspended script could write past the offset that the replica waits for.
    if (packet.type === 'mfstart' && this.parts.scripting.isSuspended) return;
    this.state.receive(packet, link, this.nowMs);
    const sender = this.state.view.nodes.get(packet.header.sender);
    if (sender === undefined) return;
    this.explainer.heard(sender, packet.header);
    this.queries?.parts.links.heard();
    if (packet.header.messageFlags & MessageFlag.Definitions || this.shared)
      this.definitions.heard(sender);
    if (packet.type === 'publish' || packet.type === 'publishshard') this.deliver(packet);
  }

  private deliver({ channel, message, type }: PublishPacket): void {
    const { pubsub } = this.parts;
    const args = Args.from([channel, message]);
    if (type === 'publish') pubsub.publish(args, 0, 1);
    else pubsub.publishShard(args, 0, 1);
  }

  // ---- outputs of the state machine

  private outputs(): ClusterOutputs {
    const { bus, role } = this;
    const { cron, log, pauses, routes, turn } = this.parts;
    return {
      connect: (node, host) => bus.connect(node, host),
      disconnect: (link) => bus.close(link as BusConnection),
      send: (link, packet) => bus.send(link as BusConnection, packet),
      save: (isUrgent) => (isUrgent ? this.store.save() : this.store.saveSoon()),
      follow: (master) => {
        role.noteData(this.state.view.myself);
        role.follow(master);
      },
      dropSlots: (slots) => this.moves.strays.drop(slots),
      dropAll: () => role.dropData(),
      pauseWrites: (untilMs) => pauses.set('failover', { waits: 'writes', untilMs }),
      resumeWrites: () => pauses.end('failover'),
      changed: () => {
        routes.update(this.state.view);
        this.moves.changed();
        this.queries?.changed();
        this.shared?.changed();
        this.hasNewRoutes = true;
        cron.wake();
        turn.schedule();
      },
      log: (level, text) => log[level](text),
    };
  }

  // ---- ClusterApi

  change(run: (admin: ClusterAdmin) => void): void {
    this.hasAdminChanges = true;
    this.state.command(this.nowMs, run);
  }

  changeSlot(run: (admin: ClusterAdmin) => void): void {
    this.moves.requireNone();
    this.store.expectSlotChanges();
    this.state.command(this.nowMs, run);
    this.store.saveIfStale();
  }

  beforeTakingSlots(run: () => void): void {
    if (this.shared === undefined) run();
    else this.shared.beforeTakingSlots(run);
  }

  reset(isHard: boolean): void {
    this.change((admin) => admin.reset(isHard));
    if (this.shared !== undefined || this.store.definitions !== '') this.definitions.reset();
  }

  saveConfig(): void {
    if (this.store.checkpoint()) return;
    throw new ReplyError(`ERR error saving the cluster node config: ${this.store.failure}`);
  }

  explain(): string[] {
    return this.explainer.sentences();
  }

  problems(): ClusterProblem[] {
    return this.explainer.problems();
  }

  publish(channel: Uint8Array, message: Uint8Array, kind: 'channel' | 'shard'): void {
    this.state.publish(channel, message, kind === 'shard');
  }

  get secretChecksum(): number {
    const secret = Buffer.from(this.state.view.secret);
    return crc16(secret, 0, secret.length);
  }

  dropPackets(type: number): void {
    this.bus.dropped = PACKET_TYPES[type];
  }

  killLinks(id: string, direction: LinkDirection): void {
    const { inbound, link } = this.reports.node(id);
    if (direction !== 'to') (inbound as BusConnection | undefined)?.fail();
    if (direction !== 'from') (link as BusConnection | undefined)?.fail();
  }
}
