/** Parses the INFO fields that a Sentinel uses. */
import { ownString } from '../../text/own-string.js';
import { type Address, parseAddress } from './addresses.js';
import { parseCount } from './settings.js';

export type Role = 'master' | 'slave';

export interface Report {
  readonly runId: string;
  readonly role: Role;
  readonly replicas: readonly Address[];
  /** `replica-refuse-empty-master`: a master waits for a failover to a replica that keeps data. */
  readonly isYielding: boolean;
  readonly keepsData: boolean;
  /** Whether it is a replica whose writes reach no file, although its AOF is on. */
  readonly lacksAof: boolean;
  /** Whether it is a member of a synchronous group, and certain to have all that it has confirmed. */
  readonly isMember: boolean;
  readonly isIntact: boolean;
  /** Whether it is a group's master with which no other member acknowledges or syncs. */
  readonly isStalled: boolean;
  /** Whether FAILOVER has demoted it, and its successor has not answered. Its writes are paused. */
  readonly isHandingOver: boolean;
  /** A master's replication ID, and the one that it had before its promotion. */
  readonly replicationId: string | undefined;
  readonly formerId: string | undefined;
  // The master that the server reported when it was last a replica.
  readonly master: Address | undefined;
  readonly isLinkUp: boolean;
  /** How long the replication link has been down. Negative if it has never been up. */
  readonly linkDownMs: number;
  readonly priority: number;
  readonly offset: number;
  readonly isAnnounced: boolean;
}

export const NO_REPORT: Report = {
  runId: '',
  role: 'slave',
  replicas: [],
  isYielding: false,
  keepsData: false,
  lacksAof: false,
  isMember: false,
  isIntact: false,
  isStalled: false,
  isHandingOver: false,
  replicationId: undefined,
  formerId: undefined,
  master: undefined,
  isLinkUp: false,
  linkDownMs: 0,
  priority: 100,
  offset: 0,
  isAnnounced: true,
};

const REPLICA_LINE = /^slave\d+:ip=([^,\r\n]*),port=(\d+)/gm;
const ACTIVE_MEMBER = /^group_member\d:state=(acknowledging|lagging|syncing)/m;

/** @param before the server's previous report @returns undefined if INFO has no valid role */
export function parseReport(info: string, before: Report): Report | undefined {
  const role = field(info, 'role');
  if (role !== 'master' && role !== 'slave') return undefined;
  const runId = field(info, 'run_id') ?? before.runId;
  const isMember = field(info, 'group_name') !== undefined;
  const common = {
    runId,
    role,
    isMember,
    isIntact: field(info, 'group_intact') === '1',
    isStalled: isMember && role === 'master' && !ACTIVE_MEMBER.test(info),
    isYielding: field(info, 'master_yielding') === '1',
    isHandingOver: field(info, 'master_failover_state') === 'failover-in-progress',
    replicationId: field(info, 'master_replid'),
    formerId: field(info, 'master_replid2'),
  } as const;
  if (role === 'master') {
    const replicas = [...info.matchAll(REPLICA_LINE)].flatMap(
      ([, ip, port]) => parseAddress(ownString(ip!), port) ?? [],
    );
    const offset = runId === before.runId ? before.offset : 0;
    return { ...before, ...common, replicas, offset, linkDownMs: 0 };
  }
  return {
    ...common,
    replicas: [],
    keepsData: field(info, 'replica_keeps_data') === '1',
    lacksAof: field(info, 'replica_aof_missing') === '1',
    master: parseAddress(field(info, 'master_host'), field(info, 'master_port')),
    isLinkUp: field(info, 'master_link_status') === 'up',
    linkDownMs: Number(field(info, 'master_link_down_since_seconds')) * 1000 || 0,
    priority: parseCount(field(info, 'slave_priority')) ?? NO_REPORT.priority,
    offset: Number(field(info, 'slave_repl_offset')) || 0,
    isAnnounced: field(info, 'replica_announced') !== '0',
  };
}

function field(info: string, name: string): string | undefined {
  const at = info.indexOf(`\n${name}:`);
  return at < 0 ? undefined : ownString(info.slice(at + name.length + 2, info.indexOf('\r', at)));
}
