/**
 * The faults of a run. The list is generated in advance, so it can be shrunk without changing
 * anything else.
 * Each seed has its own subset of kinds, fault rate and fault duration: some bugs need many faults
 * at once, others need time between them.
 */
import type { Network } from './network.js';
import { Draws } from './random.js';
import type { Host } from './world.js';

export type FaultKind =
  /** A partition between two machines … */
  | 'cut'
  /** … or in one direction only. */
  | 'half'
  /** Latency increases up to 2,000-fold. */
  | 'slow'
  /** One machine is partitioned from all others. */
  | 'isolate'
  /** Connections between two machines are reset; both stay up. */
  | 'reset'
  /** They are half-open: they stay silent for good, while new ones work. */
  | 'silence'
  /** One machine cannot connect to the other, which can connect to it. */
  | 'refuse'
  /** A server restarts, perhaps without its data: see restarts.ts. */
  | 'restart'
  /** A master is down until Sentinels have replaced it. An admin fails over when it is back. */
  | 'failback'
  /** The process is killed. */
  | 'kill'
  /** A power failure: unsynced data is partly or completely lost. */
  | 'power'
  /** The process is paused. */
  | 'sleep'
  /** The wall clock jumps by up to 10 s either way. */
  | 'jump'
  /** The disk is full. */
  | 'full'
  /** nodes.conf cannot be written for the rest of the run, even after all other faults have ended. */
  | 'fill'
  /** A sync takes up to half a second. */
  | 'lag'
  /** No background sync finishes. */
  | 'hang'
  /** The server restarts with a damaged AOF. */
  | 'damage'
  /** Its `appendfsync` is changed. */
  | 'policy'
  /** A member of another group of the same name is told to follow it. */
  | 'stranger'
  /** Some fsyncs fail, and the data that they should have written never reaches the disk. */
  | 'unsynced'
  /** Other file operations fail. */
  | 'eio'
  /** One file of the AOF is deleted, or all are. */
  | 'delete'
  /** The server is asked to shut down. If it does, the power fails. */
  | 'stop'
  /** Syncs are slow, and the power fails as soon as WAITAOF has confirmed a write. */
  | 'confirmed'
  /** This server is promoted to master. */
  | 'lead'
  /** It is told to follow any member of its group. */
  | 'repoint'
  /** The power of all members fails at once. */
  | 'blackout'
  /** Another fault follows directly on a step of a group's handshake. */
  | 'ambush'
  /** A sequence of faults: see group/stories.ts. */
  | 'story'
  /** The power fails during the next save. */
  | 'torn'
  /** Two servers come back with new addresses, or with each other's. */
  | 'move'
  /** One server comes back with a new address. */
  | 'renumber'
  /** A server dies, and another one restarts at its address. The first comes back later, at the other's. */
  | 'reuse'
  /** Two masters claim the same slots under the same epoch, and their disks may fill up right then. */
  | 'tie'
  /** An admin fails over to a cluster node, … */
  | 'failover'
  /** … migrates slots to it, … */
  | 'reshard'
  /** … does so with a partition at one of the migration's steps, … */
  | 'split'
  /** … does so between two partitions of its shard, … */
  | 'absence'
  /** … or removes it permanently. */
  | 'forget'
  /** A node without slots is reset, used on its own, and added to the cluster. */
  | 'join'
  /** The folders of a cluster's nodes are copied. */
  | 'backup'
  /** One shard is restored from that copy, … */
  | 'restore'
  /** … or all are, at once or in turn. */
  | 'rollback';

export interface Fault {
  readonly kind: FaultKind;
  readonly atMs: number;
  readonly forMs: number;
  /** The index of the affected server. */
  readonly a: number;
  /** For faults between two machines: the index of the other, a server or a client. */
  readonly b: number;
  /** How much, 0 to 1. */
  readonly size: number;
}

/** A server that faults can harm. */
export interface Target {
  readonly host: Host;
  readonly disk: { freeBytes: number; syncUs: number; isHung?: boolean; heal(): void };
  start(): void;
  dies(isPowerFailure: boolean): void;
  leads?(): void;
  /** Injects scenario-specific faults. */
  undergoes?(fault: Fault): void;
}

const KIND_CHANCE = 0.5;
const GAPS_MS = [200, 1000, 3000];
const LENGTHS_MS = [50, 500, 3000];
const SLOWEST = 2000;
const JUMP_MS = 20_000;
const LAST_FREE_BYTES = 100;
const LONGEST_SYNC_US = 500_000;
const TAKES_TWO: readonly FaultKind[] = [
  'cut',
  'half',
  'slow',
  'reset',
  'silence',
  'refuse',
  'move',
  'reuse',
  'tie',
];

/** The possible faults and their targets. */
export interface FaultRange {
  readonly faultKinds: readonly FaultKind[];
  readonly servers: number;
  /** Where a seed has only some of the servers: how many. */
  serversOf?(seed: number): number;
  readonly clients: number;
  /** How long new faults keep starting. */
  readonly lengthMs: number;
  /** Changes the drawn faults to ones that harm this scenario more. */
  sharpen?(faults: readonly Fault[], draws: Draws): Fault[];
}

/** The servers' machines, and then the clients'. */
export function machineNames({ clients, servers }: FaultRange): string[] {
  const numbered = (letter: string, length: number) =>
    Array.from({ length }, (_, i) => `${letter}${i + 1}`);
  return [...numbered('n', servers), ...numbered('c', clients)];
}

export function drawFaults(seed: number, range: FaultRange): Fault[] {
  const { clients, faultKinds, lengthMs } = range;
  const servers = range.serversOf?.(seed) ?? range.servers;
  const draws = new Draws(seed, 'faults');
  const kinds = faultKinds.filter(() => draws.chance(KIND_CHANCE));
  const gapMs = draws.pick(GAPS_MS);
  const meanMs = draws.pick(LENGTHS_MS);
  const faults: Fault[] = [];
  if (kinds.length === 0) return faults;
  for (let atMs = draws.about(gapMs); atMs < lengthMs; atMs += draws.about(gapMs)) {
    const a = draws.below(servers);
    faults.push({
      kind: draws.pick(kinds),
      atMs: Math.round(atMs),
      forMs: Math.round(1 + draws.about(meanMs)),
      a,
      b: (a + draws.between(1, servers + clients - 1)) % (servers + clients),
      size: draws.fraction(),
    });
  }
  return range.sharpen?.(faults, draws) ?? faults;
}

export function describeFault(fault: Fault, names: readonly string[]): string {
  const { kind, atMs, forMs, a, b } = fault;
  const other = TAKES_TWO.includes(kind) ? ` - ${names[b]}` : '';
  return `${kind} ${names[a]}${other} at ${atMs} ms for ${forMs} ms`;
}

export class Faults {
  /** The functions that end the active faults. */
  private readonly ends = new Set<() => void>();

  constructor(
    private readonly network: Network,
    private readonly targets: readonly Target[],
    /** All machines: the servers', and then the clients'. */
    private readonly hosts: readonly Host[],
  ) {}

  /** Schedules the faults, relative to `fromUs`. */
  schedule(faults: readonly Fault[], fromUs: number): void {
    const { world } = this.network;
    for (const fault of faults) {
      world.at(fromUs + fault.atMs * 1000, undefined, 'fault', () => this.begin(fault));
    }
  }

  /** Ends all faults and restarts the servers that are down. */
  heal(): void {
    for (const end of [...this.ends]) end();
    for (const target of this.targets) if (!target.host.isUp) target.start();
  }

  private begin(fault: Fault): void {
    const { hosts, targets } = this;
    const { world } = this.network;
    const names = hosts.map(({ name }) => name);
    world.milestone(undefined, `--- ${describeFault(fault, names)}`);
    this.endAfter(fault.forMs, this.harm(fault, targets[fault.a]!, hosts[fault.b]!));
  }

  /** Cuts the paths from the first to the second machine of each pair. @returns an earlier end */
  cutFor(ms: number, ways: readonly [Host, Host][]): () => void {
    return this.endAfter(ms, this.cut(...ways));
  }

  private endAfter(ms: number, repair: () => void): () => void {
    const { world } = this.network;
    const end = () => {
      if (this.ends.delete(end)) repair();
    };
    this.ends.add(end);
    world.after(ms * 1000, undefined, 'mend', end);
    return end;
  }

  /** Injects a fault. @returns a function that ends it */
  private harm(fault: Fault, target: Target, other: Host): () => void {
    const { kind, forMs, size } = fault;
    const { hosts, network } = this;
    const { disk, host } = target;
    switch (kind) {
      case 'cut':
        return this.cut([host, other], [other, host]);
      case 'half':
        return this.cut(size < 0.5 ? [host, other] : [other, host]);
      case 'isolate':
        return this.cut(
          ...hosts.flatMap((each): [Host, Host][] =>
            each === host
              ? []
              : [
                  [host, each],
                  [each, host],
                ],
          ),
        );
      case 'slow': {
        const path = network.path(host, other);
        path.slowness = 1 + size * size * SLOWEST;
        return () => path.heal();
      }
      case 'reset':
        network.reset(host, other);
        return () => {};
      case 'silence':
        network.silence(host, other);
        return () => {};
      case 'refuse': {
        const path = network.path(host, other);
        path.refuses = true;
        network.reset(host, other);
        return () => {
          path.refuses = false;
        };
      }
      case 'kill':
      case 'power':
        target.dies(kind === 'power');
        return () => {
          if (!host.isUp) target.start();
        };
      case 'sleep':
        host.sleeps(forMs);
        return () => {};
      case 'jump':
        host.wallOffsetMs += Math.round((size - 0.5) * JUMP_MS);
        return () => {};
      case 'full':
        disk.freeBytes = Math.floor(size * LAST_FREE_BYTES);
        return () => disk.heal();
      case 'lead':
        target.leads?.();
        return () => {};
      case 'unsynced':
      case 'eio':
        target.undergoes?.(fault);
        return () => disk.heal();
      case 'hang':
        disk.isHung = true;
        return () => disk.heal();
      case 'lag':
        disk.syncUs = size * LONGEST_SYNC_US;
        return () => disk.heal();
      default:
        target.undergoes?.(fault);
        return () => {};
    }
  }

  private cut(...ways: readonly [Host, Host][]): () => void {
    const paths = ways.map(([from, to]) => this.network.path(from, to));
    for (const path of paths) path.isCut = true;
    return () => {
      for (const path of paths) path.heal();
    };
  }
}
