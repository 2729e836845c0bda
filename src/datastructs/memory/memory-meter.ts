/**
 * Sums the memory of several structures, and signals when the total exceeds a limit.
 *
 *     arena of database 0 ──┐
 *     its tables, objects ──┼─ add(±bytes) ─>  usedBytes  ── above limitBytes ──> onFull, once
 *     arena of database 1 ──┘
 *
 * Each structure reports an allocation when it happens. Checking the memory limit therefore needs
 * no sum over all databases before each command, and no polling at all until `onFull` is called.
 *
 * Invariant: `usedBytes` equals the sum of the sizes that its structures report.
 *
 * `add` allocates nothing; guarded by `npm run bench`.
 */
import { DOUBLE_FIELD } from '../double-field.js';

export class MemoryMeter {
  usedBytes = DOUBLE_FIELD;
  /** The limit in bytes; Infinity if there is none. */
  private limit = DOUBLE_FIELD;
  /**
   * The threshold for `onFull`: the limit, or Infinity from that call until the next `setLimit`.
   */
  private fullAt = DOUBLE_FIELD;
  /** Likewise for `onMilestone`. */
  private milestoneAt = DOUBLE_FIELD;
  /** The lower of the two, so that `add` compares once. */
  private alarmAt = DOUBLE_FIELD;
  /** Called once when the limit is exceeded. `setLimit` rearms it. */
  onFull: () => void = () => {};
  /** Called once when the total has grown by the amount given to `setMilestone`. */
  onMilestone: () => void = () => {};

  constructor() {
    this.usedBytes = 0;
    this.limit = Number.POSITIVE_INFINITY;
    this.fullAt = Number.POSITIVE_INFINITY;
    this.milestoneAt = Number.POSITIVE_INFINITY;
    this.alarmAt = Number.POSITIVE_INFINITY;
  }

  /** Whether the total exceeds the limit. */
  get isExceeded(): boolean {
    return this.usedBytes > this.limit;
  }

  /** @param bytes allocated, or freed if negative */
  add(bytes: number): void {
    const used = this.usedBytes + bytes;
    this.usedBytes = used;
    if (used > this.alarmAt) this.checkThresholds();
  }

  /** Whether `bytes` more would stay within the limit. */
  hasRoomFor(bytes: number): boolean {
    return this.usedBytes + bytes <= this.limit;
  }

  /** Sets the limit and rearms `onFull`, which may fire at once. @param bytes Infinity for none */
  setLimit(bytes: number): void {
    this.limit = bytes;
    this.fullAt = bytes;
    this.checkThresholds();
  }

  /** Arms `onMilestone`. @param bytes relative to the current total */
  setMilestone(bytes: number): void {
    this.milestoneAt = this.usedBytes + bytes;
    this.alarmAt = Math.min(this.fullAt, this.milestoneAt);
  }

  private checkThresholds(): void {
    const isFull = this.usedBytes > this.fullAt;
    const isPastMilestone = this.usedBytes > this.milestoneAt;
    if (isFull) this.fullAt = Number.POSITIVE_INFINITY;
    if (isPastMilestone) this.milestoneAt = Number.POSITIVE_INFINITY;
    this.alarmAt = Math.min(this.fullAt, this.milestoneAt);
    if (isFull) this.onFull();
    if (isPastMilestone) this.onMilestone();
  }
}
