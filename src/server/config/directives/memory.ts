/** Memory directives: `maxmemory` and eviction, expiry, client tracking, lazy freeing and defragmentation. */
import { INT_MAX, LONG_MAX } from '../c-numbers.js';
import { memoryLimit } from '../types/memory-limit.js';
import { integer, memory, memoryOrPercent, oneOf, yesNo } from '../types/scalar.js';

const COUNT = { min: 0, max: INT_MAX };
const MIB = 1024 ** 2;
/** The error for an unknown policy lists only these, so that it matches Redis's. */
const REDIS_POLICIES = [
  'volatile-lru',
  'volatile-lfu',
  'volatile-random',
  'volatile-ttl',
  'volatile-lrm',
  'allkeys-lru',
  'allkeys-lfu',
  'allkeys-random',
  'allkeys-lrm',
  'noeviction',
] as const;

export const memoryDirectives = {
  maxmemory: memoryLimit({
    about:
      'The memory limit for data. When it is reached, maxmemory-policy applies. 0 means no ' +
      'limit. auto derives it from the memory of the container or machine.',
  }),
  'maxmemory-policy': oneOf(
    [...REDIS_POLICIES, 'volatile-adaptive', 'allkeys-adaptive'],
    'noeviction',
    {
      about:
        'The eviction policy at maxmemory. With noeviction, writes that need more memory fail. ' +
        'allkeys-lru evicts the least recently used key, allkeys-lfu the least frequently used, ' +
        'allkeys-lrm the least recently modified, and allkeys-random any key. volatile-lru, ' +
        'volatile-lfu, volatile-lrm and volatile-random do the same among keys that have a TTL. ' +
        'volatile-ttl evicts the key that expires soonest. allkeys-adaptive and ' +
        'volatile-adaptive, which Redis lacks, learn from the traffic and evict the key with ' +
        'the fewest expected hits per byte.',
    },
    {},
    REDIS_POLICIES,
  ),
  'maxmemory-samples': integer({ min: 1, max: INT_MAX }, 5, {
    about:
      'The number of keys sampled for each eviction. More samples are more accurate and slower. ' +
      'The adaptive policies sample three times as many.',
  }),
  'maxmemory-eviction-tenacity': integer({ min: 0, max: 100 }, 10, {
    about:
      'How long eviction may delay clients, from 0 (as little as possible) to 100 (until ' +
      'memory is below the limit).',
  }),
  'value-compression': yesNo('no', {
    about:
      'Compresses strings that are not in use, in memory only. At maxmemory, this comes before eviction.',
  }),
  'value-compression-idle-time': integer({ min: 1, max: INT_MAX }, 60, {
    unit: 'seconds',
    about:
      'Below maxmemory, a string is compressed after one to two times this period without an access.',
  }),
  'value-compression-cpu': integer({ min: 1, max: 100 }, 25, {
    about:
      'The percentage of one core that compression may use. Beyond it, a full cache evicts instead.',
  }),
  'value-compression-dictionary': yesNo('yes', {
    about:
      'Compresses with a dictionary of sampled values, which helps short strings. The size of one ' +
      'value then depends on the content of others: see docs/security.md.',
  }),
  'value-compression-force': yesNo('no', {
    hidden: true,
    immutable: true,
    about: 'For tests: compresses every raw string of up to 1 MB after the command that wrote it.',
  }),
  'hit-ratio-estimation': yesNo('no', {
    about:
      'Estimates the hit ratio under LRU at a quarter to four times maxmemory, from a sample of ' +
      'keys that takes up to 3.3 MB. INFO stats, MEMORY DOCTOR, the metrics and the web UI show it.',
  }),
  'replica-ignore-maxmemory': yesNo('yes', {
    alias: 'slave-ignore-maxmemory',
    about: 'A replica does not evict keys itself, and leaves eviction to its master.',
  }),
  'maxmemory-clients': memoryOrPercent({ maxPercent: 100, max: LONG_MAX }, 0, {
    about:
      'The memory limit for all client connections together, as a size or a percentage of ' +
      'maxmemory. Above it, the clients that use the most are disconnected. 0 means no limit.',
  }),
  'active-expire-effort': integer({ min: 1, max: 10 }, 1, {
    about: 'How much CPU the background search for expired keys may use, from 1 to 10.',
  }),
  'lfu-log-factor': integer(COUNT, 10, {
    about:
      'With an LFU policy, a higher factor makes the access counter of a key grow more slowly.',
  }),
  'lfu-decay-time': integer(COUNT, 1, {
    unit: 'minutes',
    about: 'Minutes after which the LFU counter of an unused key is decremented. 0 disables decay.',
  }),
  'tracking-table-max-keys': integer({ min: 0, max: LONG_MAX }, 1000000, {
    about: 'The maximum number of keys tracked for client-side caching. 0 means no limit.',
  }),
};

export const lazyFreeDirectives = {
  'lazyfree-lazy-eviction': yesNo('no', {
    about: 'Frees evicted values in the background.',
  }),
  'lazyexpire-nested-arbitrary-keys': yesNo('yes', {
    about:
      'With no, SCAN and RANDOMKEY inside a transaction or script skip expired keys without deleting them, ' +
      'so the propagated transaction has no keys of other slots.',
    hidden: true,
  }),
  'lazyfree-lazy-expire': yesNo('no', {
    about: 'Frees expired values in the background.',
  }),
  'lazyfree-lazy-server-del': yesNo('no', {
    about: 'Frees values in the background when a command such as RENAME replaces them.',
    note:
      'respd always frees large replaced values incrementally, so this only selects whether ' +
      'such a deletion is propagated as UNLINK or DEL.',
  }),
  'replica-lazy-flush': yesNo('no', {
    alias: 'slave-lazy-flush',
    about: 'Frees the old dataset of a replica in the background during a full sync.',
  }),
  'lazyfree-lazy-user-del': yesNo('no', {
    about: 'Makes DEL behave like UNLINK.',
  }),
  'lazyfree-lazy-user-flush': yesNo('no', {
    about: 'Makes ASYNC the default mode of FLUSHDB and FLUSHALL.',
  }),
};

export const defragDirectives = {
  activedefrag: yesNo('no', {
    about: 'Compacts values in the background, so that fragmented memory can be released.',
    alsoRead: ['active-defrag-enabled'],
  }),
  'active-defrag-ignore-bytes': memory({ min: 1, max: LONG_MAX }, 100 * MIB, {
    about: 'Defragmentation starts only if fragmentation wastes at least this much memory.',
  }),
  'active-defrag-threshold-lower': integer({ min: 0, max: 1000 }, 10, {
    about: 'Defragmentation starts only if fragmentation is at least this percentage.',
  }),
  'active-defrag-threshold-upper': integer({ min: 0, max: 1000 }, 100, {
    about: 'The fragmentation percentage at which defragmentation uses active-defrag-cycle-max.',
  }),
  'active-defrag-cycle-min': integer({ min: 1, max: 99 }, 1, {
    about: 'The percentage of CPU time for defragmentation at the lower threshold.',
  }),
  'active-defrag-cycle-max': integer({ min: 1, max: 99 }, 25, {
    about: 'The percentage of CPU time for defragmentation at the upper threshold.',
  }),
  'active-defrag-max-scan-fields': integer({ min: 1, max: LONG_MAX }, 1000, {
    inert: true,
    about: 'In Redis, collections with more elements than this are defragmented in separate steps.',
  }),
  'jemalloc-bg-thread': yesNo('yes', {
    inert: true,
    about: 'In Redis, lets jemalloc release memory from a background thread.',
    note: 'No effect in respd, which does not use jemalloc.',
  }),
};
