/**
 * A deterministic simulation of machines in one process: the same seed gives the same run, byte for
 * byte.
 * It is a single event queue, ordered by time and then by creation. An event belongs to a machine
 * or to the world (a packet in flight, a fault). The time that a machine's event takes delays its
 * later events. The invariants are checked after every event.
 *
 *     queue ──> event ──> its promises and ticks ──> checks ──> the next event
 *
 * A server must get its time, timers, sockets, files and random numbers from the world, so that
 * nothing depends on the real machine's speed.
 */
import { Draws, hashText, mix } from './random.js';
import type { Trace } from './trace.js';

export interface SimulatedEvent {
  atUs: number;
  readonly order: number;
  readonly host: Host | undefined;
  /** The machine's `life` when it was made. */
  readonly life: number;
  readonly what: string;
  readonly run: () => void;
  isCancelled: boolean;
}

/** A violated invariant. The message starts with the rule's name: `R2: …`. */
export class Violation extends Error {}

/** A machine with one process. */
export class Host {
  /** Counts its processes: events of an earlier one are dropped. */
  life = 0;
  isUp = false;
  hasPower = true;
  /** It is busy or paused until then, and its events wait. */
  busyUntilUs = 0;
  /** The error of its wall clock. */
  wallOffsetMs = 0;
  address: string;
  /** The intervals in which it was paused, in µs. */
  private readonly sleepTimes: (readonly [number, number])[] = [];

  constructor(
    readonly world: World,
    readonly name: string,
    readonly index: number,
  ) {
    this.address = `10.0.0.${index + 1}`;
  }

  /** A new process begins. */
  starts(): void {
    this.life++;
    this.isUp = true;
    this.hasPower = true;
    this.busyUntilUs = 0;
    this.world.milestone(this, 'starts');
  }

  /** Its process is killed, or it loses its power. @param closeAll ends the connections of that process */
  dies(isPowerFailure: boolean, closeAll: () => void): void {
    this.world.milestone(this, isPowerFailure ? 'POWER FAILS' : 'is KILLED');
    this.hasPower = !isPowerFailure;
    closeAll();
    this.isUp = false;
    this.life++;
  }

  /** Pauses its process. */
  sleeps(ms: number): void {
    const { nowUs } = this.world;
    this.busyUntilUs = Math.max(this.busyUntilUs, nowUs + ms * 1000);
    this.sleepTimes.push([nowUs, this.busyUntilUs]);
  }

  /**
   * @returns the time from which its process has run for `awakeUs` by `atUs`, not counting pauses
   */
  awakeSince(atUs: number, awakeUs: number): number {
    let sinceUs = atUs - awakeUs;
    for (const [fromUs, untilUs] of [...this.sleepTimes].reverse()) {
      if (untilUs > sinceUs) sinceUs -= Math.min(untilUs, atUs) - fromUs;
    }
    return sinceUs;
  }
}

export class World {
  nowUs = 0;
  /** The machine time that the current event has used so far. */
  spentUs = 0;
  events = 0;
  /** A hash of the whole run, equal for identical runs. */
  hash = 0;
  failure: Error | undefined = undefined;
  readonly hosts: Host[] = [];
  readonly checks: (() => void)[] = [];
  private readonly queue: SimulatedEvent[] = [];
  private made = 0;
  /** The host that the current event's time is charged to. */
  private current: Host | undefined = undefined;

  /** @param trace takes the lines of a run that somebody wants to read */
  constructor(
    readonly seed: number,
    readonly trace?: Trace,
  ) {}

  draws(purpose: string): Draws {
    return new Draws(this.seed, purpose);
  }

  host(name: string): Host {
    const host = new Host(this, name, this.hosts.length);
    this.hosts.push(host);
    return host;
  }

  at(atUs: number, host: Host | undefined, what: string, run: () => void): SimulatedEvent {
    const order = this.made++;
    const event = { atUs, order, host, life: host?.life ?? 0, what, run, isCancelled: false };
    this.push(event);
    return event;
  }

  /** @param us from now on, as the event that runs sees it */
  after(us: number, host: Host | undefined, what: string, run: () => void): SimulatedEvent {
    return this.at(this.nowUs + this.spentUs + us, host, what, run);
  }

  /** Adds a value to the run's hash. @param text called only when tracing */
  note(host: Host | undefined, value: number, text: () => string): void {
    this.record(host, value, text, false);
  }

  /** Like `note`, for a major event. */
  milestone(host: Host | undefined, text: string): void {
    this.record(host, hashText(text), () => text, true);
  }

  private record(host: Host | undefined, value: number, text: () => string, isMilestone: boolean) {
    this.hash = mix(this.hash, value);
    this.trace?.add(this.nowUs + this.spentUs, host?.name ?? '', text(), isMilestone);
  }

  /** Charges the rest of the current event to this host. */
  runsOn(host: Host): void {
    this.current = host;
  }

  /** Runs what comes before `untilUs`, or until something is violated. */
  async run(untilUs: number): Promise<void> {
    while (this.runNext(untilUs)) {
      await settled();
      this.check();
    }
    this.nowUs = Math.max(this.nowUs, untilUs);
  }

  /** Like `run`, for scenarios that use no promises or ticks. */
  runPlain(untilUs: number): void {
    while (this.runNext(untilUs)) this.check();
    this.nowUs = Math.max(this.nowUs, untilUs);
  }

  /** Records a failure; only the first is kept. */
  fail(error: unknown): void {
    this.failure ??= error instanceof Error ? error : new Error(String(error));
  }

  /** What is thrown is a failure of the run. */
  attempt(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.fail(error);
    }
  }

  private runNext(untilUs: number): boolean {
    for (;;) {
      const next = this.queue[0];
      if (next === undefined || next.atUs > untilUs || this.failure !== undefined) return false;
      this.pop();
      const { host } = next;
      if (next.isCancelled || (host !== undefined && next.life !== host.life)) continue;
      if (host !== undefined && host.busyUntilUs > next.atUs) {
        next.atUs = host.busyUntilUs;
        this.push(next);
        continue;
      }
      this.begin(next);
      return true;
    }
  }

  private begin(event: SimulatedEvent): void {
    const { atUs, host, run, what } = event;
    this.nowUs = atUs;
    this.spentUs = 0;
    this.current = host;
    this.events++;
    this.hash = mix(this.hash, mix(atUs | 0, (host?.index ?? -1) + hashText(what)));
    this.attempt(run);
  }

  private check(): void {
    const { current, nowUs, spentUs } = this;
    if (current !== undefined && spentUs > 0) {
      current.busyUntilUs = Math.max(current.busyUntilUs, nowUs + spentUs);
    }
    this.attempt(() => {
      for (const check of this.checks) check();
    });
  }

  // ---- the queue: a binary heap

  private push(event: SimulatedEvent): void {
    const { queue } = this;
    let i = queue.length;
    while (i > 0) {
      const up = (i - 1) >> 1;
      if (!isBefore(event, queue[up]!)) break;
      queue[i] = queue[up]!;
      i = up;
    }
    queue[i] = event;
  }

  private pop(): void {
    const { queue } = this;
    const last = queue.pop()!;
    if (queue.length === 0) return;
    let i = 0;
    for (;;) {
      let child = 2 * i + 1;
      if (child >= queue.length) break;
      if (child + 1 < queue.length && isBefore(queue[child + 1]!, queue[child]!)) child++;
      if (!isBefore(queue[child]!, last)) break;
      queue[i] = queue[child]!;
      i = child;
    }
    queue[i] = last;
  }
}

function isBefore(a: SimulatedEvent, b: SimulatedEvent): boolean {
  return a.atUs < b.atUs || (a.atUs === b.atUs && a.order < b.order);
}

/** Waits for an event's ticks and promises, which Node.js runs before this function's tick. */
function settled(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}
