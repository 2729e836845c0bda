/**
 * The fields of an instance in SENTINEL MASTER, REPLICAS and SENTINELS (Redis:
 * `addReplySentinelRedisInstance`). Clients depend on the names, their order and the flags.
 */
import { DataServer, type Instance, type Peer } from './state/group.js';
import type { SentinelView } from './state/view.js';

/** Undefined fields are omitted from the reply. */
type Fields = Record<string, string | number | undefined>;
/** Milliseconds since a timestamp, or 0 if it is unset. */
type Age = (ms: number) => number;

export function instanceFields(
  view: SentinelView,
  instance: Instance,
): Record<string, string | undefined> {
  const { address, instanceLink, group } = instance;
  const isMaster = instance === group.master;
  const age: Age = (ms) => (ms === 0 ? 0 : Math.floor(view.nowMs - ms));
  const fields: Fields = {
    name: view.nameOf(instance),
    ip: view.addresses.shown(address),
    port: address.port,
    runid: instance.runId,
    flags: flagsOf(instance),
    'link-pending-commands': instanceLink.commands?.pending ?? 0,
    'link-refcount': instanceLink.users,
    'failover-state': isMaster ? group.failover?.state : undefined,
    'last-ping-sent': age(instanceLink.waitingSinceMs),
    'last-ok-ping-reply': age(instanceLink.validReplyMs),
    'last-ping-reply': age(instanceLink.answeredMs),
    's-down-time': instance.isSdown ? age(instance.sdownSinceMs) : undefined,
    'o-down-time': isMaster && group.odownSinceMs !== 0 ? age(group.odownSinceMs) : undefined,
    'down-after-milliseconds': group.options['down-after-milliseconds'],
    ...(instance instanceof DataServer
      ? serverFields(instance, age)
      : peerFields(instance as Peer, age)),
  };
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [name, value?.toString()]),
  );
}

function serverFields({ group, kind, report, reportMs, roleMs }: DataServer, age: Age): Fields {
  const { options } = group;
  const common = {
    'info-refresh': age(reportMs),
    'role-reported': report.role,
    'role-reported-time': age(roleMs),
  };
  if (kind === 'master') {
    return {
      ...common,
      'config-epoch': group.configEpoch,
      'num-slaves': group.replicas.length,
      'num-other-sentinels': group.peers.length,
      quorum: options.quorum,
      'failover-timeout': options['failover-timeout'],
      'parallel-syncs': options['parallel-syncs'],
      'notification-script': options['notification-script'] || undefined,
      'client-reconfig-script': options['client-reconfig-script'] || undefined,
    };
  }
  return {
    ...common,
    'master-link-down-time': report.linkDownMs,
    'master-link-status': report.isLinkUp ? 'ok' : 'err',
    'master-host': report.master?.host ?? '?',
    'master-port': report.master?.port ?? 0,
    'slave-priority': report.priority,
    'slave-repl-offset': report.offset,
    'replica-announced': Number(report.isAnnounced),
  };
}

function peerFields({ helloMs, vote }: Peer, age: Age): Fields {
  return {
    'last-hello-message': age(helloMs),
    'voted-leader': vote?.leader ?? '?',
    'voted-leader-epoch': vote?.epoch ?? 0,
  };
}

function flagsOf(instance: Instance): string {
  const { instanceLink, group, kind } = instance;
  const { failover } = group;
  const server = instance instanceof DataServer ? instance : undefined;
  const isMaster = kind === 'master';
  const flags = [
    instance.isSdown && 's_down',
    isMaster && group.odownSinceMs !== 0 && 'o_down',
    kind,
    (!instance.isReachable || (server && !instanceLink.hellos?.isOpen)) && 'disconnected',
    !server && (instance as Peer).saysDown && 'master_down',
    isMaster && failover && 'failover_in_progress',
    failover?.promoted === instance && 'promoted',
    server?.reconf && `reconf_${server.reconf}`,
    isMaster && failover?.cause === 'forced' && 'force_failover',
    server?.isScriptKillSent && 'script_kill_sent',
    server?.rebootMs && 'master_reboot',
    instance.isGone && 'gone',
  ];
  return flags.filter(Boolean).join(',');
}
