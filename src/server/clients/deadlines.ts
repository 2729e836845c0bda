/**
 * The timeouts of blocked clients (timeout.c in Redis). Most of them are cancelled before they
 * fire.
 *
 * They are kept in a binary min-heap in which each entry stores its index, so removal is O(log n).
 * One timer serves all entries. Removing an entry does not reset the timer; it fires with nothing
 * to do and is then set again. A client that blocks repeatedly with the same timeout therefore does
 * not set a timer each time.
 */
import type { Clock, TimerHandle } from '../api/clock.js';

const NOWHERE = -1;

export class Deadline {
  /** The index in the heap, or NOWHERE. */
  place = NOWHERE;
  /** Insertion order, which breaks ties between equal times. */
  order = 0;

  /** @param atMs monotonic time */
  constructor(
    readonly atMs: number,
    readonly passed: () => void,
  ) {}
}

export class Deadlines {
  private readonly heap: Deadline[] = [];
  private timer: TimerHandle | undefined = undefined;
  /** The time for which the timer is set. */
  private timerMs = Number.POSITIVE_INFINITY;
  private nextOrder = 0;
  private readonly onTimer = () => this.fire();

  constructor(private readonly clock: Clock) {}

  get size(): number {
    return this.heap.length;
  }

  add(deadline: Deadline): void {
    const { heap } = this;
    deadline.order = this.nextOrder++;
    heap.push(deadline);
    this.up(deadline, heap.length - 1);
    this.arm();
  }

  /** Cancels a timeout that has not fired. */
  remove(deadline: Deadline): void {
    const { heap } = this;
    const { place } = deadline;
    if (place === NOWHERE) return;
    const last = heap.pop()!;
    deadline.place = NOWHERE;
    if (last === deadline) return;
    if (place > 0 && isBefore(last, heap[(place - 1) >> 1]!)) this.up(last, place);
    else this.down(last, place);
  }

  /** Stops the timer. */
  stop(): void {
    this.clock.clearTimer(this.timer);
    this.timer = undefined;
    this.timerMs = Number.POSITIVE_INFINITY;
  }

  private fire(): void {
    const { clock, heap } = this;
    this.timer = undefined;
    this.timerMs = Number.POSITIVE_INFINITY;
    const now = clock.monotonicNow();
    while (heap.length > 0 && heap[0]!.atMs <= now) {
      const first = heap[0]!;
      this.remove(first);
      first.passed();
    }
    this.arm();
  }

  private arm(): void {
    const { clock, heap } = this;
    if (heap.length === 0) return;
    const { atMs } = heap[0]!;
    if (atMs >= this.timerMs) return;
    clock.clearTimer(this.timer);
    this.timerMs = atMs;
    this.timer = clock.setTimer(this.onTimer, atMs - clock.monotonicNow());
  }

  /** Inserts an entry at `place` and sifts it up. */
  private up(deadline: Deadline, place: number): void {
    const { heap } = this;
    while (place > 0) {
      const above = (place - 1) >> 1;
      const parent = heap[above]!;
      if (!isBefore(deadline, parent)) break;
      heap[place] = parent;
      parent.place = place;
      place = above;
    }
    heap[place] = deadline;
    deadline.place = place;
  }

  /** Inserts an entry at `place` and sifts it down. */
  private down(deadline: Deadline, place: number): void {
    const { heap } = this;
    for (;;) {
      let below = 2 * place + 1;
      if (below >= heap.length) break;
      if (below + 1 < heap.length && isBefore(heap[below + 1]!, heap[below]!)) below++;
      const child = heap[below]!;
      if (!isBefore(child, deadline)) break;
      heap[place] = child;
      child.place = place;
      place = below;
    }
    heap[place] = deadline;
    deadline.place = place;
  }
}

function isBefore(a: Deadline, b: Deadline): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}
