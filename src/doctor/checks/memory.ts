/** Checks of `maxmemory`, its policy, and memory that holds no data. */
import { clientBuffers, fragmentation } from '../../commands/server/memory-doctor.js';
import { adviceOfLimit, fittingMaxmemory } from '../../server/config/advice.js';
import { formatMemory, humanBytes } from '../../text/memory-units.js';
import {
  type Check,
  EVERYWHERE,
  found,
  KEEP_SETTING,
  MB,
  masterOf,
  RESET_COUNT,
  warningIf,
} from '../check.js';
import type { Reading } from '../reading.js';

const NEAR_SHARE = 0.9;
/** A refused writer's buffers count too, so a full server is slightly below its limit without them. */
const FULL_SHARE = 0.99;
/** Eviction that has not reached the limit in this time is taken to have found no more keys. */
const EVICTION_MAX_MS = 10_000;
/** Below this, memory that holds no data is not worth a warning. */
const MUCH_BYTES = 100 * MB;
/** A machine also holds the operating system and other programs. */
const MACHINE_SHARE = 0.8;
/** A replica of a full cache is about as large as its master, and can be slightly larger. */
const REPLICA_SHARE = 1.1;
const RAISE = '`CONFIG SET maxmemory SIZE`, with a size that fits the machine';
const EVICT_ANY = '`CONFIG SET maxmemory-policy allkeys-lru`';
const EVICT_NONE = '`CONFIG SET maxmemory-policy noeviction`';
const EVICT_CACHED = '`CONFIG SET maxmemory-policy volatile-lru`';
const MIXED = `If the server holds both kinds, give only the cached keys a TTL, including those that exist already, and then send ${EVICT_CACHED}.`;

export const MEMORY: readonly Check[] = [
  {
    id: 'memory-refuses',
    on: 'master',
    *find(node) {
      if (!isFull(node)) return;
      const message = `Writes are refused with OOM: ${usageText(node)}, and no key can be evicted under ${policyOf(node)}.`;
      yield found('critical', [message, fullCure(node)], usage(node));
    },
  },
  {
    id: 'heap-refuses',
    on: 'master',
    *find(node) {
      if (!isHeapFull(node)) return;
      const limitBytes = node.number('js_heap_limit');
      const message = `Writes are refused with OOM: Node's heap of ${humanBytes(limitBytes)} is nearly full.`;
      const cure = `Delete keys that are no longer needed. To raise the limit instead, ${raiseHeap(2 * limitBytes)} Do that first on each replica whose js_heap_limit in INFO is lower than that, one at a time, because a replica exits when its master's data does not fit.`;
      yield found('critical', [message, cure], { limitBytes });
    },
  },
  {
    id: 'memory-near-limit',
    on: 'master',
    *find(node) {
      if (policyOf(node) !== 'noeviction' || !(shareOf(node) >= NEAR_SHARE) || isFull(node)) return;
      const message = `${usageText(node)}. Under noeviction, writes are refused at the limit.`;
      yield found('warning', [message, fullCure(node)], usage(node));
    },
  },
  {
    id: 'no-ttls',
    on: 'master',
    *find(node) {
      const [keys, expires] = [total(node, 'keys'), total(node, 'expires')];
      if (!isVolatile(node) || shareOf(node) === 0 || expires >= keys / 100) return;
      const message = `${policyOf(node)} evicts only keys with a TTL, and ${expires} of ${keys} keys have a TTL. ${usageText(node)}.`;
      const cure =
        `If this is a store or a queue, send ${EVICT_NONE}, and raise maxmemory before it is reached. ` +
        `If every key may be lost, as in a cache, send ${EVICT_ANY} instead. ${EVERYWHERE} ` +
        'If the server is both, keep the policy, and give the cached keys a TTL.';
      // A few large keys with a TTL may be a cache that works.
      const isProblem = expires === 0 && shareOf(node) >= 0.5;
      yield found(warningIf(isProblem), [message, cure], { ...usage(node), keys, expires });
    },
  },
  {
    id: 'keys-evicted',
    on: 'master',
    *find(node) {
      const keys = node.number('evicted_keys');
      if (!(keys > 0) || node.text('aof_enabled') !== '1') return;
      const message = `This server keeps an AOF, but has evicted keys: ${keys}. A restart does not bring them back.`;
      const stop = `first send ${RAISE} and holds all keys, and then ${EVICT_NONE}.`;
      const choice = isVolatile(node)
        ? `The present policy evicts only keys with a TTL. If those may be lost, as cached values beside a queue, no cure is needed. If keys with a TTL must stay too, ${stop}`
        : `A cache needs no cure. If no key may be lost, ${stop} ${MIXED}`;
      const cure = `${choice} ${EVERYWHERE} ${RESET_COUNT}`;
      yield found('notice', [message, cure], { keys });
    },
  },
  {
    id: 'replica-too-small',
    on: 'replica',
    *find(node) {
      const evicts = policyOf(node) !== 'noeviction';
      if (!(shareOf(node) > (evicts ? REPLICA_SHARE : 1))) return;
      const effect = evicts ? 'evict keys at once' : 'refuse writes';
      const message = `${usageText(node)}. After a failover, this replica would ${effect}.`;
      const cure = `Send \`CONFIG SET maxmemory SIZE\`, with a size that fits the machine and is at least the master's maxmemory. ${KEEP_SETTING}`;
      yield found('warning', [message, cure], usage(node));
    },
  },
  {
    id: 'replica-too-small',
    on: 'replica',
    *find(node, all) {
      const limitBytes = node.number('js_heap_limit');
      const masterBytes = masterOf(node, all).reading?.number('js_heap_limit') ?? 0;
      if (!(masterBytes > limitBytes) || !isHeapFull(node)) return;
      const message = `Node's heap of ${humanBytes(limitBytes)} is nearly full, and the master's is ${humanBytes(masterBytes)}. This replica will exit if the data grows much more.`;
      const cure = `To raise its limit, ${raiseHeap(masterBytes)}`;
      yield found('warning', [message, cure], { limitBytes, masterBytes });
    },
  },
  {
    id: 'maxmemory-too-high',
    on: 'server',
    *find(node) {
      const maxmemory = node.number('maxmemory');
      const totalBytes = node.number('total_system_memory') || Number.POSITIVE_INFINITY;
      const usableBytes =
        (node.isRespd && Number(node.field('INFO limits', 'usable_memory'))) || totalBytes;
      if (!Number.isFinite(usableBytes)) return;
      const figures = { maxmemory, usableBytes };
      const cure = limitCure(node, fittingMaxmemory(usableBytes));
      // A server that swaps has more data than resident memory.
      const takenBytes = Math.max(node.number('used_memory_rss'), node.number('used_memory'));
      const [problem] = adviceOfLimit(maxmemory, { totalBytes, usableBytes }, node.isRespd) ?? [];
      if (problem !== undefined) {
        const isProblem = maxmemory > 0 || takenBytes >= NEAR_SHARE * usableBytes;
        yield found(warningIf(isProblem), [problem, cure], figures);
      } else if (maxmemory === 0 && takenBytes >= MACHINE_SHARE * usableBytes) {
        const message = `The server takes ${humanBytes(takenBytes)} of the machine's ${humanBytes(usableBytes)}, and maxmemory is not set: the system will kill it if it runs out of memory.`;
        yield found('warning', [message, cure], figures);
      }
    },
  },
  {
    id: 'fragmentation',
    on: 'server',
    *find(node) {
      const activeBytes = node.number('allocator_active');
      const allocatedBytes = node.number('allocator_allocated');
      const symptom = fragmentation(activeBytes, allocatedBytes);
      const isMuch = activeBytes - allocatedBytes > Math.max(MUCH_BYTES, allocatedBytes / 2);
      // Gaps within maxmemory are filled again, and have been paid for.
      const isProblem = isMuch && activeBytes > node.number('maxmemory');
      if (symptom === undefined) return;
      const canCompact = node.isRespd || node.text('mem_allocator')?.startsWith('jemalloc');
      const cure = canCompact
        ? symptom[1]
        : 'This build cannot compact them. New data fills them again. To release them, send `SHUTDOWN SAVE`, and start the server again.';
      yield found(warningIf(isProblem), [symptom[0], cure], { activeBytes, allocatedBytes });
    },
  },
  {
    id: 'client-buffers',
    on: 'server',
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

/** Whether the keys may be lost is a decision, which the doctor cannot make. */
function fullCure(node: Reading): string {
  return (
    `If any key must not be lost, such as a job in a queue, delete what is no longer needed, or send ${RAISE}. ` +
    `If every key may be lost, as in a cache, send ${EVICT_ANY} instead. ${isVolatile(node) ? '' : `${MIXED} `}${EVERYWHERE}`
  );
}

/** A limit below the size of the data takes effect at once, so the cure says how. */
function limitCure(node: Reading, fittingBytes: number): string {
  const send = `\`CONFIG SET maxmemory ${formatMemory(fittingBytes)}\``;
  const policy = policyOf(node);
  const effect = policy === 'noeviction' ? 'writes are refused' : `keys are evicted by ${policy}`;
  if (usage(node).usedBytes < fittingBytes)
    return `Send ${send}. At that limit, ${effect}. ${KEEP_SETTING}`;
  return `The data is already larger than the ${humanBytes(fittingBytes)} that fit. Give the server more memory, or delete what is no longer needed and then send ${send}. Above that limit, ${effect}. ${KEEP_SETTING}`;
}

function isHeapFull(node: Reading): boolean {
  return node.isRespd && node.field('INFO limits', 'js_heap_full') === '1';
}

function raiseHeap(limitBytes: number): string {
  return `send \`SHUTDOWN SAVE\`, and start the server with \`NODE_OPTIONS=--max-old-space-size=${Math.ceil(limitBytes / MB)}\` in its environment from now on, if the machine has that many MB.`;
}

function policyOf(node: Reading): string {
  return node.text('maxmemory_policy') ?? '';
}

function isVolatile(node: Reading): boolean {
  return policyOf(node).startsWith('volatile');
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
  if (policy === 'noeviction' || total(node, isVolatile(node) ? 'expires' : 'keys') === 0)
    return true;
  return hasRefused && node.number('current_eviction_exceeded_time') > EVICTION_MAX_MS;
}
