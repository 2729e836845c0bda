/** The connections between the nodes of a deployment. Each is a `Wire`, which a partition or a pause blocks. */
import type { Dial } from '../../server/network/dial.js';
import { nextTurn, until } from '../until.js';
import { LoopbackProbe } from './loopback-probe.js';
import type { Member } from './member.js';
import { Wire } from './wire.js';

/** One round for a node to read a request, and one for its peer to read the reply. */
const QUIET_ROUNDS = 2;
/** Replication never falls silent while a client keeps writing. */
const MAX_ROUNDS = 20;
const CONNECT_TIMEOUT_MS = 30_000;

export class Network {
  private readonly wires = new Set<Wire>();
  private readonly probe = new LoopbackProbe();
  /** The number of events that all wires have delivered. */
  private events = 0;

  constructor(private readonly nodes: readonly Member[]) {}

  /** Wraps a node's `Dial`, so that its connections to the other nodes are wires. */
  dialOf(from: Member, sockets: Dial): Dial {
    return (target, onReady) => {
      const to = this.nodes.find(({ ports }) => Object.values(ports).includes(target.port));
      if (to === undefined) return sockets(target, onReady);
      const wire = new Wire((onOpen) => sockets(target, onOpen), {
        onReady,
        onEvent: () => this.events++,
        isBlocked: () =>
          from.unreachable.has(to) || from.state === 'paused' || to.state === 'paused',
      });
      this.wires.add(wire);
      return wire.on('close', () => this.wires.delete(wire));
    };
  }

  /** Delivers what was held on wires that are no longer blocked. */
  unblock(): void {
    for (const wire of [...this.wires]) wire.releaseHeld();
  }

  /**
   * Resolves when the nodes have read and answered each other's messages. A test moves the clock only after
   * that, so simulated timeouts cannot overtake real I/O, however slow the machine is.
   */
  async drain(): Promise<void> {
    for (let round = 0, quiet = 0; quiet < QUIET_ROUNDS && round < MAX_ROUNDS; round++) {
      const { events } = this;
      await until(() => this.connecting(), CONNECT_TIMEOUT_MS);
      await this.probe.poll();
      await nextTurn();
      quiet = this.events === events ? quiet + 1 : 0;
    }
  }

  /**
   * Like `drain`, and continues while replicas make progress with what the master of a synchronous group has
   * written so far. A large `restore` takes many rounds.
   */
  async deliver(): Promise<void> {
    await this.drain();
    for (const master of this.nodes.filter(({ server }) => server.leadsGroup)) {
      const goal = master.core.replication.offset;
      const missingBytes = () =>
        this.nodes
          .filter((node) => node.follows(master))
          .reduce((sum, { core }) => sum + Math.max(0, goal - core.replication.offset), 0);
      let before = Number.POSITIVE_INFINITY;
      while (missingBytes() > 0 && missingBytes() < before) {
        before = missingBytes();
        await this.drain();
      }
    }
  }

  close(): void {
    this.probe.close();
  }

  private connecting(): string | undefined {
    for (const wire of this.wires) if (wire.isConnecting) return 'a node is still connecting';
    return undefined;
  }
}
