/**
 * This Sentinel's view of a monitored master, its replicas and its other Sentinels. An Instance
 * corresponds to Redis's `sentinelRedisInstance`, and an InstanceLink to its `instanceLink`.
 *
 *     Group ── master, replicas: DataServer ── InstanceLink ── a command link and a pub/sub link for hellos
 *           └─ peers: other Sentinels ──────── InstanceLink ── a command link, shared by all groups with that peer
 *
 * All times are monotonic, in ms; 0 means never.
 */
import type { Address } from './addresses.js';
import type { Connection } from './outside.js';
import { NO_REPORT, type Report, type Role } from './report.js';
import type { GroupOptions } from './settings.js';

export interface Link {
  readonly connection: Connection;
  readonly createdMs: number;
  /** Whether it is connected and, for a hello link, subscribed. */
  isOpen: boolean;
  /** When the last pub/sub message arrived. */
  heardMs: number;
  /** Number of commands awaiting a reply. */
  pending: number;
}

/** The connections to another process, and the state of its PING replies. */
export class InstanceLink {
  commands: Link | undefined = undefined;
  hellos: Link | undefined = undefined;
  /** Reference count: the number of instances that share this link. */
  users = 0;
  dialledMs = 0;
  pingedMs = 0;
  /** Since when a valid PING reply has been outstanding; 0 if none is. Redis: `act_ping_time`. */
  waitingSinceMs: number;
  /** Times of the last PING reply, and of the last valid one. */
  answeredMs: number;
  validReplyMs: number;
  /** Error codes that have already been logged, by command. */
  readonly refusals = new Map<string, string>();

  constructor(nowMs: number) {
    this.waitingSinceMs = nowMs;
    this.answeredMs = nowMs;
    this.validReplyMs = nowMs;
  }

  /** Whether the process answers, but rejects this Sentinel's credentials. */
  get isLockedOut(): boolean {
    return this.refusals.get('PING') === 'NOPERM' || [...this.refusals.values()].includes('NOAUTH');
  }
}

export abstract class Instance {
  abstract readonly kind: Role | 'sentinel';
  runId = '';
  /** Whether the instance is SDOWN, and when it last became so. */
  isSdown = false;
  sdownSinceMs = 0;
  /** SDOWN for so long (GONE_MS) that it is unlikely to come back. */
  isGone = false;
  /** Removed from its group. Late replies are ignored. */
  isDropped = false;
  helloSentMs = 0;

  constructor(
    readonly group: Group,
    readonly address: Address,
    readonly instanceLink: InstanceLink,
  ) {
    instanceLink.users++;
  }

  /** Whether the command link is connected. */
  get isReachable(): boolean {
    return this.instanceLink.commands?.isOpen === true;
  }

  get isWorking(): boolean {
    return this.isReachable && !this.isSdown;
  }
}

export class DataServer extends Instance {
  /** The last INFO reply, raw and parsed, and when it arrived and was requested. */
  info: string | undefined = undefined;
  report: Report;
  reportMs = 0;
  askedMs = 0;
  /** Since when it has reported its current role, and its current master. */
  roleMs: number;
  followsMs: number;
  /** The host under which the master's INFO lists this replica. */
  listedAs: string;
  /** When a restart was detected. Reset to 0 by the next PONG. */
  rebootMs = 0;
  /** Until when a master that has restarted is polled often, because it may yet yield. */
  hurriedUntilMs = 0;
  /** A group's master: whether it has had a member, and since when the other two could replace it. */
  hasHadMember = false;
  replaceableMs = 0;
  isScriptKillSent = false;
  /**
   * During a failover: the progress of this replica's reconfiguration, and when SLAVEOF was sent.
   */
  reconf: 'sent' | 'inprog' | 'done' | undefined = undefined;
  reconfMs = 0;

  constructor(
    readonly kind: Role,
    group: Group,
    address: Address,
    nowMs: number,
    instanceLink = new InstanceLink(nowMs),
  ) {
    super(group, address, instanceLink);
    this.report = { ...NO_REPORT, role: kind };
    this.roleMs = nowMs;
    this.followsMs = nowMs;
    this.listedAs = address.host;
  }
}

export interface Vote {
  /** A Sentinel ID, or `*` if unknown, as after a restart. */
  readonly leader: string;
  readonly epoch: number;
}

export const NO_LEADER = '*';

export class Peer extends Instance {
  readonly kind = 'sentinel';
  helloMs = this.instanceLink.answeredMs;
  /** IS-MASTER-DOWN-BY-ADDR: when it was last sent, when it was answered, and the answer. */
  askedMs = 0;
  answeredMs = 0;
  saysDown = false;
  vote: Vote | undefined = undefined;
  /** The last epoch for which the peer has answered a vote request. */
  answeredEpoch = 0;
}

export interface Failover {
  /**
   * The trigger: ODOWN, SENTINEL FAILOVER (no election), or SENTINEL FAILOVER COORDINATED (never
   * without a handover).
   */
  readonly cause: 'odown' | 'forced' | 'coordinated';
  readonly startMs: number;
  epoch: number;
  state: 'wait_start' | 'select_slave' | 'send_slaveof_noone' | 'wait_promotion' | 'reconf_slaves';
  stateMs: number;
  /** After a split vote: when the next round starts. */
  retryMs: number;
  promoted: DataServer | undefined;
  /** Its run ID when it was selected. */
  runId: string;
  /** Whether the promotion is left to the master's FAILOVER. */
  isHandover: boolean;
  /** Whether FAILOVER has been sent, and neither refused nor aborted. */
  isMasterAsked: boolean;
  /** Whether the master has accepted FAILOVER. */
  isAccepted: boolean;
}

/** Long enough for a reconnect and an INFO. */
const RECHECK_MS = 5000;

export class Group {
  master: DataServer;
  replicas: DataServer[] = [];
  peers: Peer[] = [];
  /** `rename-command`: maps an upper-case command name to its name on these servers. */
  readonly renames = new Map<string, string>();
  /** The epoch of the failover that promoted `currentMaster`. */
  configEpoch = 0;
  /** This Sentinel's last vote. It is neither counted nor sent until it is also `savedVote`. */
  vote: Vote = { leader: NO_LEADER, epoch: 0 };
  savedVote: Vote = this.vote;
  /** Since when the master has been ODOWN; 0 if it is not. */
  odownSinceMs = 0;
  failover: Failover | undefined = undefined;
  /** When this Sentinel, or one that it has voted for, last began a failover. */
  attemptMs = 0;
  /** The `attemptMs` for which "Next failover delay" has been logged. */
  toldAttemptMs = 0;
  /** Whether the servers form a synchronous group. Undefined until a master or a member has reported. */
  isSynchronous: boolean | undefined = undefined;

  constructor(
    readonly name: string,
    address: Address,
    readonly options: GroupOptions,
    nowMs: number,
  ) {
    this.master = new DataServer('master', this, address, nowMs);
  }

  /**
   * The master to announce: during a failover, the promoted replica as soon as it reports the
   * master role.
   */
  get currentMaster(): DataServer {
    const { failover } = this;
    return failover?.state === 'reconf_slaves' ? failover.promoted! : this.master;
  }

  /** A failover has ended with the same master. The next waits only until its state is known again. */
  endAttempt(nowMs: number): void {
    const latestMs = nowMs + RECHECK_MS - 2 * this.options['failover-timeout'];
    if (this.attemptMs !== 0) this.attemptMs = Math.min(this.attemptMs, latestMs);
  }

  /** Whether this Sentinel has voted for a leader that went down before it announced a master. */
  get hasLostLeader(): boolean {
    const { configEpoch, peers, vote } = this;
    if (vote.epoch <= configEpoch) return false;
    return peers.some(({ isSdown, runId }) => isSdown && runId === vote.leader);
  }

  /** Whether the master has stepped down, and nobody will announce its successor. */
  get isAbandoned(): boolean {
    return this.master.report.role === 'slave' && this.hasLostLeader;
  }

  get servers(): DataServer[] {
    return [this.master, ...this.replicas];
  }

  /** More than half of all known Sentinels, including dead ones. */
  get majority(): number {
    return Math.floor((this.peers.length + 1) / 2) + 1;
  }

  /** Number of Sentinels that are not SDOWN, including this one. */
  get usableVoters(): number {
    return 1 + this.peers.filter(({ isSdown }) => !isSdown).length;
  }
}
