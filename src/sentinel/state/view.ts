/**
 * The data that all parts of the Sentinel state machine share (`sentinelState` in Redis), and the
 * emission of events.
 */

import { addressText } from '../../text/host-port.js';
import { type Address, Addresses } from './addresses.js';
import type { DataServer, Group, Instance } from './group.js';
import type { LogLevel, Outside } from './outside.js';
import { DEFAULT_PERIODS, DEFAULT_SETTINGS, type Periods, type Settings } from './settings.js';
import { Tilt } from './tilt.js';

export const CRASH_POINTS = ['crash-after-election', 'crash-after-promotion'] as const;
export type CrashPoint = (typeof CRASH_POINTS)[number];

export class SentinelView {
  /** Monotonic time of the current input. */
  nowMs: number;
  /** Keyed by master name. */
  readonly groups = new Map<string, Group>();
  /** The greatest epoch seen, and the greatest that is known to belong to an election. */
  currentEpoch = 0;
  electionEpoch = 0;
  readonly settings: Settings = { ...DEFAULT_SETTINGS };
  readonly periods: Periods = { ...DEFAULT_PERIODS };
  readonly crashPoints = new Set<CrashPoint>();
  readonly addresses: Addresses;
  readonly tilt: Tilt;
  private hasToldOfNames = false;

  constructor(
    readonly outside: Outside,
    public myId: string,
  ) {
    this.nowMs = outside.monotonicMs();
    this.addresses = new Addresses(this.settings, (name, done) =>
      outside.resolve(name, this.input(done)),
    );
    this.tilt = new Tilt(outside, this.periods, (name, text) =>
      this.announce('warning', name, text),
    );
  }

  /**
   * Updates `nowMs` and checks for TILT. Every input starts with this, since any input may be the
   * first after a stall.
   */
  wake(): void {
    const nowMs = this.outside.monotonicMs();
    this.tilt.check(this.nowMs, nowMs);
    this.nowMs = nowMs;
  }

  /** Wraps a callback for `Outside` so that it calls `wake` first. */
  input<T>(run: (value: T) => void): (value: T) => void {
    return (value) => {
      this.wake();
      run(value);
    };
  }

  save(done: (isSaved: boolean) => void = () => {}): void {
    this.outside.save(this.input(done));
  }

  raiseEpoch(epoch: number): void {
    if (epoch <= this.currentEpoch) return;
    this.currentEpoch = epoch;
    this.save();
    this.announce('warning', '+new-epoch', String(epoch));
  }

  /**
   * Calls `then` once a received address has been looked up and can be compared. A host name is
   * ignored unless `resolve-hostnames` is on.
   */
  withAddress({ host }: Address, then: () => void): void {
    if (this.addresses.isAllowed(host)) this.addresses.whenKnown(host, then);
    else if (!this.hasToldOfNames) {
      this.hasToldOfNames = true;
      this.outside.log(
        'warning',
        `Names such as '${host}' are ignored without 'sentinel resolve-hostnames yes'.`,
      );
    }
  }

  /** Whether the server's last INFO shows it as a replica of `master`. */
  follows({ report }: DataServer, master: DataServer): boolean {
    if (report.role !== 'slave' || report.master === undefined) return false;
    return this.addresses.areSame(report.master, master.address);
  }

  // ---- events

  /** Logs and publishes an event. A warning about a group also runs its `notification-script`. */
  announce(level: LogLevel, name: string, payload: string, group?: Group): void {
    const { outside } = this;
    outside.log(level, `${name} ${payload}`);
    outside.publish(name, payload);
    const script = group?.options['notification-script'];
    if (script && level === 'warning') outside.runScript([script, name, payload]);
  }

  event(level: LogLevel, name: string, about: Instance, more = ''): void {
    this.announce(level, name, this.describe(about) + (more && ` ${more}`), about.group);
  }

  /** `master name ip port`, or `slave name ip port @ name ip port` */
  describe(instance: Instance): string {
    const { address, group, kind } = instance;
    const own = `${kind} ${this.nameOf(instance)} ${this.words(address).join(' ')}`;
    return kind === 'master'
      ? own
      : `${own} @ ${group.name} ${this.words(group.master.address).join(' ')}`;
  }

  nameOf({ address, group, kind, runId }: Instance): string {
    if (kind !== 'slave') return kind === 'master' ? group.name : runId;
    return addressText(...this.words(address));
  }

  /** Host and port in the form that is announced. */
  words(address: Address): [host: string, port: string] {
    return [this.addresses.shown(address), String(address.port)];
  }
}
