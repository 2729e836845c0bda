/**
 * Evicts keys, according to `maxmemory-policy`, to free space on V8's heap.
 *
 * Only keys whose value is an object can help, since strings and listpacks are in the arenas. How
 * much evicting one frees is unknown until the next full garbage collection, so this caps their
 * number and lowers the cap whenever a measurement finds the heap full. Under a steady load the cap
 * stays constant, and each new key of that kind replaces an old one.
 */
import { Evictor } from '../../keyspace/eviction/evictor.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Config } from '../config/config.js';
import { effectivePolicy, POLICY_DIRECTIVES } from './eviction.js';

/** Each run evicts at most this many keys, plus twice the number added since the last run. */
const KEYS_AT_ONCE = 64;

export class HeapEviction {
  private readonly evictor: Evictor;
  private maxObjects = Number.POSITIVE_INFINITY;
  private lastObjects = 0;

  constructor(
    private readonly keyspace: Keyspace,
    config: Config,
  ) {
    const { values } = config;
    this.evictor = new Evictor(keyspace, {
      lfuDecayMinutes: () => values['lfu-decay-time'],
      samples: () => values['maxmemory-samples'],
      takesObjectsOnly: true,
    });
    config.follow(POLICY_DIRECTIVES, (now) => {
      this.evictor.policy = effectivePolicy(now);
    });
  }

  /** Whether there is a cap. */
  get isOn(): boolean {
    return this.maxObjects !== Number.POSITIVE_INFINITY;
  }

  /** Sets the cap to free `excessBytes` of `liveBytes`, or lifts it if the keys hold less. */
  aim(excessBytes: number, liveBytes: number): void {
    let objectBytes = 0;
    for (const db of this.keyspace.databases) objectBytes += db.content.objectBytes;
    const share = excessBytes / Math.min(objectBytes, liveBytes);
    this.lastObjects = this.objects;
    if (share < 1 && !this.evictor.isIdle)
      this.maxObjects = Math.floor(this.lastObjects * (1 - share));
    else this.lift();
  }

  lift(): void {
    this.maxObjects = Number.POSITIVE_INFINITY;
  }

  /**
   * Evicts some of the keys over the cap. @returns false if the policy allows none to be evicted
   */
  run(): boolean {
    const { evictor, keyspace, objects } = this;
    const quota = KEYS_AT_ONCE + 2 * Math.max(0, objects - this.lastObjects);
    this.lastObjects = objects;
    for (let left = Math.min(objects - this.maxObjects, quota); left > 0; left--) {
      const e = evictor.choose();
      if (e === 0) return false;
      keyspace.evict(evictor.database!, e);
      this.lastObjects--;
    }
    return true;
  }

  private get objects(): number {
    let count = 0;
    for (const db of this.keyspace.databases) count += db.content.objects.size;
    return count;
  }
}
