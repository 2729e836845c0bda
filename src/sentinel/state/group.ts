/**
 * A master with all that belongs to it, as this Sentinel sees it.
 *
 *     Group ── master, replicas: DataServer ── Contact ── a link for commands, one for hellos
 *           └─ peers: other Sentinels ──────── Contact ── one link, shared by all groups that know the peer
 *
 * All times are of the monotonic clock, in ms; 0: never.
 */
import type { Address } from './addresses.js';
import type { Connection } from './outside.js';
import { NO_REPORT, type Report, type Role } from './report.js';
import type { GroupOptions } from './settings.js';

export interface Link {
  readonly connection: Connection;
  readonly createdMs: number;
  /** Connected; for hellos: subscribed. */
  isOpen: boolean;
  /** When something last came over it. */
  heardMs: number;
  /** Commands that are not answered yet. */
  pending: number;
}

/** The way to another process, and how it answers PINGs. */
export class InstanceLink {
  commands: Link | undefined = undefined;
  hellos: Link | undefined = undefined;
  /** How many instances share it. */
  users = 0;
  dialledMs = 0;
  pingedMs = 0;
  /** Since when a good answer to a PING is waited for; 0: none is. */
  waitingSinceMs: number;
  /** Of the last answer to a PING, and the last good one. */
  answeredMs: number;
  wellMs: number;
  /** Errors that the log has told of, by command. */
  readonly refusals = new Map<string, string>();

  constructor(nowMs: number) {
    this.waitingSinceMs = nowMs;
    this.answeredMs = nowMs;
    this.wellMs = nowMs;
  }

  /** Whether the process answers, but rejects this Sentinel's credentials. */
  get isLockedOut(): boolean {
    return this.refusals.get('PING') === 'NOPERM' || [...this.refusals.values()].includes('NOAUTH');
  }
}

export abstract class Instance {
  abstract readonly kind: Role | 'sentinel';
  runId = '';
  /** Whether it is down as far as this Sentinel can tell (sdown), and when that last began. */
  isSdown = false;
  downMs = 0;
  /** Down for so long that it is unlikely to come back. */
  isGone = false;
  /** No longer in its group: late answers mean nothing. */
  isDropped = false;
  greetedMs = 0;

  constructor(
    readonly group: Group,
    readonly address: Address,
    readonly contact: InstanceLink,
  ) {
    contact.users++;
  }

  /** Whether it can be sent commands. */
  get isReachable(): boolean {
    return this.contact.commands?.isOpen === true;
  }

  get isWorking(): boolean {
    return this.isReachable && !this.isSdown;
  }
}

export class DataServer extends Instance {
  /** Its last INFO, as text and as facts; when that came, and when it was asked for. */
  info: string | undefined = undefined;
  report: Report;
  reportMs = 0;
  askedMs = 0;
  /** Since when it has reported this role, and this master. */
  roleMs: number;
  followsMs: number;
  /** The host by which its master knows it. */
  listedAs: string;
  /** When it was found to have restarted, if it has not said PONG since. */
  rebootMs = 0;
  isScriptKillSent = false;
  /** In a failover: how far it is on its way to the new master, and when it was told. */
  reconf: 'sent' | 'inprog' | 'done' | undefined = undefined;
  reconfMs = 0;

  constructor(
    readonly kind: Role,
    group: Group,
    address: Address,
    nowMs: number,
    contact = new InstanceLink(nowMs),
  ) {
    super(group, address, contact);
    this.report = { ...NO_REPORT, role: kind };
    this.roleMs = nowMs;
    this.followsMs = nowMs;
    this.listedAs = address.host;
  }
}

export interface Vote {
  /** A Sentinel's id; `*`: not known, as after a restart. */
  readonly leader: string;
  readonly epoch: number;
}

export const NOBODY = '*';

export class Peer extends Instance {
  readonly kind = 'sentinel';
  helloMs = this.contact.answeredMs;
  /** When it was last asked about the master, when it answered, and what. */
  askedMs = 0;
  answeredMs = 0;
  saysDown = false;
  vote: Vote | undefined = undefined;
  /** The last epoch in which it has answered a request for its vote. */
  answeredEpoch = 0;
}

export interface Failover {
  /** Why: the master is down, or an operator wants it without an election, or without loss. */
  readonly cause: 'odown' | 'forced' | 'coordinated';
  readonly startMs: number;
  epoch: number;
  state: 'wait_start' | 'select_slave' | 'send_slaveof_noone' | 'wait_promotion' | 'reconf_slaves';
  stateMs: number;
  /** After a round of votes without a winner: when the next begins. */
  retryMs: number;
  promoted: DataServer | undefined;
}

export class Group {
  master: DataServer;
  replicas: DataServer[] = [];
  peers: Peer[] = [];
  /** Commands by their own name in capitals, and as these servers know them. */
  readonly renames = new Map<string, string>();
  /** Of the failover that has made `currentMaster` the master. */
  configEpoch = 0;
  /** This Sentinel's last vote. It counts, here and for others, only once it is `savedVote`. */
  vote: Vote = { leader: NOBODY, epoch: 0 };
  savedVote: Vote = this.vote;
  /** Since when a quorum agrees that the master is down (odown); 0: it does not. */
  odownSinceMs = 0;
  failover: Failover | undefined = undefined;
  /** When this Sentinel, or one that it has voted for, last began a failover. */
  attemptMs = 0;
  /** The attempt behind which the log has told of the pause. */
  toldAttemptMs = 0;

  constructor(
    readonly name: string,
    address: Address,
    readonly options: GroupOptions,
    nowMs: number,
  ) {
    this.master = new DataServer('master', this, address, nowMs);
  }

  /** Who is named to others: a replica, from the moment in which it has said that it is a master. */
  get currentMaster(): DataServer {
    const { failover } = this;
    return failover?.state === 'reconf_slaves' ? failover.promoted! : this.master;
  }

  get servers(): DataServer[] {
    return [this.master, ...this.replicas];
  }

  /** More than half of all Sentinels that are known, dead ones too. */
  get majority(): number {
    return Math.floor((this.peers.length + 1) / 2) + 1;
  }

  /** Sentinels that are not down, this one included. */
  get usableVoters(): number {
    return 1 + this.peers.filter(({ isSdown }) => !isSdown).length;
  }
}
