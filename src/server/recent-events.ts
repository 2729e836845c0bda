/**
 * When something has happened in the last day. A counter since startup cannot tell a present fault
 * from one that ended weeks ago, so INFO limits reports these times for the doctor.
 */

const DAY_MS = 86_400_000;
/** For each kind. A higher count is reported as this number. */
const KEPT_EVENTS = 1000;

export interface RecentCount<Kind> {
  readonly kind: Kind;
  readonly count: number;
  /** The age of the latest event, or -1 if `count` is 0. */
  readonly secondsAgo: number;
}

export class RecentEvents<Kind extends string> {
  /** Monotonic times, oldest first. */
  private readonly timesMs: Map<Kind, number[]>;

  constructor(kinds: readonly Kind[]) {
    this.timesMs = new Map(kinds.map((kind) => [kind, []]));
  }

  record(kind: Kind, nowMs: number): void {
    const times = this.timesMs.get(kind)!;
    if (times.push(nowMs) > KEPT_EVENTS) times.shift();
  }

  ofLastDay(nowMs: number): RecentCount<Kind>[] {
    return Array.from(this.timesMs, ([kind, times]) => {
      const count = times.filter((atMs) => nowMs - atMs < DAY_MS).length;
      const secondsAgo = count === 0 ? -1 : Math.floor((nowMs - times.at(-1)!) / 1000);
      return { kind, count, secondsAgo };
    });
  }

  reset(): void {
    for (const times of this.timesMs.values()) times.length = 0;
  }
}
