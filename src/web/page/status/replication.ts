/**
 * The overview's replication panel: this server's master, its replicas and their lag, from INFO.
 */
import type { Info } from '../../contract/status.js';
import { el, table } from '../dom.js';
import * as format from '../format.js';

/** The label for each replica `state`. */
const STATES: Record<string, string> = {
  wait_bgsave: 'waiting for the RDB file',
  send_bulk: 'full sync',
  online: 'online',
};

/** @returns null if this server has neither a master nor replicas */
export function replication({ replication: facts = {} }: Info): HTMLElement | null {
  const replicas = Object.entries(facts).filter(([name]) => /^slave\d+$/.test(name));
  const isReplica = facts.role === 'slave';
  if (!isReplica && replicas.length === 0) return null;
  return el(
    'section',
    { class: 'panel below' },
    el('h2', {}, 'Replication'),
    ...(isReplica ? [el('p', {}, masterLink(facts))] : []),
    ...(replicas.length > 0 ? [replicaTable(facts, replicas)] : []),
  );
}

/** Describes the link to this server's master. */
function masterLink(facts: Info[string]) {
  const master = `${facts.master_host}:${facts.master_port}`;
  if (facts.master_sync_in_progress === '1') {
    const got = format.bytes(Number(facts.master_sync_read_bytes ?? 0));
    return `Replica of ${master}. Full sync in progress: ${got} received.`;
  }
  if (facts.master_link_status !== 'up') {
    const seconds = Number(facts.master_link_down_since_seconds ?? -1);
    const since = seconds < 0 ? '' : ` (for ${format.duration(seconds)})`;
    return `Replica of ${master}. The link is down${since}.`;
  }
  const waits = Number(facts.slave_read_repl_offset) - Number(facts.slave_repl_offset);
  const heard = format.duration(Number(facts.master_last_io_seconds_ago));
  const rest = waits > 0 ? `; ${format.bytes(waits)} received but not yet applied` : '';
  return `Replica of ${master}. The link is up, last I/O ${heard} ago${rest}.`;
}

function replicaTable(facts: Info[string], replicas: [string, string][]) {
  const rows = replicas.map(([, text]) => {
    const parts = Object.fromEntries(String(text).split(',').map(splitPart));
    const behind = Number(facts.master_repl_offset) - Number(parts.offset);
    const isOnline = parts.state === 'online';
    return [
      `${parts.ip}:${parts.port}`,
      STATES[parts.state] ?? parts.state,
      isOnline ? format.bytes(Math.max(0, behind)) : '–',
      isOnline ? format.duration(Number(parts.lag)) : '–',
    ];
  });
  return table(
    [
      ['Replica', ''],
      ['State', ''],
      ['Lag', 'number'],
      ['Last ACK', 'number'],
    ],
    rows,
    '',
  );
}

function splitPart(part: string): [string, string] {
  const equals = part.indexOf('=');
  return [part.slice(0, equals), part.slice(equals + 1)];
}
