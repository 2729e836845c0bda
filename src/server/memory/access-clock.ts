/**
 * Selects the access clock that `maxmemory-policy` needs: last access (LRU), last modification
 * (LRM), access frequency (LFU) or that of the adaptive policies. See keyspace/access-clock.ts.
 */

import { leaveToCollector } from '../../datastructs/memory/collector-release.js';
import {
  type AccessRule,
  isAdaptivePolicy,
  isLfuPolicy,
  LfuClock,
  lruClock,
  newLfuClock,
} from '../../keyspace/access-clock.js';
import { AdaptivePolicy } from '../../keyspace/eviction/adaptive.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import { onDemand } from '../../platform/on-demand.js';
import type { Call } from '../api/call.js';
import type { Clock } from '../api/clock.js';
import { CommandBit } from '../api/command-table.js';
import type { Config } from '../config/config.js';

export interface AccessClockParts {
  readonly call: Call;
  readonly clock: Clock;
  readonly config: Config;
  readonly keyspace: Keyspace;
  /** A number in [0, 1). */
  readonly random: () => number;
}

/** Sets up the access clock. @returns the cron task that advances the keyspace's clock */
export function followAccessClock(parts: AccessClockParts): () => void {
  const { call, clock, config, keyspace, random } = parts;
  const { values } = config;
  const lfu = new LfuClock(random(), values['lfu-log-factor'], values['lfu-decay-time']);
  const lrm: AccessRule = {
    used: (old, current) => ((call.command.bits & CommandBit.Write) === 0 ? old : current),
  };
  let adaptive: AdaptivePolicy | undefined;
  const updateClock = (): void => {
    const now = clock.monotonicNow();
    if (adaptive !== undefined) adaptive.update();
    else keyspace.setClock(call.accessRule === lfu ? newLfuClock(now) : lruClock(now));
  };
  const choose = (): undefined => {
    const policy = values['maxmemory-policy'];
    if (isAdaptivePolicy(policy)) {
      const isVolatileOnly = (): boolean => values['maxmemory-policy'] === 'volatile-adaptive';
      adaptive ??= new (onDemand(AdaptivePolicy))(keyspace, isVolatileOnly);
    } else if (adaptive !== undefined) {
      leaveToCollector(adaptive.bytes);
      adaptive = undefined;
    }
    keyspace.setRanking(adaptive);
    if (isLfuPolicy(policy)) call.accessRule = adaptive ?? lfu;
    else call.accessRule = policy.endsWith('-lrm') ? lrm : undefined;
    updateClock();
  };
  choose();
  config.onChange(['maxmemory-policy'], choose);
  config.onChange(['lfu-log-factor', 'lfu-decay-time'], () => {
    lfu.configure(values['lfu-log-factor'], values['lfu-decay-time']);
    return undefined;
  });
  return updateClock;
}
