/**
 * A bounded cache of things that can be rebuilt, such as parsed patterns.
 *
 * Once it is full, it admits only a random few of the new entries, in place of the oldest. A cache that
 * admits all, whether it then drops the least recently used entry or everything, never hits if its keys
 * are used in turn and exceed the cap by one. This one then hits in proportion to its size.
 */

/** A full cache admits one entry in 2 to this power. */
const ADMISSION_BITS = 3;

export class CappedCache<Key, Value> {
  /** The sum of the entries' weights. */
  weight = 0;
  private readonly entries = new Map<Key, Value>();
  private random = 0;

  /** A single entry may exceed `cap`. */
  constructor(
    private readonly cap: number,
    private readonly weightOf: (key: Key, value: Value) => number = () => 1,
  ) {}

  get(key: Key): Value | undefined {
    return this.entries.get(key);
  }

  /** @returns `value`, whether or not it was admitted */
  offer(key: Key, value: Value): Value {
    const weight = this.weightOf(key, value);
    this.delete(key);
    if (this.weight > 0 && this.weight + weight > this.cap) {
      this.random = (Math.imul(this.random, 1664525) + 1013904223) | 0;
      if (this.random >>> (32 - ADMISSION_BITS) !== 0) return value;
      for (const oldest of this.entries.keys()) {
        this.delete(oldest);
        if (this.weight + weight <= this.cap) break;
      }
    }
    this.entries.set(key, value);
    this.weight += weight;
    return value;
  }

  clear(): void {
    this.entries.clear();
    this.weight = 0;
  }

  private delete(key: Key): void {
    const value = this.entries.get(key);
    if (this.entries.delete(key)) this.weight -= this.weightOf(key, value as Value);
  }
}
