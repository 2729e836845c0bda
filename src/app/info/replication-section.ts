/** INFO replication, and the one line of INFO cluster. */
import type { InfoSection } from './context.js';
import { groupLines } from './group-lines.js';
import { replicaLines } from './replica-lines.js';

export const replicationSection: InfoSection = {
  name: 'replication',
  shown: 'default',
  write(out, context): void {
    const { config, replication } = context;
    const { values } = config;
    const { backlog, history, stream } = replication;
    out.add('role', replication.isReplica ? 'slave' : 'master');
    if (replication.isReplica) replicaLines(out, context);
    const replicas = replication.replicas.facts();
    out.add('connected_slaves', replicas.length);
    const { inTime } = replication.replicationCron;
    if (inTime !== undefined) {
      out.add('min_slaves_good_slaves', inTime);
    }
    for (const [i, { ip, port, state, ackedOffset, lagSeconds }] of replicas.entries()) {
      out.add(
        `slave${i}`,
        `ip=${ip},port=${port},state=${state},offset=${ackedOffset},lag=${lagSeconds}`,
      );
    }
    // Redis has no such fields, so they are shown only when they are not zero.
    const { isSlowing, waitedMs } = replication.pace;
    if (waitedMs > 0) {
      out.add('writers_slowed_for_replicas', isSlowing ? 1 : 0);
      out.add('writers_slowed_milliseconds', Math.floor(waitedMs));
    }
    if (replication.lostData.isYielding) out.add('master_yielding', 1);
    if (replication.member !== undefined) groupLines(out, replication.member, context);
    if (!replication.groupDirective.isInConfigFile) out.add('group_in_config_file', 0);
    out.add('master_failover_state', replication.failover.state);
    out.add('master_replid', history.id);
    out.add('master_replid2', history.id2);
    out.add('master_repl_offset', replication.offset);
    out.add('second_repl_offset', history.end2);
    out.add('repl_backlog_active', stream.isOpen ? 1 : 0);
    out.add('repl_backlog_size', values['repl-backlog-size']);
    out.add('repl_backlog_first_byte_offset', stream.isOpen ? backlog.firstOffset : 0);
    out.add('repl_backlog_histlen', backlog.length);
  },
};

export const clusterSection: InfoSection = {
  name: 'cluster',
  shown: 'default',
  write(out, { config }): void {
    out.add('cluster_enabled', config.values['cluster-enabled'] ? 1 : 0);
  },
};
