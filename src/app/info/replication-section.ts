/** INFO replication, and the one line of INFO cluster. */
import type { InfoLine, InfoSection } from './context.js';
import { replicaLines } from './replica-lines.js';

export const replicationSection: InfoSection = {
  name: 'replication',
  shown: 'default',
  *lines(context): Generator<InfoLine> {
    const { config, replication } = context;
    const { values } = config;
    const { backlog, history, stream } = replication;
    yield ['role', replication.isReplica ? 'slave' : 'master'];
    if (replication.isReplica) yield* replicaLines(context);
    const replicas = replication.replicas.facts();
    yield ['connected_slaves', replicas.length];
    const { inTime } = replication.replicationCron;
    if (inTime !== undefined) {
      yield ['min_slaves_good_slaves', inTime];
    }
    for (const [i, { ip, port, state, ackedOffset, lagSeconds }] of replicas.entries()) {
      yield [
        `slave${i}`,
        `ip=${ip},port=${port},state=${state},offset=${ackedOffset},lag=${lagSeconds}`,
      ];
    }
    // Redis has no such fields, so they are shown only when they are not zero.
    const { isSlowing, waitedMs } = replication.pace;
    if (waitedMs > 0) {
      yield ['writers_slowed_for_replicas', isSlowing ? 1 : 0];
      yield ['writers_slowed_milliseconds', Math.floor(waitedMs)];
    }
    yield ['master_failover_state', replication.failover.state];
    yield ['master_replid', history.id];
    yield ['master_replid2', history.id2];
    yield ['master_repl_offset', replication.offset];
    yield ['second_repl_offset', history.end2];
    yield ['repl_backlog_active', stream.isOpen ? 1 : 0];
    yield ['repl_backlog_size', values['repl-backlog-size']];
    yield ['repl_backlog_first_byte_offset', stream.isOpen ? backlog.firstOffset : 0];
    yield ['repl_backlog_histlen', backlog.length];
  },
};

export const clusterSection: InfoSection = {
  name: 'cluster',
  shown: 'default',
  *lines({ config }): Generator<InfoLine> {
    yield ['cluster_enabled', config.values['cluster-enabled'] ? 1 : 0];
  },
};
