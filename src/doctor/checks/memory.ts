/** Checks of `maxmemory`, its policy, and memory that holds no data. */
import { clientBuffers, fragmentation } from '../../commands/server/memory-doctor.js';
import { adviceOfLimit } from '../../server/config/advice.js';
import { humanBytes } from '../../text/memory-units.js';
import { type Check, found, MB, warningIf } from '../check.js';
import type { Reading } from '../reading.js';

const NEAR_SHARE = 0.9;
/** A refused writer's buffers count too, so a full server is slightly below its limit without them. */
const FULL_SHARE = 0.99;
/** Eviction that has not reached the limit in this time is taken to have found no more keys. */
const EVICTION_MAX_MS = 10_000;
/** Below this, memory that holds no data is not worth a warning. */
const MUCH_BYTES = 100 * MB;
const MAKE_ROOM = 'Raise maxmemory, or delete keys. For a cache, set maxmemory-policy allkeys-lru.';

export const MEMORY: readonly Check[] = [
  {
    id: 'memory-refuses',
    on: 'master',
    page: 'memory.md#eviction',
    *find(node) {
      if (!isFull(node)) return;
      const message = `Writes are refused with OOM: ${usageText(node)}, and no key can be evicted under ${policyOf(node)}.`;
      yield found('critical', [message, MAKE_ROOM], usage(node));
    },
  },
  {
    id: 'heap-refuses',
    on: 'master',
    page: 'memory.md#raising-the-heap-limit',
    *find(node) {
      if (!node.isRespd || node.field('INFO limits', 'js_heap_full') !== '1') return;
      const limitBytes = node.number('js_heap_limit');
      const message = `Writes are refused with OOM: Node's heap of ${humanBytes(limitBytes)} is nearly full.`;
      yield found(
        'critical',
        [message, 'Delete keys, or restart with a larger --max-old-space-size.'],
        { limitBytes },
      );
    },
  },
  {
    id: 'memory-near-limit',
    on: 'master',
    page: 'memory.md#eviction',
    *find(node) {
      if (policyOf(node) !== 'noeviction' || !(shareOf(node) >= NEAR_SHARE) || isFull(node)) return;
      const message = `${usageText(node)}. Under noeviction, writes are refused at the limit.`;
      yield found('warning', [message, MAKE_ROOM], usage(node));
    },
  },
  {
    id: 'no-ttls',
    on: 'master',
    page: 'caching.md',
    *find(node) {
      const [keys, expires] = [total(node, 'keys'), total(node, 'expires')];
      if (!policyOf(node).startsWith('volatile') || shareOf(node) === 0 || expires >= keys / 100)
        return;
      const message = `${policyOf(node)} evicts only keys with a TTL, and ${expires} of ${keys} have one. ${usageText(node)}.`;
      const cure = 'Give the keys a TTL, or set maxmemory-policy allkeys-lru.';
      // A few large keys with a TTL may be a cache that works.
      const isProblem = expires === 0 && shareOf(node) >= 0.5;
      yield found(warningIf(isProblem), [message, cure], { ...usage(node), keys, expires });
    },
  },
  {
    id: 'maxmemory-too-high',
    on: 'server',
    page: 'memory.md#sizing-a-container',
    *find(node) {
      const maxmemory = node.number('maxmemory');
      const totalBytes = node.number('total_system_memory') || Number.POSITIVE_INFINITY;
      const usableBytes =
        (node.isRespd && Number(node.field('INFO limits', 'usable_memory'))) || totalBytes;
      const advice = adviceOfLimit(maxmemory, { totalBytes, usableBytes }, node.isRespd);
      const isProblem = maxmemory > 0 || node.number('used_memory_rss') >= NEAR_SHARE * usableBytes;
      if (advice) yield found(warningIf(isProblem), advice, { maxmemory, usableBytes });
    },
  },
  {
    id: 'fragmentation',
    on: 'server',
    page: 'memory.md#sizing-a-container',
    *find(node) {
      const activeBytes = node.number('allocator_active');
      const allocatedBytes = node.number('allocator_allocated');
      const symptom = fragmentation(activeBytes, allocatedBytes);
      const isMuch = activeBytes - allocatedBytes > Math.max(MUCH_BYTES, allocatedBytes / 2);
      // Gaps within maxmemory are filled again, and have been paid for.
      const isProblem = isMuch && activeBytes > node.number('maxmemory');
      if (symptom) yield found(warningIf(isProblem), symptom, { activeBytes, allocatedBytes });
    },
  },
  {
    id: 'client-buffers',
    on: 'server',
    page: 'memory.md#client-output-buffers',
    *find(node) {
      const [bytes, clients] = [
        node.number('mem_clients_normal'),
        node.number('connected_clients'),
      ];
      const largest = ['input', 'output'].map((way) =>
        node.number(`client_recent_max_${way}_buffer`),
      );
      const symptom = bytes > 10 * MB && clientBuffers(bytes, clients, Math.max(...largest));
      const capacity =
        node.number('maxmemory') || Math.max(node.number('used_memory'), 4 * MUCH_BYTES);
      if (symptom) yield found(warningIf(bytes > capacity / 4), symptom, { bytes, clients });
    },
  },
];

function policyOf(node: Reading): string {
  return node.text('maxmemory_policy') ?? '';
}

function total(node: Reading, field: 'keys' | 'expires'): number {
  return node.lines('keyspace', 'db').reduce((sum, db) => sum + Number(db[field]), 0);
}

function usage(node: Reading): { usedBytes: number; maxmemory: number } {
  const usedBytes = node.number('used_memory') - (node.number('mem_not_counted_for_evict') || 0);
  return { usedBytes, maxmemory: node.number('maxmemory') };
}

function usageText(node: Reading): string {
  const { maxmemory, usedBytes } = usage(node);
  return `${humanBytes(usedBytes)} of maxmemory ${humanBytes(maxmemory)} are used`;
}

/** 0 without a limit. */
function shareOf(node: Reading): number {
  const { maxmemory, usedBytes } = usage(node);
  return maxmemory > 0 ? usedBytes / maxmemory : 0;
}

function isFull(node: Reading): boolean {
  const policy = policyOf(node);
  const hasRefused = node.text('errorstat_OOM') !== undefined;
  if (!(shareOf(node) > (hasRefused ? FULL_SHARE : 1))) return false;
  if (
    policy === 'noeviction' ||
    total(node, policy.startsWith('volatile') ? 'expires' : 'keys') === 0
  )
    return true;
  return hasRefused && node.number('current_eviction_exceeded_time') > EVICTION_MAX_MS;
}
