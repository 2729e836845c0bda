/**
 * The failover, as run by its leader (Redis: `sentinelFailoverStateMachine`). Each step follows as
 * soon as the reply it needs has arrived, rather than on the next tick.
 *
 *     wait_start ──> select_slave ──> send_slaveof_noone ──> wait_promotion ──> reconf_slaves ──> +switch-master
 *     election       by fresh INFOs   SLAVEOF NO ONE         INFO says master   `parallel-syncs` at a time
 *
 * A failover can be aborted until the promotion. From then on, the new address is announced with
 * the election's epoch as its config epoch. A coordinated failover sends FAILOVER to the master
 * instead of SLAVEOF NO ONE to the replica, so writes are paused until the replica has caught up.
 * A forced failover tries such a handover too. If that is refused or late, it returns to
 * send_slaveof_noone, and promotes the replica without the master.
 */

import { invariant } from '../../platform/invariant.js';
import { chooseReplica } from './choice.js';
import type { Election } from './election.js';
import type { DataServer, Failover, Group, Vote } from './group.js';
import type { Hellos } from './hellos.js';
import type { Infos } from './infos.js';
import type { Links } from './links.js';
import type { Members } from './members.js';
import type { CrashPoint, SentinelView } from './view.js';

export interface FailoverParts {
  readonly view: SentinelView;
  readonly election: Election;
  readonly hellos: Hellos;
  readonly infos: Infos;
  readonly links: Links;
  readonly members: Members;
}

/**
 * A Redis master does not request an ACK for FAILOVER. It waits for the one that a replica sends
 * every second, so a shorter timeout would fail at random.
 */
const MIN_PAUSE_MS = 1500;

/** The shutdown hooks of Helm charts send SENTINEL FAILOVER, and have about 20 s for all of it. */
const MAX_FORCED_PAUSE_MS = 5000;

/**
 * How long a handover may pause writes. The pause also blocks other Sentinels' hello
 * PUBLISH and the PINGs behind it, so it should end before the master looks SDOWN.
 */
function pauseLimitMs({ failover, options }: Group): number {
  const limitMs = Math.max(Math.ceil(options['down-after-milliseconds'] / 2), MIN_PAUSE_MS);
  return failover!.cause === 'forced' ? Math.min(limitMs, MAX_FORCED_PAUSE_MS) : limitMs;
}

/** Whether it has answered INFO on its present link. Until then, it may be a new, empty process. */
function isIdentified({ instanceLink, isReachable, reportMs }: DataServer): boolean {
  return isReachable && reportMs >= instanceLink.commands!.createdMs;
}

export class Failovers {
  constructor(private readonly parts: FailoverParts) {
    parts.election.onVote = (group) => this.advance(group);
    parts.infos.onReport = ({ group }) => this.advance(group);
  }

  /**
   * Called on each tick outside TILT. Automatic failovers start only here: the tick interval is
   * random, so Sentinels rarely start at the same time.
   */
  check(group: Group): void {
    const { infos, view } = this.parts;
    const { attemptMs, failover } = group;
    if (failover?.state === 'wait_promotion') infos.ask(failover.promoted!);
    if (failover !== undefined) this.advance(group);
    if (failover !== undefined || group.odownSinceMs === 0) return;
    const waitMs = attemptMs + 2 * group.options['failover-timeout'] - view.nowMs;
    if (attemptMs === 0 || waitMs <= 0 || group.isAbandoned) this.begin(group, 'odown');
    else if (group.toldAttemptMs !== attemptMs) {
      group.toldAttemptMs = attemptMs;
      const date = new Date(view.outside.unixMs() + waitMs).toUTCString();
      view.outside.log('notice', `Next failover delay: I will not start a failover before ${date}`);
    }
  }

  begin(group: Group, cause: Failover['cause']): void {
    const { election, view } = this.parts;
    const { nowMs } = view;
    const failover: Failover = {
      cause,
      startMs: nowMs,
      epoch: 0,
      state: 'wait_start',
      stateMs: nowMs,
      retryMs: 0,
      promoted: undefined,
      runId: '',
      isHandover: false,
      isMasterAsked: false,
      isAccepted: false,
    };
    invariant(group.failover === undefined, 'a master has one failover at a time');
    group.failover = failover;
    election.takeEpoch(group, failover);
    view.event('warning', '+try-failover', group.master);
    election.beginRound(group, failover);
  }

  /** Aborts an automatic failover that has not selected a replica yet: the master was not down after all. */
  withdraw(group: Group): void {
    const { failover } = group;
    if (failover?.cause !== 'odown' || failover.promoted !== undefined) return;
    this.abort(group, 'credentials-changed');
    // The master may really fail soon: that must not wait for twice the failover-timeout.
    group.attemptMs = 0;
  }

  /** Advances the failover as far as possible. */
  private advance(group: Group): void {
    const { failover } = group;
    if (failover === undefined || this.parts.view.tilt.isOn) return;
    const { state } = failover;
    if (state === 'wait_start') this.awaitElection(group, failover);
    else if (state === 'select_slave') this.select(group, failover);
    else if (state === 'reconf_slaves') this.reconfigure(group, failover);
    else this.promote(group, failover);
    if (failover.state !== state) this.advance(group);
  }

  private awaitElection(group: Group, failover: Failover): void {
    const { election, view } = this.parts;
    const outcome = election.outcome(group, failover);
    if (outcome === 'lost') {
      const { name, peers, usableVoters } = group;
      this.abort(group, 'not-elected');
      view.outside.log(
        'notice',
        `${usableVoters} of ${peers.length + 1} Sentinels of ${name} answer, and a leader needs ${election.needed(group)} votes.`,
      );
    }
    if (outcome !== 'won') return;
    const isForMe = (vote?: Vote) => vote?.leader === view.myId && vote.epoch === failover.epoch;
    const votes = 1 + group.peers.filter(({ vote }) => isForMe(vote)).length;
    invariant(isForMe(group.savedVote), 'a leader has saved its own vote');
    invariant(
      failover.cause === 'forced' || votes >= group.majority,
      'a leader has the votes of a majority in its epoch',
    );
    view.event('warning', '+elected-leader', group.master);
    if (this.crashes('crash-after-election')) return;
    this.beginSelection(group, failover);
  }

  private beginSelection(group: Group, failover: Failover): void {
    this.enter(failover, 'select_slave', group.master);
    for (const replica of group.replicas) this.parts.infos.ask(replica);
  }

  private select(group: Group, failover: Failover): void {
    const { links, view } = this.parts;
    const isAwaited = ({ isWorking, reportMs }: DataServer) =>
      isWorking && reportMs < failover.stateMs;
    if (
      view.nowMs - failover.stateMs < view.periods['ping-period'] &&
      group.replicas.some(isAwaited)
    )
      return;
    if (failover.cause === 'odown' && this.hasLostSuccessor(group)) {
      this.reinstate(group, failover);
      return;
    }
    failover.promoted = chooseReplica(view, group);
    if (failover.promoted === undefined) {
      this.abort(group, 'no-good-slave');
      return;
    }
    const { master } = group;
    const { report, runId } = failover.promoted;
    const isLinked = master.isWorking && report.role === 'slave' && report.isLinkUp;
    failover.runId = runId;
    failover.isHandover = failover.cause === 'forced' ? isLinked : failover.cause === 'coordinated';
    // Under CLIENT PAUSE WRITE, FAILOVER would wait behind a hello until the pause ends.
    if (failover.isHandover && master.instanceLink.commands?.pending)
      links.reconnect(master.instanceLink);
    view.event('warning', '+selected-slave', failover.promoted);
    this.enter(failover, 'send_slaveof_noone', failover.promoted);
  }

  /** Whether the master answers, but waits for a successor that is down or has lost its data. */
  private hasLostSuccessor({ master, replicas }: Group): boolean {
    const { view } = this.parts;
    if (!master.isReachable) return false;
    if (view.nowMs - master.reportMs > 2 * view.periods['ping-period']) return false;
    // A replica that has left this master shows that the successor took over before it failed.
    if (replicas.some((replica) => replica.isWorking && !view.follows(replica, master)))
      return false;
    const successor = replicas.find((replica) => view.follows(master, replica));
    if (successor === undefined) return false;
    if (successor.isSdown) return master.report.isHandingOver;
    // It has restarted empty before its new role was saved, so each now replicates the other.
    return successor.isWorking && successor.report.priority === 0 && master.report.priority !== 0;
  }

  /** Cancels the handover. The new config epoch overrides the successor, should it have been announced. */
  private reinstate(group: Group, failover: Failover): void {
    const { hellos, links, view } = this.parts;
    links.sendSlaveOf(group.master, undefined);
    group.configEpoch = failover.epoch;
    this.abort(group, 'successor-lost');
    group.endAttempt(view.nowMs);
    view.save();
    hellos.sendHellos(group);
  }

  private promote(group: Group, failover: Failover): void {
    const { infos, links, view } = this.parts;
    const { cause, isHandover } = failover;
    const promoted = failover.promoted!;
    const isSent = failover.state === 'wait_promotion';
    const hasRestarted = promoted.runId !== failover.runId;
    if (hasRestarted && cause === 'odown') {
      // It was selected for data that it may no longer have.
      failover.promoted = undefined;
      this.beginSelection(group, failover);
    } else if (hasRestarted) {
      this.cancelHandover(group, failover);
      this.abort(group, 'slave-timeout');
    } else if (isSent && this.isPromoted(group, failover)) {
      this.publish(group, failover);
    } else if (
      !this.endsLateStep(group, failover) &&
      isIdentified(promoted) &&
      (isHandover ? !isSent && isIdentified(group.master) : !isSent || this.isSlaveOfLost(promoted))
    ) {
      if (isHandover) this.handOver(group, failover);
      else links.sendSlaveOf(promoted, undefined);
      promoted.reconfMs = view.nowMs;
      if (!isSent) this.enter(failover, 'wait_promotion', promoted);
      infos.ask(promoted);
    }
  }

  /** Applies the time limits of a handover and of a promotion. @returns whether one has ended it */
  private endsLateStep(group: Group, failover: Failover): boolean {
    const { cause, isHandover, stateMs } = failover;
    const waitedMs = this.parts.view.nowMs - stateMs;
    if (isHandover && cause === 'forced') {
      if (waitedMs <= pauseLimitMs(group)) return false;
      this.force(group, failover, 'has not handed over in time');
      return true;
    }
    const isLate =
      waitedMs > (isHandover ? 2 * pauseLimitMs(group) : group.options['failover-timeout']);
    // A master that has been passed over stays paused only while the promotion is likely to follow.
    if (isLate || (!isHandover && waitedMs > MIN_PAUSE_MS)) this.cancelHandover(group, failover);
    if (isLate) this.abort(group, 'slave-timeout');
    return isLate;
  }

  /** Continues without the master. If its writes are paused, they stay so, and none of them is lost. */
  private force({ name }: Group, failover: Failover, why: string): void {
    this.parts.view.outside.log('warning', `The master of ${name} ${why}. Forcing the failover.`);
    failover.isHandover = false;
    this.enter(failover, 'send_slaveof_noone', failover.promoted!);
  }

  private cancelHandover({ master }: Group, failover: Failover): void {
    if (failover.isMasterAsked) this.parts.links.send(master, ['FAILOVER', 'ABORT']);
    failover.isMasterAsked = false;
  }

  /** The master role alone proves no handover: a former master has it, and so may a restarted replica. */
  private isPromoted({ master }: Group, failover: Failover): boolean {
    const { isAccepted, isHandover, stateMs } = failover;
    const promoted = failover.promoted!;
    if (promoted.report.role !== 'master' || promoted.reportMs < stateMs) return false;
    if (!isHandover || isAccepted) return true;
    // The reply to FAILOVER may have been lost with its connection.
    return master.roleMs >= stateMs && this.parts.view.follows(master, promoted);
  }

  /**
   * Whether the link that carried the last SLAVEOF has been replaced since, so that the command may
   * be lost.
   */
  private isSlaveOfLost({ instanceLink, reconfMs }: DataServer): boolean {
    return instanceLink.commands !== undefined && instanceLink.commands.createdMs > reconfMs;
  }

  private handOver(group: Group, failover: Failover): void {
    const { address, listedAs } = failover.promoted!;
    const timeout = String(pauseLimitMs(group));
    const words = ['FAILOVER', 'TO', listedAs, String(address.port), 'TIMEOUT', timeout];
    failover.isMasterAsked = true;
    this.parts.links.send(group.master, words, (answer) => {
      if (answer instanceof Error) failover.isMasterAsked = false;
      if (group.failover !== failover || failover.state !== 'wait_promotion') return;
      if (!failover.isHandover) return;
      if (!(answer instanceof Error)) failover.isAccepted = true;
      else if (failover.cause === 'forced') this.force(group, failover, 'refuses to hand over');
      else this.abort(group, 'master-refused');
      this.advance(group);
    });
  }

  /** Announces the promoted replica as the new master. The failover can no longer be aborted. */
  private publish(group: Group, failover: Failover): void {
    const { hellos, links, members, view } = this.parts;
    const promoted = failover.promoted!;
    invariant(
      failover.epoch === group.vote.epoch,
      'a promotion is announced under the epoch of its election',
    );
    invariant(failover.epoch > group.configEpoch, "a failover raises the master's config epoch");
    view.event('warning', '+promoted-slave', promoted);
    if (failover.isHandover) {
      // FAILOVER has swapped the roles, but has neither rewritten the config files nor disconnected
      // the clients.
      links.sendSlaveOf(promoted, undefined);
      links.sendSlaveOf(group.master, promoted.address);
    } else if (failover.cause === 'forced' && group.master.isWorking) {
      // Each write that the old master still accepts is lost.
      links.sendSlaveOf(group.master, promoted.address, failover.isMasterAsked);
    }
    group.configEpoch = failover.epoch;
    this.enter(failover, 'reconf_slaves', group.master);
    view.save(() => this.crashes('crash-after-promotion'));
    members.reconfigureClients(group, 'leader', promoted.address);
    hellos.sendHellos(group);
  }

  private reconfigure(group: Group, failover: Failover): void {
    const { members, view } = this.parts;
    const promoted = failover.promoted!;
    const others = group.replicas.filter((replica) => replica !== promoted);
    for (const replica of others) this.noteProgress(replica, promoted);
    const isLate = view.nowMs - failover.stateMs > group.options['failover-timeout'];
    // If the new master is already SDOWN, end this failover so that the next can start.
    if (
      !isLate &&
      !promoted.isSdown &&
      others.some(({ isSdown, reconf }) => !isSdown && reconf !== 'done')
    ) {
      this.reconfigureNext(others, promoted);
      return;
    }
    if (isLate) view.event('warning', '+failover-end-for-timeout', group.master);
    view.event('warning', '+failover-end', group.master);
    for (const replica of isLate ? others : []) {
      if (replica.reconf === undefined) this.repoint(replica, promoted, '+slave-reconf-sent-be');
    }
    members.switchMaster(group, promoted.address);
  }

  private noteProgress(replica: DataServer, promoted: DataServer): void {
    const { view } = this.parts;
    if (replica.reconf === 'sent' && view.follows(replica, promoted)) {
      replica.reconf = 'inprog';
      view.event('notice', '+slave-reconf-inprog', replica);
    }
    // A member's link may stay down until the old master follows too, which it does after the failover.
    if (replica.reconf === 'inprog' && (replica.report.isLinkUp || replica.report.isMember)) {
      replica.reconf = 'done';
      view.event('notice', '+slave-reconf-done', replica);
    }
    if (replica.reconf === 'sent' && this.isSlaveOfLost(replica)) replica.reconf = undefined;
  }

  /**
   * Reconfigures replicas to follow the new master, at most `parallel-syncs` at a time. The members of a
   * synchronous group do not wait for their turn, because the master serves nobody without them.
   */
  private reconfigureNext(replicas: readonly DataServer[], promoted: DataServer): void {
    const { view } = this.parts;
    const underWay = () =>
      replicas.filter(({ reconf }) => reconf === 'sent' || reconf === 'inprog').length;
    for (const replica of replicas) {
      if (underWay() >= promoted.group.options['parallel-syncs'] && !replica.report.isMember)
        continue;
      if (replica.reconf === undefined && !replica.isSdown)
        this.repoint(replica, promoted, '+slave-reconf-sent');
      else if (
        replica.reconf === 'sent' &&
        view.nowMs - replica.reconfMs > view.periods['slave-reconf-timeout']
      ) {
        replica.reconf = 'done';
        view.event('notice', '-slave-reconf-sent-timeout', replica);
      }
    }
  }

  private repoint(replica: DataServer, promoted: DataServer, event: string): void {
    const { links, view } = this.parts;
    if (!replica.isReachable) return;
    links.sendSlaveOf(replica, promoted.address);
    replica.reconf = 'sent';
    replica.reconfMs = view.nowMs;
    view.event('notice', event, replica);
  }

  private enter(failover: Failover, state: Failover['state'], about: DataServer): void {
    const { view } = this.parts;
    failover.state = state;
    failover.stateMs = view.nowMs;
    view.event(
      about.kind === 'master' ? 'warning' : 'notice',
      `+failover-state-${state.replaceAll('_', '-')}`,
      about,
    );
  }

  private abort(group: Group, reason: string): void {
    invariant(group.failover!.state !== 'reconf_slaves', 'an announced promotion is not aborted');
    // A failed manual failover must not delay an automatic one.
    if (group.failover!.cause !== 'odown' && group.vote.leader === this.parts.view.myId)
      group.attemptMs = 0;
    group.failover = undefined;
    this.parts.view.event('warning', `-failover-abort-${reason}`, group.master);
  }

  private crashes(point: CrashPoint): boolean {
    const { crashPoints, outside } = this.parts.view;
    if (!crashPoints.has(point)) return false;
    outside.log('warning', 'Sentinel CRASH because of SENTINEL simulate-failure');
    outside.crash();
    return true;
  }
}
