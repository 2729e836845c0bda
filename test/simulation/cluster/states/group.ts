/** The state machines of one cluster, in a world. */
import type { Packet } from '../../../../src/cluster/bus/packet.js';
import type { ClusterSettings } from '../../../../src/cluster/state/outside.js';
import type { SlotRange } from '../../../../src/server/api/cluster/slot-moves.js';
import { BUS_PORT, SERVER_PORT } from '../../ports.js';
import type { World } from '../../world.js';
import { Layout, TIMEOUT_MS } from '../layout.js';
import { Machine, TICK_MS } from './machine.js';
import { Wires } from './wires.js';

const SHORT_RANGE = 20;

export class Group {
  readonly network: Wires;
  readonly layout: Layout;
  readonly machines: readonly Machine[];
  /** Slots that always move together. Each master begins with three: one slot, a few, and the rest. */
  readonly parcels: SlotRange[] = [];
  /** The first slot of each parcel, which represents the others. */
  readonly slots: readonly number[];

  constructor(
    readonly world: World,
    nodes: number,
    masters: number,
    settings: Partial<ClusterSettings> = {},
  ) {
    const hosts = Array.from({ length: nodes }, (_, i) => world.host(`n${i + 1}`));
    this.network = new Wires(world);
    this.layout = new Layout(hosts, masters);
    this.machines = hosts.map(
      (host) =>
        new Machine(
          this.network,
          host,
          this.layout,
          Object.assign(settingsOf(host.name), settings),
        ),
    );
    for (let master = 0; master < masters; master++) {
      const from = this.layout.firstSlotOf(master);
      this.parcels.push(
        { from, to: from },
        { from: from + 1, to: from + SHORT_RANGE },
        { from: from + SHORT_RANGE + 1, to: this.layout.firstSlotOf(master + 1) - 1 },
      );
    }
    this.slots = this.parcels.map(({ from }) => from);
  }

  get live(): Machine[] {
    return this.machines.filter(({ host }) => host.isUp);
  }

  withId(id: string | undefined): Machine | undefined {
    return this.machines.find((machine) => machine.id === id);
  }

  start(): void {
    for (const machine of this.machines) machine.start();
  }

  run(ms: number): void {
    this.world.runPlain(this.world.nowUs + ms * 1000);
  }

  /** @returns false if the condition did not hold within the limit */
  runUntil(holds: () => boolean, limitMs: number): boolean {
    for (let ms = 0; ms < limitMs && this.world.failure === undefined; ms += TICK_MS) {
      this.run(TICK_MS);
      if (holds()) return true;
    }
    return false;
  }
}

/**
 * Makes a node send packets like Redis 7.0: without respd's flag and extension, and without shard
 * IDs.
 */
export function speakAsRedis70(machine: Machine): void {
  machine.speaksAsRedis = true;
  machine.translate = (sent): Packet => {
    const packet = machine.detached(sent);
    Object.assign(packet.header, { isRespd: false });
    if (!('extensions' in packet)) return packet;
    return { ...packet, extensions: { hostname: packet.extensions.hostname } };
  };
}

function settingsOf(hostname: string): ClusterSettings {
  return {
    nodeTimeoutMs: TIMEOUT_MS,
    manualFailoverTimeoutMs: 5000,
    pingIntervalMs: 0,
    replicaPingPeriodMs: 10_000,
    validityFactor: 10,
    migrationBarrier: 1,
    allowsMigration: true,
    needsFullCoverage: true,
    neverFailsOver: false,
    usesTls: false,
    announced: { ip: '', port: SERVER_PORT, tlsPort: 0, busPort: BUS_PORT, hostname, nodeName: '' },
  };
}
