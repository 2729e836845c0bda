/**
 * The step of making room (memory-limit.ts) that evicts keys. Its time slice is set by
 * `maxmemory-eviction-tenacity`. Corresponds to performEvictions in Redis's evict.c.
 */
import type { Compactor } from '../../keyspace/defrag/compactor.js';
import { Evictor } from '../../keyspace/eviction/evictor.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Config } from '../config/config.js';

export interface EvictionParts {
  readonly clock: { micros(): number };
  readonly compactor: Pick<Compactor, 'shrinksTables'>;
  readonly config: Config;
  readonly keyspace: Keyspace;
  latency: { add(event: 'eviction-cycle', ms: number): void };
  /** Propagates the evictions so far, separately from any command. */
  propagatePending(): void;
}

/** The number of keys evicted between two clock reads. */
const KEYS_AT_ONCE = 16;
/** Up to this tenacity, the time limit is 50 microseconds per step. */
const LINEAR_TENACITY = 10;
const LINEAR_MICROS = 50;
/** Above that, each step adds 15 %. */
const TENACITY_FACTOR = 1.15;
const TENACITY_MAX = 100;

/** The directives that `effectivePolicy` reads. */
export const POLICY_DIRECTIVES = ['maxmemory-policy', 'import-mode'] as const;

/** In `import-mode`, a full server rejects writes instead of evicting the imported keys. */
export function effectivePolicy(values: Config['values']): Config['values']['maxmemory-policy'] {
  return values['import-mode'] ? 'noeviction' : values['maxmemory-policy'];
}

export class Eviction {
  private readonly evictor: Evictor;

  constructor(private readonly parts: EvictionParts) {
    const { config, keyspace } = parts;
    const { values } = config;
    this.evictor = new Evictor(keyspace, {
      lfuDecayMinutes: () => values['lfu-decay-time'],
      samples: () => values['maxmemory-samples'],
    });
    config.follow(['maxmemory', ...POLICY_DIRECTIVES], () => {
      this.evictor.policy = effectivePolicy(values);
    });
  }

  /** Whether the policy evicts at all. */
  get isOn(): boolean {
    return !this.evictor.isIdle;
  }

  /** Evicts keys while memory is over the limit. @returns whether it has more to do */
  evict(ceilingBytes: number): boolean {
    const { clock, compactor, keyspace, latency } = this.parts;
    const { evictor } = this;
    const { meter } = keyspace;
    if (!meter.isExceeded) return false;
    const start = clock.micros();
    const end = start + this.limitMicros();
    let hasMore = false;
    for (let keys = 0; meter.isExceeded; keys++) {
      const mayStop = keys % KEYS_AT_ONCE === 0 && keys > 0 && meter.usedBytes <= ceilingBytes;
      hasMore = mayStop && (clock.micros() > end || compactor.shrinksTables(evictor.database!));
      const e = hasMore ? 0 : evictor.choose();
      if (e === 0) break;
      keyspace.evict(evictor.database!, e);
    }
    this.parts.propagatePending();
    latency.add('eviction-cycle', (clock.micros() - start) / 1000);
    return hasMore;
  }

  private limitMicros(): number {
    const tenacity = this.parts.config.values['maxmemory-eviction-tenacity'];
    if (tenacity <= LINEAR_TENACITY) return LINEAR_MICROS * tenacity;
    if (tenacity === TENACITY_MAX) return Number.POSITIVE_INFINITY;
    return LINEAR_MICROS * LINEAR_TENACITY * TENACITY_FACTOR ** (tenacity - LINEAR_TENACITY);
  }
}
