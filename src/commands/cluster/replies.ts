/** Formats the replies of CLUSTER INFO, SLOTS and SHARDS. */

import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { ClusterSummary, ServedRange, Shard } from '../../server/api/cluster/cluster.js';
import type { SlotMovesApi } from '../../server/api/cluster/slot-moves.js';
import { replyFields } from '../reply-fields.js';

export function infoText(summary: ClusterSummary): string {
  const lines = [
    `cluster_state:${summary.isUp ? 'ok' : 'fail'}`,
    `cluster_slots_assigned:${summary.slotsAssigned}`,
    `cluster_slots_ok:${summary.slotsOk}`,
    `cluster_slots_pfail:${summary.slotsPfail}`,
    `cluster_slots_fail:${summary.slotsFail}`,
    `cluster_known_nodes:${summary.knownNodes}`,
    `cluster_size:${summary.size}`,
    `cluster_current_epoch:${summary.currentEpoch}`,
    `cluster_my_epoch:${summary.myEpoch}`,
  ];
  for (const way of ['sent', 'received'] as const) {
    let total = 0;
    for (const [type, count] of Object.entries(summary[way])) {
      if (count > 0) lines.push(`cluster_stats_messages_${type}_${way}:${count}`);
      total += count;
    }
    lines.push(`cluster_stats_messages_${way}:${total}`);
  }
  lines.push(`total_cluster_links_buffer_limit_exceeded:${summary.linksOverLimit}`, '');
  return lines.join('\r\n');
}

/** The fields that Redis 8 adds at the end of CLUSTER INFO. */
export function migrationInfoText({ runningCount, strays }: SlotMovesApi): string {
  const { cancelled, isRunning, keys, started, trimmed } = strays.trimFacts();
  const fields = {
    active_tasks: runningCount,
    active_trim_running: Number(isRunning),
    active_trim_current_job_keys: keys,
    active_trim_current_job_trimmed: trimmed,
    stats_active_trim_started: started,
    stats_active_trim_completed: started - cancelled - Number(isRunning),
    stats_active_trim_cancelled: cancelled,
  };
  return Object.entries(fields)
    .map(([name, value]) => `cluster_slot_migration_${name}:${value}\r\n`)
    .join('');
}

/**
 * @param preferred `cluster-preferred-endpoint-type`; each node's metadata lists its other
 * endpoints
 */
export function replyRange(reply: ReplyWriter, range: ServedRange, preferred: string): void {
  reply.array(2 + range.nodes.length);
  reply.int(range.from);
  reply.int(range.to);
  for (const { endpoint, hostname, id, ip, port } of range.nodes) {
    reply.array(4);
    if (endpoint === undefined) reply.nil();
    else reply.bulkText(endpoint);
    reply.int(port);
    reply.bulkText(id);
    replyFields(reply, {
      ip: preferred === 'ip' ? undefined : ip,
      hostname: preferred === 'hostname' ? undefined : hostname || undefined,
    });
  }
}

export function replyShard(reply: ReplyWriter, { nodes, slots }: Shard): void {
  reply.map(2);
  reply.bulkText('slots');
  reply.array(2 * slots.length);
  for (const { from, to } of slots) {
    reply.int(from);
    reply.int(to);
  }
  reply.bulkText('nodes');
  reply.array(nodes.length);
  for (const node of nodes) {
    replyFields(reply, {
      id: node.id,
      port: node.port || undefined,
      'tls-port': node.tlsPort || undefined,
      ip: node.ip,
      endpoint: node.endpoint ?? '',
      hostname: node.hostname || undefined,
      role: node.role,
      'replication-offset': node.offset,
      health: node.health,
    });
  }
}
