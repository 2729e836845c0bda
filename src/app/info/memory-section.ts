/** INFO memory: `used_memory`, its breakdown, and the overhead of the process. */

import os from 'node:os';
import { bufferPool } from '../../datastructs/memory/buffer-pool.js';
import { v8Heap } from '../../platform/v8-heap.js';
import { ALLOCATOR } from '../../server/api/server.js';
import type { Compression } from '../../server/memory/compression.js';
import { recent } from '../../server/recent.js';
import { humanBytes } from '../../text/memory-units.js';
import type { InfoLines, InfoSection } from './context.js';
import { fixed2 } from './section-text.js';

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
  write(out, { cluster, compression, config, defragmenter, keyspace, memory, scripting }): void {
    const report = memory.report();
    const { usedBytes, residentBytes, allocatedBytes, activeBytes } = report;
    const { maxmemory } = config.values;
    out.add('used_memory', usedBytes);
    out.add('used_memory_human', usedBytes, humanBytes);
    out.add('used_memory_rss', residentBytes);
    out.add('used_memory_rss_human', residentBytes, humanBytes);
    out.add('used_memory_peak', report.peakBytes);
    out.add('used_memory_peak_human', report.peakBytes, humanBytes);
    out.add('used_memory_peak_time', Math.floor(report.peakMs / 1000));
    out.add('used_memory_peak_perc', report.peakPercent, percent);
    out.add('used_memory_overhead', report.overheadBytes);
    out.add('used_memory_startup', report.startupBytes);
    out.add('used_memory_dataset', report.datasetBytes);
    out.add('used_memory_dataset_perc', report.datasetPercent, percent);
    out.add('allocator_allocated', allocatedBytes);
    out.add('allocator_active', activeBytes);
    out.add('allocator_resident', activeBytes);
    out.add('total_system_memory', totalMemory());
    out.add('total_system_memory_human', totalMemory(), humanBytes);
    const scripts = scripting();
    const { scriptVmBytes, functionVmBytes } = scripts;
    out.add('used_memory_lua', scriptVmBytes);
    out.add('used_memory_vm_eval', scriptVmBytes);
    out.add('used_memory_lua_human', scriptVmBytes, humanBytes);
    out.add('used_memory_scripts_eval', scripts.cachedScriptBytes);
    out.add('number_of_cached_scripts', scripts.cachedScripts);
    out.add('number_of_functions', scripts.functions);
    out.add('number_of_libraries', scripts.libraries);
    out.add('used_memory_vm_functions', functionVmBytes);
    out.add('used_memory_vm_total', scriptVmBytes + functionVmBytes);
    out.add('used_memory_vm_total_human', scriptVmBytes + functionVmBytes, humanBytes);
    out.add('used_memory_functions', scripts.functionBytes);
    out.add('used_memory_scripts', scripts.cachedScriptBytes + scripts.functionBytes);
    out.add(
      'used_memory_scripts_human',
      scripts.cachedScriptBytes + scripts.functionBytes,
      humanBytes,
    );
    out.add('maxmemory', maxmemory);
    out.add('maxmemory_human', maxmemory, humanBytes);
    out.add('maxmemory_policy', config.values['maxmemory-policy']);
    overhead(out, 'allocator_frag_ratio', 'allocator_frag_bytes', activeBytes, allocatedBytes);
    overhead(out, 'allocator_rss_ratio', 'allocator_rss_bytes', activeBytes, activeBytes);
    overhead(out, 'rss_overhead_ratio', 'rss_overhead_bytes', residentBytes, activeBytes);
    // The memory of Node.js itself is not fragmentation; it is reported as rss_overhead.
    overhead(out, 'mem_fragmentation_ratio', 'mem_fragmentation_bytes', activeBytes, usedBytes);
    out.add(
      'mem_not_counted_for_evict',
      report.aofBufferBytes + report.replicaBytes + report.heldBytes,
    );
    out.add('mem_replication_backlog', report.backlogBytes);
    out.add('mem_total_replication_buffers', report.backlogBytes + report.replicaBytes);
    out.add('mem_clients_slaves', report.replicaBytes);
    out.add('mem_clients_normal', report.clientBytes);
    out.add('mem_cluster_links', cluster?.linkBytes ?? 0);
    out.add('mem_aof_buffer', report.aofBufferBytes);
    out.add('mem_buffer_pool', bufferPool.spareBytes);
    out.add('mem_buffer_pool_limit', bufferPool.limitBytes);
    out.add('js_heap_used', v8Heap.usedBytes());
    out.add('js_heap_limit', Number.isFinite(v8Heap.limitBytes) ? v8Heap.limitBytes : 0);
    out.add('mem_allocator', ALLOCATOR);
    out.add('active_defrag_running', defragmenter.effort);
    out.add('lazyfree_pending_objects', keyspace.pendingPieces);
    out.add('lazyfreed_objects', keyspace.lazyFreed);
    out.add('mem_overhead_db_hashtable_rehashing', report.buckets.oldBytes);
    if (config.follows.moreStatistics) for (const name of ABSENT) out.add(name, 0);
    compressionLines(out, compression());
  },
};

function compressionLines(out: InfoLines, compression: Compression | undefined): void {
  if (compression === undefined) return;
  const { keys, plainBytes, storedBytes } = compression.totals;
  out.add('compressed_keys', keys);
  out.add('compressed_bytes', storedBytes);
  out.add('compression_saved_bytes', plainBytes - storedBytes);
  out.add('decompressions', compression.converter.reads);
}

function percent(n: number): string {
  return `${fixed2(n)}%`;
}

/** The overhead of `outer` over `inner`, as a ratio and in bytes. */
function overhead(
  out: InfoLines,
  ratioName: string,
  bytesName: string,
  outer: number,
  inner: number,
): void {
  out.add(ratioName, outer / Math.max(inner, 1), fixed2);
  out.add(bytesName, outer - inner);
}
