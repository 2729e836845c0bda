/** Checks of a master's replicas, and of a replica's link. */
import { parseAddress } from '../../cluster/nodes-table.js';
import { isLocal } from '../../server/clients/access-advice.js';
import { addressText } from '../../text/host-port.js';
import { humanBytes } from '../../text/memory-units.js';
import {
  type Check,
  durationText,
  EVERYWHERE,
  FOLLOW_NEW_MASTER,
  type Found,
  failsOver,
  found,
  KEEP_SETTING,
  MB,
  masterOf,
  ONLY_WITH_DATA,
  RESET_COUNT,
  warningIf,
} from '../check.js';
import { isElecting, isMember, mistakeOf } from '../group-views.js';
import type { Failure, Reading } from '../reading.js';
import { allViews, monitorsReplica, readingOf } from '../sentinel-views.js';

const GUARD = 'replica-refuse-empty-master';
/** The default of `min-replicas-max-lag`. */
const LAG_SECONDS = 10;
/** The default soft limit of a replica's output buffer. */
const LAG_BYTES = 64 * MB;

export const REPLICATION: readonly Check[] = [
  {
    id: 'replicas-refuse',
    on: 'master',
    *find(node) {
      if (node.text('group_serving') === '0') return;
      const refused = 'Writes are refused with NOREPLICAS';
      if (node.text('master_yielding') === '1')
        yield found('critical', [
          `${refused}: this master has restarted with less data than a replica has.`,
          'Wait for the failover, which keeps that data.',
        ]);
      const good = node.number('min_slaves_good_slaves');
      const needed = Number.isNaN(good) ? 0 : Number(node.config('min-replicas-to-write'));
      if (!(good < needed)) return;
      const message = `${refused}: ${good} replicas are in sync, and min-replicas-to-write is ${needed}.`;
      const cure = `Bring the replicas back. If writes may be accepted with fewer copies until then, send \`CONFIG SET min-replicas-to-write ${good}\`, and when they are back, \`CONFIG SET min-replicas-to-write ${needed}\`.`;
      yield found('critical', [message, cure], { good, needed });
    },
  },
  {
    id: 'writes-paused',
    on: 'master',
    *find(node) {
      const state = node.text('master_failover_state') ?? 'no-failover';
      if (state !== 'no-failover')
        return yield found(
          'warning',
          ['Writes wait for a FAILOVER.', 'If it does not end, send `FAILOVER ABORT`.'],
          { state },
        );
      const isPaused = node.isRespd
        ? node.field('INFO limits', 'clients_paused') === '1'
        : node.text('paused_reason') === 'client_pause';
      if (isPaused)
        yield found('warning', [
          'Writes wait for the end of a CLIENT PAUSE.',
          'If no planned failover or maintenance is running, send `CLIENT UNPAUSE`.',
        ]);
    },
  },
  {
    id: 'replica-down',
    on: 'replica',
    *find(node, all, failures) {
      if (node.text('master_link_status') !== 'down' || node.text('replica_keeps_data')) return;
      // The checks of the group report these.
      if (isElecting(node) || mistakeOf(node, all) !== undefined) return;
      const master = masterOf(node, all).address;
      const error = node.text('group_waiting') ?? node.text('master_sync_error');
      const downSeconds = node.number('master_link_down_since_seconds');
      const figures = { master, downSeconds };
      const isRefusing = String(node.replies.get('PING')).includes('MASTERDOWN');
      if (isSyncing(node, all) && error === undefined)
        return yield found(
          isRefusing ? 'critical' : 'notice',
          [
            `This replica is connecting to ${master}, or receiving its data.${isRefusing ? ' Reads get MASTERDOWN meanwhile.' : ''}`,
            'Wait, unless the doctor also reports full-syncs.',
          ],
          figures,
        );
      const untimed = isNewLink(node) ? 'has never been up' : 'is down';
      const state = downSeconds < 0 ? untimed : `has been down for ${durationText(downSeconds)}`;
      const message = `The link to the master ${master} ${state}.${error ? ` ${error}` : ''}`;
      const cure = linkCure(node, master, all, failures);
      yield found(isRefusing ? 'critical' : 'warning', [message, cure], figures);
    },
  },
  {
    id: 'master-lost-data',
    on: 'replica',
    *find(node) {
      if (node.text('replica_keeps_data') !== '1') return;
      const keep = node.isInCluster
        ? "To keep this replica's data instead, send it `CLUSTER FAILOVER FORCE`."
        : `To keep this replica's data instead, first remove the master from any Sentinels, as the manual describes. Then send one such replica \`REPLICAOF NO ONE\`. ${FOLLOW_NEW_MASTER} Then let those Sentinels monitor the promoted replica.`;
      const guard = node.has('CONFIG GET') ? node.config(GUARD) : 'PRESENT-VALUE';
      if (guard === 'auto')
        return yield found('critical', [
          'This replica does not sync, because its master has restarted without data.',
          'Wait for the failover, which keeps that data.',
        ]);
      yield found('critical', [
        'This replica does not sync, because its master has restarted with less data.',
        `If you have restored the master on purpose, send this replica \`CONFIG SET ${GUARD} no\`, which discards its data. When its INFO shows master_link_status:up, send it \`CONFIG SET ${GUARD} ${guard}\`, so that it is protected again. ${keep}`,
      ]);
    },
  },
  {
    id: 'replica-lags',
    on: 'master',
    *find(node) {
      // A replica acknowledges once a second, so a busy master is always ahead by that much.
      const usualBytes = 2 * 1024 * (node.number('instantaneous_output_repl_kbps') || 0);
      for (const { ip, lag, offset, port, state } of node.lines('replication', 'slave')) {
        // The offset is 0 until the replica has loaded the snapshot.
        if (state !== 'online' || offset === '0') continue;
        const seconds = Number(lag);
        const bytes = Math.max(node.number('master_repl_offset') - Number(offset), 0);
        if (seconds < LAG_SECONDS && bytes < LAG_BYTES + usualBytes) continue;
        const message = `The replica ${addressText(ip, port)} is ${humanBytes(bytes)} behind, and last answered ${durationText(seconds)} ago.`;
        yield found(
          'warning',
          [message, "Check the replica's CPU, disk and slow log, and the network."],
          { bytes, seconds },
        );
      }
    },
  },
  {
    id: 'replica-diverged',
    on: 'replica',
    *find(node) {
      const differs = "so its data may differ from the master's.";
      const remove = "Remove the cause, which the replica's log names";
      const errors = node.number('unexpected_error_replies');
      if (node.text('replica_diverged') === '1') {
        const command = node.text('replica_diverged_command') ?? '';
        yield found(
          'warning',
          [
            `This replica could not apply ${command}, ${differs}`,
            `${remove}. The replica then resynchronizes by itself.`,
          ],
          { command },
        );
      } else if (node.text('replica_diverged') === undefined && errors > 0) {
        const cure = node.isInCluster
          ? `${remove}. To force a full sync, stop this replica, move its RDB file away, and start it again.`
          : `${remove}. To force a full sync, send \`REPLICAOF NO ONE\` and \`REPLICAOF ${node.text('master_host')} ${node.text('master_port')}\`.`;
        yield found(
          'warning',
          [
            `This replica has failed ${errors} of its master's commands, ${differs}`,
            `${cure} A full sync does not clear this finding, and the log shows whether one has followed the last error. ${RESET_COUNT}`,
          ],
          { errors },
        );
      }
    },
  },
  {
    id: 'no-persistence',
    on: 'master',
    *find(node, all) {
      const replicas = node.number('connected_slaves');
      if (!(replicas > 0) || node.text('aof_enabled') === '1' || node.config('save') !== '') return;
      // A member that restarts empty fetches the data from the others.
      if (isMember(node)) return;
      const isCache =
        node.number('maxmemory') > 0 && node.text('maxmemory_policy') !== 'noeviction';
      const isForDevelopment = node.config('bind')?.split(' ').every(isLocal) === true;
      const message =
        'This master has replicas, but neither save points nor an AOF. If it restarts, it is empty, and its replicas may then delete their data too.';
      const withoutDisk = node.isRespd
        ? ` If the data must stay off the disk, send \`CONFIG SET ${GUARD} restarted\` instead, which only respd has. Without Sentinels or a cluster, each restart of the master then needs you to promote a replica, which serves old data until then.`
        : '';
      const send = isCache ? 'A cache needs no cure. If the data must survive, send' : 'Send';
      const cure = `${send} \`CONFIG SET appendonly yes\`.${withoutDisk} ${EVERYWHERE} Do not restart before that CONFIG SET has finished writing the AOF.`;
      if (!isGuarded(node, all))
        yield found(warningIf(!isCache && !isForDevelopment), [message, cure], { replicas });
    },
  },
  {
    id: 'same-host',
    on: 'master',
    *find(node, all) {
      // The report's first line says so for a group that elects its master, which can have no fourth member.
      if (failsOver(node, all) || isElecting(node)) return;
      const host = parseAddress(node.address)?.host ?? 'localhost';
      const hosts = node
        .lines('replication', 'slave')
        .map(({ ip = '' }) => (isLocal(ip) ? host : ip));
      yield* sameHost(node.address, host, hosts, []);
    },
  },
];

/** Where to look depends on whether the master has answered the doctor. */
function linkCure(
  replica: Reading,
  master: string,
  all: readonly Reading[],
  failures: readonly Failure[],
): string {
  if (replica.text('master_sync_error')?.includes('No space left on device'))
    return "Make room on this replica's disk. It then syncs by itself.";
  const state = failures.find(({ address }) => address === master)?.state;
  if (state === 'frozen') return 'The master is frozen. The link returns when the master answers.';
  const reading = all.find(({ address }) => address === master);
  const isUp = reading !== undefined;
  const awaitsGroup = isMember(replica)
    ? replica.text('group_waiting') !== undefined
    : reading?.text('group_term') === '0';
  if (awaitsGroup)
    return "The master's synchronous group does not serve. Cure the master's finding group-down.";
  const caution = isMember(replica) ? '' : ` ${ONLY_WITH_DATA}`;
  const isMonitoredAsMaster = allViews(all).some(
    (group) => readingOf(group.master, all) === replica && monitorsReplica(group, all),
  );
  // A failover would demote a replica that was promoted by hand, and discard its writes.
  if (!isUp && failsOver(replica, all) && !isMonitoredAsMaster)
    return `If the master is down, wait for the failover, and do not promote a replica by hand. If no failover happens, run the doctor again.${caution}`;
  if (state === 'absent')
    return `The doctor cannot connect to the master either. If Sentinels monitor it, run the doctor on a Sentinel instead. Otherwise start the master again.${caution} If the master is lost, promote a ${isMember(replica) ? 'member' : 'replica'} with \`REPLICAOF NO ONE\`. ${FOLLOW_NEW_MASTER}`;
  return `${isUp ? 'The master answers the doctor. ' : ''}This replica's log has the cause. If the login is refused, send \`CONFIG SET masterauth PASSWORD\`. ${KEEP_SETTING} If the connection is lost during a full sync, the master's log has the cause. Otherwise check ${isUp ? '' : 'the master and '}the network.`;
}

/** An intact member of a synchronous group never reports how long its link has been down. */
function isNewLink(replica: Reading): boolean {
  return (
    replica.number('master_link_down_since_seconds') < 0 && replica.text('group_intact') !== '1'
  );
}

/** `master_sync_in_progress` is also 1 after a refused login, and 0 while the master delays a sync. */
function isSyncing(replica: Reading, all: readonly Reading[]): boolean {
  if (replica.number('master_sync_read_bytes') > 0) return true;
  if (isNewLink(replica) && replica.number('master_current_sync_attempts') <= 1) return true;
  const master = masterOf(replica, all).reading;
  return (master?.lines('replication', 'slave') ?? []).some(
    ({ port, state }) => port === replica.text('tcp_port') && state !== 'online',
  );
}

/** @param allHosts of the deployment. One that has a single host is taken to be meant so. */
export function* sameHost(
  master: string,
  host: string,
  replicaHosts: readonly string[],
  allHosts: readonly string[],
): Generator<Found> {
  if (replicaHosts.length === 0 || replicaHosts.some((other) => other !== host)) return;
  const message = `This master shares the host ${host} with all its replicas, so they can fail together.`;
  const severity = warningIf(allHosts.some((other) => other !== host));
  yield found(
    severity,
    [message, 'Start another replica of it on a different host.'],
    { host },
    master,
  );
}

/** Whether a replica would refuse an empty master. If none was read, the master's setting counts. */
function isGuarded(master: Reading, all: readonly Reading[]): boolean {
  const history = master.text('master_replid');
  const replicas = all.filter((node) => node !== master && node.text('master_replid') === history);
  // With `auto`, only a failover keeps the data of a replica that saves nothing.
  const promotes =
    master.isInCluster || all.some((node) => node.role === 'sentinel' && node.isRespd);
  const useless = promotes ? ['no'] : ['no', 'auto'];
  return (replicas.length > 0 ? replicas : [master]).some(
    (node) => !useless.includes(node.config(GUARD) ?? 'no'),
  );
}
