/** Who is down, as far as this Sentinel alone can tell (sdown). */
import { DataServer, type Instance } from './group.js';
import type { Links } from './links.js';
import type { Answer } from './outside.js';
import type { SentinelView } from './view.js';

/** A replica or Sentinel that is down for so long is called gone. */
export const GONE_MS = 3_600_000;
/** Errors of a server that is well and has to wait for something. */
const WAITING = /^(LOADING|MASTERDOWN)/;

export class Pings {
  constructor(
    private readonly view: SentinelView,
    private readonly links: Links,
  ) {}

  /** Each tick. */
  check(instance: Instance): void {
    const { links, view } = this;
    const { contact, group } = instance;
    const periodMs = Math.min(
      view.periods['ping-period'],
      group.options['down-after-milliseconds'],
    );
    const pauseMs = contact.pingedMs > contact.answeredMs ? periodMs / 2 : periodMs;
    if (view.nowMs - contact.pingedMs > pauseMs && links.hasRoom(instance)) {
      contact.pingedMs = view.nowMs;
      contact.waitingSinceMs ||= view.nowMs;
      links.send(instance, ['PING'], (answer) => this.answered(instance, answer));
    }
    if (!view.tilt.isOn) this.judge(instance);
  }

  private answered(instance: Instance, answer: Answer): void {
    const { contact } = instance;
    const error = answer instanceof Error ? answer.message : '';
    contact.answeredMs = this.view.nowMs;
    if (answer === 'PONG' || WAITING.test(error)) {
      contact.wellMs = this.view.nowMs;
      contact.waitingSinceMs = 0;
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

  private judge(instance: Instance): void {
    const { view } = this;
    const { group } = instance;
    const isMaster = instance === group.master;
    const isSdown = this.isSilent(instance) || (isMaster && this.isUnfit(group.master));
    if (isSdown !== instance.isSdown) {
      instance.isSdown = isSdown;
      instance.isGone = false;
      if (isSdown) instance.downMs = view.nowMs;
      view.event('warning', isSdown ? '+sdown' : '-sdown', instance);
    }
    if (!isSdown || isMaster || instance.isGone || view.nowMs - instance.downMs < GONE_MS) return;
    instance.isGone = true;
    view.event(
      'warning',
      '+gone',
      instance,
      `#down for an hour; SENTINEL PRUNE ${group.name} forgets it`,
    );
  }

  private isSilent({ contact, group }: Instance): boolean {
    const sinceMs = contact.waitingSinceMs || (contact.commands === undefined ? contact.wellMs : 0);
    return sinceMs !== 0 && this.view.nowMs - sinceMs > group.options['down-after-milliseconds'];
  }

  /** It answers, but as a replica; or it has restarted and loads for too long. */
  private isUnfit({ group, rebootMs, report, roleMs }: DataServer): boolean {
    const { nowMs, periods } = this.view;
    const { options } = group;
    if (rebootMs !== 0 && nowMs - rebootMs > options['master-reboot-down-after-period'])
      return true;
    const patienceMs = options['down-after-milliseconds'] + 2 * periods['info-period'];
    return report.role === 'slave' && nowMs - roleMs > patienceMs;
  }
}
