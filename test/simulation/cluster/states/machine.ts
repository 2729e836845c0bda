/**
 * A node's real state machine and nodes.conf, with a minimal environment. Its data is one number: a
 * master's offset increases with each tick, and a replica copies it while it can reach its master.
 */
import type { Packet } from '../../../../src/cluster/bus/packet.js';
import { readNodes, writeNodes } from '../../../../src/cluster/nodes-file.js';
import type { Admin } from '../../../../src/cluster/state/admin.js';
import type { ClusterNode } from '../../../../src/cluster/state/cluster-node.js';
import { ClusterState } from '../../../../src/cluster/state/cluster-state.js';
import type {
  ClusterOutputs,
  ClusterSettings,
  ServerFacts,
} from '../../../../src/cluster/state/outside.js';
import { isSameMap } from '../../../../src/cluster/state/slot-map.js';
import type { ClusterView } from '../../../../src/cluster/state/view.js';
import { ReplyError } from '../../../../src/resp/reply-error.js';
import { EPOCH_MS } from '../../clock.js';
import type { Fault, Target } from '../../faults.js';
import type { Draws } from '../../random.js';
import type { Host } from '../../world.js';
import type { Layout } from '../layout.js';
import { OneFile } from './file.js';
import type { Wire, Wires } from './wires.js';

export const TICK_MS = 100;
/** The monotonic clock does not begin at 0. */
const UPTIME_MS = 60_000;

/** An observer of the machines. */
export interface Watcher {
  started(machine: Machine): void;
  ticked(machine: Machine): void;
  changed(machine: Machine): void;
  sent(machine: Machine, packet: Packet, to: Machine): void;
  logged(machine: Machine, text: string): void;
}

export class Machine implements Target, ClusterOutputs, ServerFacts {
  state!: ClusterState;
  ip: string;
  readonly disk: OneFile;
  readonly wires = new Set<Wire>();
  offset = 0;
  hasMastersData = false;
  masterSeenMs: number | undefined = undefined;
  /** Slots that it has keys of. */
  readonly keys = new Set<number>();
  /** The time of the last packet from each machine. */
  readonly heardMs: number[] = [];
  /** The packet being processed. */
  packet: Packet | undefined = undefined;
  isInCommand = false;
  /** Whether it must not be restarted. */
  staysDown = false;
  /** If nonzero, the power fails for this long during the next save. */
  tearsForMs = 0;
  tornSaves = 0;
  watcher: Watcher | undefined = undefined;
  /** Called with each new `state`. */
  onMade: () => void = () => {};
  undergoes: (fault: Fault) => void = () => {};
  /** Whether it stands for a Redis node, which takes no part in respd's extensions. */
  speaksAsRedis = false;
  /** Transforms outgoing packets. */
  translate: (packet: Packet) => Packet = (packet) => this.detached(packet);
  /** The address that it replicates from. */
  masterIp: string | undefined = undefined;
  private pausedUntilMs = 0;
  private sentSlots = new Uint8Array(0);
  private readonly draws: Draws;

  constructor(
    private readonly network: Wires,
    readonly host: Host,
    private readonly layout: Layout,
    readonly settings: ClusterSettings,
  ) {
    this.ip = host.address;
    this.draws = host.world.draws(`machine ${host.name}`);
    this.disk = new OneFile(layout.fileOf(host), host.world.draws(`disk ${host.name}`));
    network.machines.push(this);
  }

  get view(): ClusterView {
    return this.state.view;
  }

  get id(): string {
    return this.view.myself.id;
  }

  get nowMs(): number {
    return UPTIME_MS + this.host.world.nowUs / 1000;
  }

  get isAwake(): boolean {
    return this.host.isUp && this.host.busyUntilUs <= this.host.world.nowUs;
  }

  get acceptsWrites(): boolean {
    const { isUp, myself } = this.view;
    return isUp && myself.isVoter && this.isAwake && this.nowMs >= this.pausedUntilMs;
  }

  owns(slot: number): boolean {
    return this.view.slots.ownerOf(slot) === this.view.myself;
  }

  serves(slot: number): boolean {
    return this.owns(slot) && !this.view.isDisputed(slot);
  }

  // ---- lifecycle

  start(): void {
    const { disk, host } = this;
    if (this.staysDown || host.isUp) return;
    host.starts();
    this.state = new ClusterState(this, this, this.settings);
    this.view.nowMs = this.nowMs;
    if (disk.text !== '') readNodes(disk.text, this.view);
    this.pausedUntilMs = 0;
    this.follow(this.view.myself.master);
    this.onMade();
    this.watcher?.started(this);
    host.world.after(this.draws.below(TICK_MS * 1000), host, 'tick', this.tick);
  }

  dies(isPowerFailure: boolean): void {
    const { host } = this;
    if (!host.isUp) return;
    host.dies(isPowerFailure, () => {
      for (const wire of this.wires) this.network.close(wire);
    });
    if (isPowerFailure) this.disk.powerFails();
  }

  startsAfter(ms: number): void {
    this.host.world.after(ms * 1000, undefined, 'start', () => this.start());
  }

  private readonly tick = (): void => {
    this.host.world.after(TICK_MS * 1000, this.host, 'tick', this.tick);
    this.replicate();
    this.state.tick(this.nowMs);
    if (this.acceptsWrites) this.offset++;
    if (this.host.isUp) this.watcher?.ticked(this);
  };

  private replicate(): void {
    const { host, masterIp, network } = this;
    if (masterIp === undefined) return;
    const master = network.machines.find(({ ip }) => ip === masterIp);
    if (!master?.isAwake || !network.isSound(host, master.host)) return;
    // As the handshake does, with CLUSTER MYID.
    if (master.id !== this.view.shardMaster.id) return;
    this.offset = master.offset;
    this.hasMastersData = true;
    this.masterSeenMs = this.nowMs;
  }

  receive(packet: Packet, wire: Wire): void {
    const { configEpoch, currentEpoch } = packet.header;
    const from = wire.peer.host;
    this.host.world.note(
      this.host,
      currentEpoch,
      () => `<- ${from.name} ${packet.type}, epoch ${configEpoch} of ${currentEpoch}`,
    );
    this.heardMs[from.index] = this.nowMs;
    this.packet = packet;
    this.state.receive(packet, wire, this.nowMs);
    this.packet = undefined;
  }

  /** An admin's command. @returns whether it was answered with OK */
  command(name: string, run: (admin: Admin) => void): boolean {
    if (!this.isAwake) return false;
    this.host.world.milestone(this.host, `CLUSTER ${name}`);
    this.host.world.runsOn(this.host);
    this.isInCommand = true;
    try {
      this.state.command(this.nowMs, run);
      return this.host.isUp;
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      this.log('warning', error.text);
      return false;
    } finally {
      this.isInCommand = false;
    }
  }

  /** Claims slots under a new epoch without a ballot, as other servers do at the end of an import. */
  takesSlots(slots: readonly number[], aboveEpoch: number): boolean {
    return this.command(`takes ${slots[0]}-${slots.at(-1)}`, (admin) => {
      admin['checkOwner']();
      admin['claim'](slots, Math.max(this.view.currentEpoch, aboveEpoch) + 1);
    });
  }

  // ---- ClusterOutputs. After a torn save the state finishes its current input, but its output is
  // dropped.

  connect(node: ClusterNode, name: string): Wire {
    const wire = this.network.dial(this, node, name);
    if (!this.host.isUp) this.network.close(wire);
    return wire;
  }

  disconnect(wire: Wire): void {
    this.network.close(wire);
  }

  send(wire: Wire, packet: Packet): void {
    if (!wire.isOpen) return;
    this.watcher?.sent(this, packet, wire.peer.machine);
    this.network.carry(wire, this.translate(packet));
  }

  /**
   * Copies a packet's slot bitmaps, which the state owns and may change while the packet is in
   * flight.
   */
  detached(packet: Packet): Packet {
    const header: { slots: Uint8Array } = packet.header;
    if (!isSameMap(this.sentSlots, header.slots)) this.sentSlots = header.slots.slice();
    header.slots = this.sentSlots;
    return packet.type === 'update' ? { ...packet, slots: packet.slots.slice() } : packet;
  }

  save(isUrgent: boolean): boolean {
    const { disk, host } = this;
    if (!host.isUp || !disk.write(writeNodes(this.view))) return false;
    if (!isUrgent) return true;
    if (this.tearsForMs > 0) {
      this.dies(true);
      this.startsAfter(this.tearsForMs);
      this.tearsForMs = 0;
      this.tornSaves++;
      return false;
    }
    disk.sync();
    host.world.spentUs += disk.syncUs;
    return true;
  }

  follow(master: ClusterNode | undefined): void {
    this.masterIp = master?.ip;
    this.hasMastersData = false;
  }

  dropSlots(slots: readonly number[]): void {
    if (!this.view.myself.isMaster) return;
    for (const slot of this.keys) if (slots.includes(slot)) this.keys.delete(slot);
  }

  dropAll(): void {
    this.keys.clear();
  }

  pauseWrites(untilMs: number): void {
    this.pausedUntilMs = untilMs;
  }

  resumeWrites(): void {
    this.pausedUntilMs = 0;
  }

  changed(): void {
    if (this.host.isUp) this.watcher?.changed(this);
  }

  log(_level: string, text: string): void {
    if (!this.host.isUp) return;
    this.host.world.note(this.host, 0, () => `* ${this.layout.named(text)}`);
    this.watcher?.logged(this, text);
  }

  // ---- ServerFacts

  hasKeys(): boolean {
    return this.keys.size > 0;
  }

  keysIn(slot: number): number {
    return Number(this.keys.has(slot));
  }

  random(): number {
    return this.draws.fraction();
  }

  newId(): string {
    return this.draws.id();
  }

  unixMs(monotonicMs: number): number {
    return EPOCH_MS + monotonicMs + this.host.wallOffsetMs;
  }
}
