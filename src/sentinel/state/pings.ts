/**
 * SDOWN (subjectively down): this Sentinel's own opinion that an instance has failed. Every master,
 * replica and peer is sent a PING once a second. PONG, -LOADING and -MASTERDOWN are valid replies.
 *
 *           no valid reply for `down-after-milliseconds`            masters only: quorum
 *     ok ────────────────────────────────────────────────> SDOWN ───────────────────────> ODOWN (election.ts)
 *      ^─────────────────── a valid reply ───────────────────┘
 *
 * A master is also SDOWN if it has reported the replica role for too long, or has not answered PONG
 * within `master-reboot-down-after-period` of a restart (`isUnfit`), or if the other members of its
 * synchronous group cannot reach it (`isCutOff`). SDOWN does not change during TILT.
 *
 * `checkSdown` is Redis's `sentinelCheckSubjectivelyDown`, and `answered` is
 * `sentinelPingReplyCallback`. Differences from Redis 7.2:
 * - Timeouts use the monotonic clock (see tilt.ts).
 * - New credentials restart the timer of an instance that rejected the old ones
 *   (`Links.reauthenticate`).
 * - A replica or Sentinel that has been SDOWN for an hour is flagged `gone`, for SENTINEL PRUNE.
 *
 * Source: "SDOWN and ODOWN failure state" in the Redis Sentinel documentation.
 */
import { DataServer, type Instance } from './group.js';
import type { Links } from './links.js';
import type { Answer } from './outside.js';
import type { SentinelView } from './view.js';

/** A replica or Sentinel that has been SDOWN for this long is flagged `gone`. */
export const GONE_MS = 3_600_000;
/** Error replies that count as valid PING replies. */
const WAITING = /^(LOADING|MASTERDOWN)/;

export class Pings {
  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
  ) {}

  /** Called on each tick. */
  check(instance: Instance): void {
    const { links, view } = this;
    const { instanceLink, group } = instance;
    const periodMs = Math.min(
      view.periods['ping-period'],
      group.options['down-after-milliseconds'],
    );
    const pauseMs = instanceLink.pingedMs > instanceLink.answeredMs ? periodMs / 2 : periodMs;
    if (view.nowMs - instanceLink.pingedMs > pauseMs && links.canSend(instance)) {
      instanceLink.pingedMs = view.nowMs;
      instanceLink.waitingSinceMs ||= view.nowMs;
      links.send(instance, ['PING'], (answer) => this.answered(instance, answer));
    }
    if (!view.tilt.isOn) this.checkSdown(instance);
  }

  private answered(instance: Instance, answer: Answer): void {
    const { instanceLink } = instance;
    const error = answer instanceof Error ? answer.message : '';
    instanceLink.answeredMs = this.view.nowMs;
    if (answer === 'PONG' || WAITING.test(error)) {
      instanceLink.validReplyMs = this.view.nowMs;
      instanceLink.waitingSinceMs = 0;
    }
    if (!(instance instanceof DataServer)) return;
    if (answer === 'PONG') {
      instance.rebootMs = 0;
      instance.isScriptKillSent = false;
    } else if (error.startsWith('BUSY') && instance.isSdown && !instance.isScriptKillSent) {
      instance.isScriptKillSent = true;
      this.links.send(instance, ['SCRIPT', 'KILL']);
    }
  }

  private checkSdown(instance: Instance): void {
    const { view } = this;
    const { group } = instance;
    const isMaster = instance === group.master;
    const isCutOff = isMaster && this.isCutOff(group.master);
    const isSdown = isCutOff || this.isSilent(instance) || (isMaster && this.isUnfit(group.master));
    if (isSdown !== instance.isSdown) {
      instance.isSdown = isSdown;
      instance.isGone = false;
      if (isSdown) instance.sdownSinceMs = view.nowMs;
      view.event('warning', isSdown ? '+sdown' : '-sdown', instance);
    }
    if (!isSdown || isMaster || instance.isGone || view.nowMs - instance.sdownSinceMs < GONE_MS)
      return;
    instance.isGone = true;
    view.event(
      'warning',
      '+gone',
      instance,
      `#down for an hour; SENTINEL PRUNE ${group.name} forgets it`,
    );
  }

  private isSilent({ instanceLink, group }: Instance): boolean {
    const sinceMs =
      instanceLink.waitingSinceMs ||
      (instanceLink.commands === undefined ? instanceLink.validReplyMs : 0);
    return sinceMs !== 0 && this.view.nowMs - sinceMs > group.options['down-after-milliseconds'];
  }

  /**
   * Whether a group's master has long been without a member, although both others are intact and try to
   * follow it. It serves nobody, and they can serve without it.
   */
  private isCutOff(master: DataServer): boolean {
    const { view } = this;
    const { nowMs } = view;
    const { options, replicas } = master.group;
    const isReady = (replica: DataServer) =>
      replica.isWorking && replica.report.isIntact && view.follows(replica, master);
    const isReplaceable = master.report.isStalled && replicas.filter(isReady).length >= 2;
    master.replaceableMs = isReplaceable ? master.replaceableMs || nowMs : 0;
    // If the last failover has not helped, the next waits as after any other failed attempt.
    const retryMs = master.hasHadMember ? 0 : 2 * options['failover-timeout'];
    const timeoutMs = Math.max(options['down-after-milliseconds'], retryMs);
    return isReplaceable && nowMs - master.replaceableMs > timeoutMs;
  }

  /**
   * Whether a master that answers is still SDOWN: it has lost its data, reports the replica role, or
   * is loading for too long after a restart.
   */
  private isUnfit({ group, rebootMs, report, roleMs }: DataServer): boolean {
    const { nowMs, periods } = this.view;
    const { options } = group;
    if (report.isYielding) return true;
    if (rebootMs !== 0 && nowMs - rebootMs > options['master-reboot-down-after-period'])
      return true;
    // After a completed handover, the leader needs time to announce the successor.
    const announceMs = report.isHandingOver || group.isAbandoned ? 0 : 2 * periods['info-period'];
    const timeoutMs = options['down-after-milliseconds'] + announceMs;
    return report.role === 'slave' && nowMs - roleMs > timeoutMs;
  }
}
