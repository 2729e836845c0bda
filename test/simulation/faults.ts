/**
 * What goes wrong in a run: a list, drawn before it begins, so that it can be shortened without changing
 * anything else.
 *
 * Each seed has its own selection of kinds, its own haste and its own patience: some faults are found only
 * where many come at once, others where there is time between them.
 */
import type { Network } from './network.js';
import { Draws } from './random.js';
import type { Host } from './world.js';

export type FaultKind =
  /** Nothing goes through between two machines … */
  | 'cut'
  /** … or only one way. */
  | 'half'
  /** What goes through takes up to 2,000 times as long. */
  | 'slow'
  /** Nothing goes through between one machine and all others. */
  | 'isolate'
  /** Connections between two machines break; both live. */
  | 'reset'
  /** The process is killed. */
  | 'kill'
  /** The machine loses its power: what was not synced is gone, or half of it. */
  | 'power'
  /** The process stands still. */
  | 'sleep'
  /** The date is set, up to 10 s either way. */
  | 'jump'
  /** There is no room left on the disk. */
  | 'full'
  /** nodes.conf cannot be written for the rest of the run, even after all other faults have ended. */
  | 'fill'
  /** A sync takes up to half a second. */
  | 'lag'
  /** This server is to be the master. */
  | 'lead'
  /** The power fails during the next save. */
  | 'torn'
  /** Two servers come back with new addresses, or with each other's. */
  | 'move'
  /** A server dies, and another one restarts at its address. The first comes back later, at the other's. */
  | 'reuse'
  /** Two masters claim the same slots under the same epoch, and their disks may fill up right then. */
  | 'tie'
  /** An admin has a node of a cluster take its master's place, … */
  | 'failover'
  /** … moves slots to it, … */
  | 'reshard'
  /** … or takes it out for good. */
  | 'forget';

export interface Fault {
  readonly kind: FaultKind;
  readonly atMs: number;
  readonly forMs: number;
  /** Number of the server that it harms. */
  readonly a: number;
  /** Where it takes two: number of the other machine, a server or a client's. */
  readonly b: number;
  /** How much, 0 to 1. */
  readonly size: number;
}

/** A server that faults can harm. */
export interface Target {
  readonly host: Host;
  readonly disk: { freeBytes: number; syncUs: number; heal(): void };
  start(): void;
  dies(isPowerFailure: boolean): void;
  leads?(): void;
  /** Faults that only its scenario knows how to bring about. */
  undergoes?(fault: Fault): void;
}

const KIND_CHANCE = 0.5;
const GAPS_MS = [200, 1000, 3000];
const LENGTHS_MS = [50, 500, 3000];
const SLOWEST = 2000;
const JUMP_MS = 20_000;
const LAST_FREE_BYTES = 100;
const LONGEST_SYNC_US = 500_000;
const TAKES_TWO: readonly FaultKind[] = ['cut', 'half', 'slow', 'reset', 'move', 'reuse', 'tie'];

/** What can go wrong, and with whom. */
export interface FaultRange {
  readonly faultKinds: readonly FaultKind[];
  readonly servers: number;
  /** Where a seed has only some of the servers: how many. */
  serversOf?(seed: number): number;
  readonly clients: number;
  /** For how long new ones come. */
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
  /** What ends each fault that goes on. */
  private readonly ends = new Set<() => void>();

  constructor(
    private readonly network: Network,
    private readonly targets: readonly Target[],
    /** All machines: the servers', and then the clients'. */
    private readonly hosts: readonly Host[],
  ) {}

  /** Has them come, from `fromUs` on. */
  schedule(faults: readonly Fault[], fromUs: number): void {
    const { world } = this.network;
    for (const fault of faults) {
      world.at(fromUs + fault.atMs * 1000, undefined, 'fault', () => this.begin(fault));
    }
  }

  /** All are over, and who is down is started. */
  heal(): void {
    for (const end of [...this.ends]) end();
    for (const target of this.targets) if (!target.host.isUp) target.start();
  }

  private begin(fault: Fault): void {
    const { hosts, targets } = this;
    const { world } = this.network;
    const names = hosts.map(({ name }) => name);
    world.milestone(undefined, `--- ${describeFault(fault, names)}`);
    const repair = this.harm(fault, targets[fault.a]!, hosts[fault.b]!);
    const end = () => {
      if (this.ends.delete(end)) repair();
    };
    this.ends.add(end);
    world.after(fault.forMs * 1000, undefined, 'mend', end);
  }

  /** @returns what ends it */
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
      case 'torn':
      case 'fill':
      case 'move':
      case 'reuse':
      case 'tie':
      case 'failover':
      case 'reshard':
      case 'forget':
        target.undergoes?.(fault);
        return () => {};
      case 'lag':
        disk.syncUs = size * LONGEST_SYNC_US;
        return () => disk.heal();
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
