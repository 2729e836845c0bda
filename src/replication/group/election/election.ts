/**
 * A member of a group that elects its master: connects the rules (../state/election-rules.ts) to the server.
 *
 *     roster.ts: the others' reports ──┐                 ┌──> stand, follow, or be idle
 *                                      ├──> check ───────┼──> ../port: where `synchronous-port` leads
 *     a tick, or a change of role ─────┘                 └──> reporter.ts: its own report
 */

import { type MasterAddress, NO_MASTER } from '../../../server/api/replication/replication.js';
import type { Client } from '../../../server/clients/client.js';
import type { Peer } from '../../../server/clients/peers.js';
import type { Transport } from '../../../server/clients/transport.js';
import type { ShutdownGroup } from '../../../server/lifecycle.js';
import { acknowledges } from '../master-role.js';
import type { Member } from '../member.js';
import type { ElectionParts } from '../parts.js';
import { dismissClients } from '../port/dismissal.js';
import { GroupPort, type Route } from '../port/group-port.js';
import { MemberReserve } from '../port/member-reserve.js';
import { SentinelFace } from '../port/sentinel-face.js';
import { type Action, decide, holdsMembers } from '../state/election-rules.js';
import { explainElection } from '../state/explain.js';
import type { MemberReport } from '../state/member-report.js';
import { AwakeClock } from './awake-clock.js';
import { plainReport, type Reporter } from './reporter.js';
import { Roster } from './roster.js';

export class Election implements ShutdownGroup {
  readonly roster: Roster;
  readonly port: GroupPort;
  readonly reserve: MemberReserve;
  private readonly sentinel: SentinelFace;
  private readonly time: AwakeClock;
  /** The seat that it follows, or 0. */
  private followed = 0;
  /** The seat to which FAILOVER hands over, or 0, and when it gives up. */
  private successor = 0;
  private handoverUntilMs = 0;
  private restUntilMs = 0;
  /** When each of these last held. A timeout runs from then. */
  private readonly lastMs = {
    /** It did not answer BUSY. */
    notBusy: 0,
    /** It was no candidate, or was fetching. */
    progressed: 0,
    /** The member that it follows has seen its link. */
    linked: 0,
    /** Any member has answered. */
    heard: 0,
    /** A member that follows it has answered, or it had no term. */
    followed: 0,
    hadMaster: 0,
  };
  /** The run ID of the server that the last action has followed. */
  private joinedAs = '';
  private isStarting = true;
  private isScheduled = false;
  private isStopped = false;
  private logged: readonly string[] = [];

  constructor(
    private readonly parts: ElectionParts,
    private readonly group: { readonly member: Member | undefined; readonly reporter: Reporter },
  ) {
    this.time = new AwakeClock(parts);
    this.roster = new Roster(parts, this.time, () => this.checkSoon());
    this.port = new GroupPort(parts, this.time);
    this.reserve = new MemberReserve(parts, this.time);
    this.sentinel = new SentinelFace(parts, this);
    this.time.start(() => this.tick());
  }

  private get member(): Member {
    return this.group.member!;
  }

  get timeoutMs(): number {
    return this.time.timeoutMs;
  }

  get ownAddress(): MasterAddress | undefined {
    return this.roster.servers[this.member.group.seat - 1]?.address;
  }

  /** The election has been switched off, or the server stops. */
  stop(): void {
    this.isStopped = true;
    for (const part of [this.time, this.roster, this.port, this.reserve, this.sentinel])
      part.stop();
  }

  // ---- reports

  /** The other members' reports. */
  get heard(): MemberReport[] {
    return this.roster.heard({ ...this.member.group, id: this.member.own.id });
  }

  get report(): MemberReport {
    const { heard, successor, member, roster } = this;
    const plain = plainReport(this.parts, member);
    const condition = this.conditionOf(plain);
    const follows = plain.isMaster ? 0 : this.followed;
    const isHeld = heard.some((other) => other.seat === follows && holdsMembers(other));
    const mayJoin = member.isSettled && member.fileError === undefined && condition !== 'stopping';
    return {
      ...plain,
      mode: 'elects',
      condition,
      seat: this.isMisplaced ? 0 : plain.seat,
      isFree: mayJoin && !isHeld && !this.isStarting && plain.term === 0 && successor === 0,
      follows,
      successor,
      hears: heard.map(({ seat }) => seat),
      list: roster.checksum,
    };
  }

  private conditionOf({ condition }: MemberReport): MemberReport['condition'] {
    const { isStopping, persistence } = this.parts;
    if (isStopping()) return 'stopping';
    const fault = persistence.diskErrors.refusal ?? this.member.fileError;
    if (fault !== undefined || this.isOverdue('notBusy')) return 'stuck';
    if (persistence.isScripting) return 'busy';
    return condition === 'ready' && this.time.nowMs < this.restUntilMs ? 'resting' : condition;
  }

  private isOverdue(what: keyof Election['lastMs'], share = 1): boolean {
    return this.time.nowMs - this.lastMs[what] >= this.timeoutMs * share;
  }

  // ---- the seat

  private get isSeatGiven(): boolean {
    return this.parts.config.values['synchronous-group'] !== null;
  }

  /** Whether the list contradicts its seat. A member that has a role keeps it, since a name may be outdated. */
  private get isMisplaced(): boolean {
    const places = this.roster.ownPlaces;
    if (this.parts.config.values.replicaof !== NO_MASTER) return false;
    return places.length > 0 && !places.includes(this.member.group.seat);
  }

  /** The first promise puts the seat and the name into group.conf. Until then, they follow the list and its members. */
  private findSeat(): void {
    const { member } = this;
    const [place = 0, other] = this.roster.ownPlaces;
    const seat = other === undefined ? place : 0;
    const name = this.roster.groupName ?? member.group.name;
    if (this.isSeatGiven || !member.own.isBlank) return;
    if (seat === member.group.seat && name === member.group.name) return;
    if (member.group.seat !== 0) this.act('idle');
    member.group = { ...member.group, name, seat };
    if (seat === 0) return;
    this.parts.log.notice(`This server has seat ${seat} in the synchronous group ${name}.`);
  }

  // ---- the rules

  private tick(): void {
    const { member, roster } = this;
    roster.tick(member.group.seat);
    this.check();
    this.port.tick();
    this.reserve.tick();
    this.logProblems();
  }

  /** Its own state, or a report, has changed. */
  checkSoon(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.parts.clock.defer(() => {
      this.isScheduled = false;
      this.check();
    });
  }

  check(): void {
    if (this.isStopped) return;
    const { heard, member } = this;
    this.isStarting &&= this.roster.isAwaited;
    this.noteTimes(heard);
    if (member.isSettled && !this.isStarting) {
      this.findSeat();
      this.endAttempts(heard);
      this.act(decide(this.report, heard));
      if (this.parts.isStopping()) this.leave();
    }
    const route = this.findRoute(heard);
    if (route !== undefined || !member.isRunning) this.lastMs.hadMaster = this.time.nowMs;
    this.port.lead(route, heard, this.isOverdue('heard'));
    this.sentinel.announce(route);
    this.group.reporter.spread(this.report);
  }

  private noteTimes(heard: readonly MemberReport[]): void {
    const { link, scripts } = this.parts;
    const { asMaster, group } = this.member;
    const { lastMs } = this;
    const { nowMs } = this.time;
    const master = heard.find(({ seat }) => seat === this.followed);
    const isFetching = link.state === 'sync' || link.state === 'connected';
    if (!scripts().isAnswering) lastMs.notBusy = nowMs;
    if (asMaster?.rules.term !== 0 || isFetching) lastMs.progressed = nowMs;
    if (master?.mode === 'single' || master?.joined.includes(group.seat) !== false)
      lastMs.linked = nowMs;
    if (!asMaster?.held) lastMs.followed = nowMs;
    for (const { follows, seat } of heard) {
      const { activeMs } = this.roster.servers[seat - 1]!;
      lastMs.heard = Math.max(lastMs.heard, activeMs);
      if (follows === group.seat) lastMs.followed = Math.max(lastMs.followed, activeMs);
    }
  }

  /** Ends a handover that is complete or has failed, and by rule E4 a candidacy that makes no progress. */
  private endAttempts(heard: readonly MemberReport[]): void {
    const { failover, log, random } = this.parts;
    const { nowMs, timeoutMs } = this.time;
    const successor = heard.find(({ seat }) => seat === this.successor);
    if (
      this.successor !== 0 &&
      (successor?.term !== 0 || nowMs >= this.handoverUntilMs || this.member.asMaster)
    ) {
      this.successor = 0;
      if (failover.state !== 'no-failover' && !successor?.term) failover.abort();
    }
    if (!this.isOverdue('progressed')) return;
    log.warning(`This member steps back, because no term has begun. ${this.member.waitReason}`);
    this.restUntilMs = nowMs + (random() + 0.5) * (timeoutMs / 2);
    this.act('idle');
  }

  private act(action: Action): void {
    const { config, lead, link, log } = this.parts;
    if (action === 'stay') {
      this.joinedAs = '';
    } else if (action === 'stand') {
      log.notice('This member stands for election.');
      this.lastMs.progressed = this.time.nowMs;
      lead();
    } else if (action === 'idle') {
      if (config.values.replicaof !== NO_MASTER) this.follow(0, NO_MASTER);
    } else {
      const { address, name } = this.roster.servers[action.seat - 1]!;
      const { host, port } = config.values.replicaof ?? NO_MASTER;
      // A refused link would wait for up to a second, and a half-open one for `repl-timeout`.
      const isRenewed = link.state === 'connect' && action.runId !== this.joinedAs;
      const isLost = this.isOverdue('linked', 0.5) && link.syncError === undefined;
      this.joinedAs = action.runId;
      this.followed = action.seat;
      if (host !== address.host || port !== address.port)
        log.notice(`Following seat ${action.seat} (${name}).`);
      else if (!isRenewed && !isLost) return;
      this.follow(action.seat, address);
    }
  }

  private follow(seat: number, address: MasterAddress): void {
    const { failover, follow } = this.parts;
    if (failover.state !== 'no-failover') failover.abort();
    this.followed = seat;
    this.lastMs.linked = this.time.nowMs;
    follow(address);
  }

  /** The master, as far as this member knows. One that nobody has followed for the timeout counts as none. */
  private findRoute(heard: readonly MemberReport[]): Route | undefined {
    const { asMaster, group } = this.member;
    const own = { runId: this.parts.runId, seat: group.seat, term: asMaster?.rules.term ?? 0 };
    const master = asMaster ? own : heard.find(({ seat }) => seat === this.followed);
    if (!master?.term || (asMaster?.serves === false && this.isOverdue('followed')))
      return undefined;
    const { runId, seat, term } = master;
    return {
      address: this.roster.servers[seat - 1]!.address,
      isOwn: master === own,
      runId,
      seat,
      term,
    };
  }

  // ---- handovers

  /** Whether FAILOVER may choose the member that has joined on this connection. */
  mayLead(client: Client): boolean {
    const seat = this.member.asMaster?.seatOf(client)?.report.seat;
    return this.heard.every((other) => other.seat !== seat || other.condition === 'ready');
  }

  /** FAILOVER is about to make this server a replica of `target`. */
  handOver({ host, port }: MasterAddress): void {
    const seats = this.member.asMaster!.rules.seats;
    const successor = seats.find(
      ({ link }) => link.address.host === host && link.address.port === port,
    );
    this.followed = this.successor = successor?.report.seat ?? 0;
    this.lastMs.linked = this.time.nowMs;
    this.handoverUntilMs = this.time.nowMs + this.timeoutMs;
  }

  /** Whether it has a term, and another member could take over. */
  get hasSuccessor(): boolean {
    const seats = this.member.asMaster?.rules.seats ?? [];
    return seats.some((seat) => acknowledges(seat) && this.mayLead(seat.link.client));
  }

  /** A planned stop. */
  private leave(): void {
    const { failover } = this.parts;
    if (failover.state !== 'no-failover' || !this.hasSuccessor) return;
    failover.begin({ isForced: false, target: undefined, timeoutMs: this.timeoutMs });
  }

  get hasLeft(): boolean {
    return !this.hasSuccessor && this.successor === 0 && this.port.connections === 0;
  }

  // ---- clients

  /** Those that are no clients of this server, but count toward its `maxclients`. */
  get connections(): number {
    return this.port.connections + this.reserve.connections;
  }

  accept(transport: Transport, peer: Peer): void {
    if (peer.isOnGroupPort) this.port.accept(transport, peer);
    else this.reserve.accept(transport, peer);
  }

  dismissClients(): void {
    dismissClients(this.parts);
  }

  // ---- for the operator

  /** Whether it serves, or acknowledges for a master that it hears. */
  get isInService(): boolean {
    const { applier, history, link } = this.parts;
    const { asMaster, own } = this.member;
    if (this.port.route === undefined || this.report.condition === 'stuck') return false;
    if (asMaster !== undefined) return asMaster.serves;
    return (
      link.state === 'connected' && own.isIntact && (applier.ackLimit > 0 || history.offset === 0)
    );
  }

  /** Why it neither is a master nor follows one. */
  get waitReason(): string | undefined {
    const { heard, member, report, roster } = this;
    if (report.isMaster || this.port.route !== undefined) return undefined;
    const cause =
      report.seat === 0 ? roster.whySeatless(member.group.seat) : explainElection(report, heard);
    return [cause, ...roster.problems(report), this.parts.link.syncError ?? []].flat().join(' ');
  }

  /** Logs each problem when it appears. A group that is starting gets the timeout first. */
  private logProblems(): void {
    const { heard, member, roster } = this;
    if (this.time.nowMs < this.timeoutMs) return;
    const unlike = heard.filter(({ list, mode }) => mode === 'elects' && list !== roster.checksum);
    const reason = this.isOverdue('hadMaster') ? this.waitReason : undefined;
    const texts = [
      ...unlike.map(({ seat }) => `Seat ${seat} has other synchronous-members than this server.`),
      ...(reason === undefined
        ? roster
            .problems({ ...member.group, id: member.own.id })
            .map((text) => `No report from ${text}`)
        : [reason]),
    ];
    for (const text of texts) if (!this.logged.includes(text)) this.parts.log.warning(text);
    this.logged = texts;
  }
}
