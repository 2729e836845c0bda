/**
 * Checks of full syncs that are repeated. respd reports those of the last day, and the age of the
 * latest. Other servers have only totals, which give a warning only during a full sync, or in the
 * first hour after a start.
 */
import {
  type Check,
  durationText,
  EVERYWHERE,
  found,
  HOUR_SECONDS,
  masterOf,
  RESET_COUNT,
  warningIf,
} from '../check.js';
import type { Reading } from '../reading.js';

/** Full syncs beyond the first of each replica. */
const EXTRA_SYNCS = 3;
/** One disconnection may be an accident, and is left to `clients-dropped`. */
const REPEATED_DROPS = 2;
export const RAISE_REPLICA_LIMIT =
  'send `CONFIG SET client-output-buffer-limit "replica SIZE SIZE 60"`, with a size above the present limit, and above the amount that clients write during a full sync.';
const RAISE_BACKLOG = `So that a short outage needs no full sync, also send \`CONFIG SET repl-backlog-size SIZE\`, with a size above what they write during one. ${EVERYWHERE}`;

export const FULL_SYNCS: readonly Check[] = [
  {
    id: 'full-syncs',
    on: 'server',
    *find(node) {
      const drops = node.recent('dropped_replica');
      if (drops === undefined || drops.count < REPEATED_DROPS) return;
      const message = `Replicas were disconnected at their output buffer limit ${drops.count} times in the last day, the latest ${durationText(drops.secondsAgo)} ago. Each time, a full sync starts over.`;
      const cure = `To let it complete, ${RAISE_REPLICA_LIMIT} ${RAISE_BACKLOG} ${RESET_COUNT}`;
      const isNow = isServing(node) || drops.secondsAgo < HOUR_SECONDS;
      yield found(warningIf(isNow), [message, cure], { ...totalsOf(node), drops: drops.count });
    },
  },
  {
    id: 'full-syncs',
    on: 'server',
    *find(node) {
      if ((node.recent('dropped_replica')?.count ?? 0) >= REPEATED_DROPS) return;
      const totals = totalsOf(node);
      const [served, refusals] = [
        node.recent('full_syncs_served'),
        node.recent('full_syncs_after_refusal'),
      ];
      const [syncs, refused] = [served?.count ?? totals.syncs, refusals?.count ?? totals.refused];
      const replicas = node.number('connected_slaves');
      const isSyncing = isServing(node);
      // Between two attempts of a new replica, only this total tells them from backups.
      const mayHaveDropped =
        !served && node.number('client_output_buffer_limit_disconnections') >= REPEATED_DROPS;
      const extra = (isSyncing || mayHaveDropped ? syncs : refused) - replicas;
      if (!(extra >= Math.max(EXTRA_SYNCS, replicas + 1))) return;
      const period = served ? 'the last day' : durationText(totals.uptimeSeconds);
      const message = `There have been ${syncs} full syncs in ${period}, ${refused} of them in place of a partial sync. Replicas: ${replicas}.${isSyncing ? ' A full sync is running now.' : ''}`;
      const doubt = served
        ? ''
        : 'This server does not report when they happened, so run the doctor again later: if the count stays the same, no cure is needed. ';
      const cure = `${doubt}Replicas that were restarted or replaced need no cure. Otherwise ${RAISE_REPLICA_LIMIT} ${RAISE_BACKLOG} ${RESET_COUNT}`;
      const maxAgeSeconds = refusals?.secondsAgo ?? totals.uptimeSeconds;
      yield found(warningIf(isSyncing || maxAgeSeconds < HOUR_SECONDS), [message, cure], totals);
    },
  },
  {
    id: 'full-syncs',
    on: 'replica',
    *find(node, all) {
      const master = masterOf(node, all);
      // The master knows more about the cause.
      if (master.reading || node.text('master_port') === '0') return;
      const isReceiving = node.number('master_sync_read_bytes') > 0;
      const received = node.recent('full_syncs_received');
      const attempts =
        received?.count ?? (isReceiving ? node.number('master_current_sync_attempts') : 0);
      if (!(attempts > EXTRA_SYNCS)) return;
      const message = received
        ? `This replica has begun ${attempts} full syncs in the last day, the latest ${durationText(received.secondsAgo)} ago.`
        : `This replica is receiving a full sync, in its attempt number ${attempts} to connect.`;
      const cure = `If the master was restarted or replaced, no cure is needed. Otherwise run the doctor on the master ${master.address}, which may be disconnecting this replica at its client-output-buffer-limit. ${RESET_COUNT}`;
      const isNow = isReceiving || received!.secondsAgo < HOUR_SECONDS;
      yield found(warningIf(isNow), [message, cure], { ...totalsOf(node), attempts });
    },
  },
];

/** Whether a replica of this server waits for a snapshot, or receives or loads one. */
function isServing(node: Reading): boolean {
  // A backup with `--rdb` counts as a full sync too, but announces no port.
  return node
    .lines('replication', 'slave')
    .some(({ offset, port, state }) => (state !== 'online' || offset === '0') && port !== '0');
}

function totalsOf(node: Reading): { syncs: number; refused: number; uptimeSeconds: number } {
  return {
    syncs: node.number('sync_full'),
    refused: node.number('sync_partial_err'),
    uptimeSeconds: node.number('uptime_in_seconds'),
  };
}
