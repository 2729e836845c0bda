/**
 * A map in insertion order, for keys that clients choose. It avoids two cases in which V8's Map
 * takes linear time: long strings (long-keys.ts), and a key that is added and deleted repeatedly.
 *
 * A deleted entry stays in its hash chain until the Map is full and rehashed, so the chain of such
 * a key becomes as long as the Map. Here a large map puts new keys into a small second Map, which
 * is rehashed often. They move to the main one when there are √N of them.
 */
import { isLongKey, LongKey, LongKeys } from './long-keys.js';

/** Up to this size, one Map is enough. */
const SMALL = 128;

export type ReadonlySteadyMap<K, V extends NonNullable<unknown>> = Omit<
  SteadyMap<K, V>,
  'set' | 'delete'
>;

export class SteadyMap<K, V extends NonNullable<unknown>> {
  private readonly main = new Map<unknown, V>();
  private recent: Map<unknown, V> | undefined = undefined;
  private long: LongKeys | undefined = undefined;

  get size(): number {
    return this.main.size + (this.recent?.size ?? 0);
  }

  get(key: K): V | undefined {
    const own = isLongKey(key) ? this.long?.find(key) : key;
    return this.recent?.get(own) ?? this.main.get(own);
  }

  has(key: K): boolean {
    return this.get(key) !== undefined;
  }

  set(key: K, value: V): this {
    const { main } = this;
    const own = isLongKey(key) ? (this.long ??= new LongKeys()).add(key) : key;
    if ((this.recent === undefined && main.size < SMALL) || main.has(own)) main.set(own, value);
    else {
      const { size } = (this.recent ??= new Map()).set(own, value);
      if (size * size > main.size) this.merged();
    }
    return this;
  }

  delete(key: K): boolean {
    const own = isLongKey(key) ? this.long?.remove(key) : key;
    return this.recent?.delete(own) || this.main.delete(own);
  }

  /** An iteration skips keys that are deleted meanwhile, and may miss those that are added. */
  values(): IterableIterator<V> {
    return this.merged().values();
  }

  *keys(): IterableIterator<K> {
    for (const key of this.merged().keys()) yield (key instanceof LongKey ? key.text : key) as K;
  }

  private merged(): Map<unknown, V> {
    const { main, recent } = this;
    if (recent !== undefined) for (const [key, value] of recent) main.set(key, value);
    this.recent = undefined;
    return main;
  }
}
