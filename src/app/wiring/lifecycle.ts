/** Wires what runs by itself: the cron, the end of each turn, and shutdown. */
import { delayedRequests } from '../../server/clients/delayed-requests.js';
import { ServerLifecycle } from '../../server/lifecycle.js';
import { followAccessClock } from '../../server/memory/access-clock.js';
import type { ServerPart } from '../../server/part.js';
import { Notifications } from '../../server/pubsub/notifications.js';
import { SAMPLE_PERIOD_MS } from '../../server/rate-sampler.js';
import { beforeSleep } from '../before-sleep.js';
import type { WiredServer } from './wired-server.js';

/** @param isStarting whether the server listens but has not finished its startup */
export function makeLifecycle(server: WiredServer, isStarting: () => boolean): ServerLifecycle {
  const { clock, config, log, pauses } = server;
  return new ServerLifecycle({
    clock,
    replicas: () => server.replication.lastAcks,
    group: () => server.replication.election,
    timeoutMs: () => config.values['shutdown-timeout'] * 1000,
    data: server.persistence.keeper,
    log,
    pauses,
    lacksData: () => isStarting() || server.loading.isActive || server.mode === 'sentinel',
    ownsSlots: () => server.cluster?.state.view.myself.isVoter ?? false,
    isBusy: () => server.scripting.isSuspended,
    isCronPaused: () => server.cron.paused || server.scripting.isSuspended,
    delayedRequests: () => delayedRequests(server.clients.all(), clock),
    applyHeldInput: () => server.replication.applyHeldInput(),
    stop: () => server.stop(),
  });
}

/**
 * The last step of construction: sets the remaining callbacks, applies the configuration to each part,
 * and registers the parts' periodic jobs.
 * @returns the parts, in the order in which the cron runs them
 */
export function connectParts(server: WiredServer): readonly ServerPart[] {
  const { call, config, latency, stats, turn } = server;
  const parts = listParts(server);
  config.isLoading = () => server.loading.isActive;
  turn.beforeSleep = beforeSleep({
    appendOnly: server.appendOnly,
    blocking: server.blocking,
    clients: server.clients,
    cluster: server.cluster,
    propagation: server.propagation,
    replication: server.replication,
    scripting: server.scripting,
    tracking: server.tracking,
    expireCycle: server.databasesCron.expireCycle,
    openValues: server.keyspace.openValues,
    turn,
  });
  server.keyspace.openValues.onExcess = () => turn.schedule();
  stats.onLongTurn = (micros) => latency.add('event-loop', micros / 1000);
  stats.onErrorCodesFull = () =>
    server.log.warning(
      `Errorstats stopped adding new errors after ${stats.errorsByCode.size} different codes. ` +
        'A script may be returning errors that lack a code. CONFIG RESETSTAT clears the list.',
    );
  stats.dirtyOf = () => call.dirty;
  stats.resetOthers = () => {
    for (const part of parts) part.resetStats?.();
  };
  for (const part of parts) {
    part.applyConfig?.(config);
    part.schedule?.(server.cron, config);
  }
  return parts;
}

function listParts(server: WiredServer): ServerPart[] {
  const { call, clock, config, execution, keyspace, random, stats } = server;
  return [
    {
      schedule: (cron) => {
        const updateClock = followAccessClock({ call, clock, config, keyspace, random });
        cron.every(0, updateClock);
        cron.onWake = updateClock;
      },
    },
    { applyConfig: () => server.slowCommands.follow(config, execution.commandStats) },
    server.acl,
    server.execution,
    server.lifecycle,
    server.databasesCron,
    server.directory,
    server.persistence,
    server.replication,
    server.cluster ?? server.sentinel ?? {},
    server.scripting,
    server.migration,
    server.modules,
    server.network,
    server.pauses,
    new Notifications(keyspace, server.pubsub),
    server.tracking,
    server.latency,
    server.hotKeys,
    server.traffic,
    server.clusterCompatibility,
    { schedule: (cron) => cron.every(SAMPLE_PERIOD_MS, () => stats.sample(clock.micros())) },
    server.clientPeaks,
    server.clients,
  ];
}
