/**
 * Polls servers with INFO, to discover replicas and to fix those with the wrong role or master.
 * Redis: `sentinelRefreshInstanceInfo`.
 */
import type { DataServer, Group } from './group.js';
import type { Links } from './links.js';
import type { Members } from './members.js';
import { parseReport, type Report } from './report.js';
import type { SentinelView } from './view.js';

/** The INFO period while a failover or a role change is expected. */
const HURRIED_MS = 1000;
/**
 * A replica that reports the master role may really have been promoted. Wait this many publish
 * periods for the hello that would announce it.
 */
const HELLO_PERIODS = 4;

export class Infos {
  /** Called for each INFO reply, except during TILT. */
  onReport: (server: DataServer) => void = () => {};

  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
    private readonly members: Members,
  ) {}

  /** Called on each tick. */
  check(server: DataServer): void {
    const { nowMs, periods } = this.view;
    const { askedMs, instanceLink } = server;
    const periodMs = this.isHurried(server) ? HURRIED_MS : Infinity;
    // After a reconnect, the server may be a new process.
    const isNew = askedMs < (instanceLink.commands?.createdMs ?? 0);
    if (isNew || nowMs - askedMs > Math.min(periodMs, periods['info-period'])) this.ask(server);
  }

  private isHurried({ group, hurriedUntilMs, kind, report }: DataServer): boolean {
    const { failover, master } = group;
    if (report.role !== kind) return true;
    if (kind === 'slave')
      return master.isSdown || master.report.isStalled || !!failover || report.linkDownMs !== 0;
    // Only INFO shows that a group's master has lost its members.
    if (report.isMember || report.isYielding) return true;
    return this.view.nowMs < hurriedUntilMs || group.hasLostLeader;
  }

  /**
   * @param isPartial asks only for the sections of the report, and keeps the text for SENTINEL
   *   INFO-CACHE
   */
  ask(server: DataServer, isPartial = false): void {
    if (!this.links.canSend(server)) return;
    server.askedMs = this.view.nowMs;
    this.links.send(server, isPartial ? ['INFO', 'server', 'replication'] : ['INFO'], (info) => {
      if (typeof info !== 'string' || server.isDropped) return;
      const report = info === server.info ? server.report : parseReport(info, server.report);
      if (report === undefined) return;
      if (!isPartial) server.info = info;
      this.take(server, report);
      if (server.kind === 'master') this.findReplicas(server);
      if (this.view.tilt.isOn) return;
      if (server.kind === 'slave') this.repair(server);
      this.onReport(server);
    });
  }

  private take(server: DataServer, report: Report): void {
    const { view } = this;
    const { group, kind, report: before } = server;
    server.report = report;
    server.reportMs = view.nowMs;
    if (server.runId !== '' && server.runId !== report.runId) {
      view.event('notice', '+reboot', server);
      server.hurriedUntilMs = view.nowMs + view.periods['info-period'];
      if (kind === 'master' && group.options['master-reboot-down-after-period'] > 0)
        server.rebootMs = view.nowMs;
    }
    server.runId = report.runId;
    server.hasHadMember ||= report.isMember && !report.isStalled;
    // The master joins a synchronous group last, and leaves it first.
    if (kind === 'master') group.isSynchronous = report.isMember;
    else if (report.isMember) group.isSynchronous ??= true;
    // This Sentinel's last attempt knew nothing of the handover.
    if (report.isHandingOver && !before.isHandingOver && group.vote.leader === view.myId)
      group.endAttempt(view.nowMs);
    const { master, role } = report;
    if (
      master !== undefined &&
      (master.host !== before.master?.host || master.port !== before.master.port)
    ) {
      server.followsMs = view.nowMs;
      view.addresses.lookUp(master.host);
    }
    if (role === before.role) return;
    server.roleMs = view.nowMs;
    server.followsMs = view.nowMs;
    view.event(
      'verbose',
      role === kind ? '+role-change' : '-role-change',
      server,
      `new reported role is ${role}`,
    );
  }

  private findReplicas(master: DataServer): void {
    const { members, view } = this;
    for (const address of master.report.replicas) {
      view.withAddress(address, () => {
        if (master.isDropped) return;
        const known = members.serverAt(master.group, address);
        if (known !== undefined) known.listedAs = address.host;
        else {
          view.event('notice', '+slave', members.addReplica(master.group, address));
          view.save();
        }
      });
    }
  }

  /**
   * Points a misconfigured replica back to the master, after waiting long enough to rule out that
   * our own view is stale.
   */
  private repair(replica: DataServer): void {
    const { view } = this;
    const { nowMs, periods } = view;
    const { failover, master } = replica.group;
    const isSane =
      master.isWorking &&
      master.report.role === 'master' &&
      nowMs - master.reportMs < 2 * periods['info-period'];
    if (!isSane || failover !== undefined || view.follows(replica, master)) return;
    const isMaster = replica.report.role === 'master';
    const waitedMs = nowMs - Math.max(replica.followsMs, replica.sdownSinceMs);
    const isLate = !replica.isSdown && waitedMs > this.repairDelayMs(replica);
    if (!isLate && !this.isReplacedMaster(replica)) return;
    replica.followsMs = nowMs;
    this.links.sendSlaveOf(replica, master.address);
    view.event('notice', isMaster ? '+convert-to-slave' : '+fix-slave-config', replica);
  }

  private repairDelayMs({ group, report }: DataServer): number {
    const helloMs = this.view.periods['publish-period'];
    // Neither serves, so the repair can cost nothing, and the master waits for this member.
    const isIdleMember = report.isMember && (report.role === 'slave' || report.isStalled);
    if (isIdleMember && group.master.report.isStalled && this.knowsLatestMaster(group))
      return helloMs;
    if (report.role === 'master' || report.isHandingOver) return HELLO_PERIODS * helloMs;
    return group.options['failover-timeout'];
  }

  /**
   * Whether this is the master from which the present one took over, and no later failover can have
   * chosen it. All writes that it accepts will be lost, so it is demoted without the usual wait.
   */
  private isReplacedMaster({ followsMs, group, report, roleMs }: DataServer): boolean {
    // A repair has been tried or postponed since it reported this role.
    if (report.role !== 'master' || followsMs !== roleMs) return false;
    const { formerId } = group.master.report;
    return (
      formerId !== undefined && report.replicationId === formerId && this.knowsLatestMaster(group)
    );
  }

  /** Whether this Sentinel hears a majority, and knows of no election since the present master's. */
  private knowsLatestMaster({ configEpoch, majority, peers, vote }: Group): boolean {
    const { nowMs, periods } = this.view;
    const sinceMs = nowMs - 2 * periods['publish-period'];
    const heard = peers.filter(({ helloMs, isWorking }) => isWorking && helloMs > sinceMs);
    return vote.epoch <= configEpoch && heard.length + 1 >= majority;
  }
}
