/** INFO memory: `used_memory`, its breakdown, and the overhead of the process. */

import os from 'node:os';
import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import { v8Heap } from '../../platform/v8-heap.js';
import { isRedis8 } from '../../platform/version.js';
import { ALLOCATOR } from '../../server/api/server.js';
import type { Compression } from '../../server/memory/compression.js';
import { recent } from '../../server/recent.js';
import { humanBytes } from '../../text/memory-units.js';
import type { InfoLine, InfoSection } from './context.js';

const totalMemory = recent(os.totalmem);

/**
 * Kinds of memory that only Redis 8 has: jemalloc's lazily freed pages, the buffer of a dual-channel sync,
 * replies that refer to values, and the buffers of its slot migration protocol.
 */
const ABSENT = [
  'allocator_muzzy',
  'mem_replica_full_sync_buffer',
  'mem_clients_normal_shared',
  'mem_clients_normal_unshared',
  'mem_cluster_slot_migration_output_buffer',
  'mem_cluster_slot_migration_input_buffer',
  'mem_cluster_slot_migration_input_buffer_peak',
];

export const memorySection: InfoSection = {
  name: 'memory',
  shown: 'default',
  *lines({
    cluster,
    compression,
    config,
    defragmenter,
    keyspace,
    memory,
    scripting,
  }): Generator<InfoLine> {
    const report = memory.report();
    const { usedBytes, residentBytes, allocatedBytes, activeBytes } = report;
    const { maxmemory } = config.values;
    yield* withHuman('used_memory', usedBytes);
    yield* withHuman('used_memory_rss', residentBytes);
    yield* withHuman('used_memory_peak', report.peakBytes);
    yield ['used_memory_peak_time', Math.floor(report.peakMs / 1000)];
    yield ['used_memory_peak_perc', `${report.peakPercent.toFixed(2)}%`];
    yield ['used_memory_overhead', report.overheadBytes];
    yield ['used_memory_startup', report.startupBytes];
    yield ['used_memory_dataset', report.datasetBytes];
    yield ['used_memory_dataset_perc', `${report.datasetPercent.toFixed(2)}%`];
    yield ['allocator_allocated', allocatedBytes];
    yield ['allocator_active', activeBytes];
    yield ['allocator_resident', activeBytes];
    yield* withHuman('total_system_memory', totalMemory());
    const scripts = scripting();
    const { scriptVmBytes, functionVmBytes } = scripts;
    yield ['used_memory_lua', scriptVmBytes];
    yield ['used_memory_vm_eval', scriptVmBytes];
    yield ['used_memory_lua_human', humanBytes(scriptVmBytes)];
    yield ['used_memory_scripts_eval', scripts.cachedScriptBytes];
    yield ['number_of_cached_scripts', scripts.cachedScripts];
    yield ['number_of_functions', scripts.functions];
    yield ['number_of_libraries', scripts.libraries];
    yield ['used_memory_vm_functions', functionVmBytes];
    yield* withHuman('used_memory_vm_total', scriptVmBytes + functionVmBytes);
    yield ['used_memory_functions', scripts.functionBytes];
    yield* withHuman('used_memory_scripts', scripts.cachedScriptBytes + scripts.functionBytes);
    yield* withHuman('maxmemory', maxmemory);
    yield ['maxmemory_policy', config.values['maxmemory-policy']];
    yield* overhead('allocator_frag', activeBytes, allocatedBytes);
    yield* overhead('allocator_rss', activeBytes, activeBytes);
    yield* overhead('rss_overhead', residentBytes, activeBytes);
    // The memory of Node.js itself is not fragmentation; it is reported as rss_overhead.
    yield* overhead('mem_fragmentation', activeBytes, usedBytes);
    yield ['mem_not_counted_for_evict', report.aofBufferBytes + report.replicaBytes];
    yield ['mem_replication_backlog', report.backlogBytes];
    yield ['mem_total_replication_buffers', report.backlogBytes + report.replicaBytes];
    yield ['mem_clients_slaves', report.replicaBytes];
    yield ['mem_clients_normal', report.clientBytes];
    yield ['mem_cluster_links', cluster?.linkBytes ?? 0];
    yield ['mem_aof_buffer', report.aofBufferBytes];
    yield ['mem_buffer_pool', bufferPool.spareBytes];
    yield ['mem_buffer_pool_limit', bufferPool.limitBytes];
    yield ['js_heap_used', v8Heap.usedBytes()];
    yield ['js_heap_limit', Number.isFinite(v8Heap.limitBytes) ? v8Heap.limitBytes : 0];
    yield ['mem_allocator', ALLOCATOR];
    yield ['active_defrag_running', defragmenter.effort];
    yield ['lazyfree_pending_objects', keyspace.pendingPieces];
    yield ['lazyfreed_objects', keyspace.lazyFreed];
    yield ['mem_overhead_db_hashtable_rehashing', report.buckets.oldBytes];
    if (isRedis8(config.values['redis-version'])) for (const name of ABSENT) yield [name, 0];
    yield* compressionLines(compression());
  },
};

function* compressionLines(compression: Compression | undefined): Generator<InfoLine> {
  if (compression === undefined) return;
  const { keys, plainBytes, storedBytes } = compression.totals;
  yield ['compressed_keys', keys];
  yield ['compressed_bytes', storedBytes];
  yield ['compression_saved_bytes', plainBytes - storedBytes];
  yield ['decompressions', compression.converter.reads];
}

function* withHuman(name: string, bytes: number): Generator<InfoLine> {
  yield [name, bytes];
  yield [`${name}_human`, humanBytes(bytes)];
}

/** The overhead of `outer` over `inner`, as a ratio and in bytes. */
function* overhead(name: string, outer: number, inner: number): Generator<InfoLine> {
  yield [`${name}_ratio`, (outer / Math.max(inner, 1)).toFixed(2)];
  yield [`${name}_bytes`, outer - inner];
}
