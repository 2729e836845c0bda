/** What a Sentinel knows, and how it tells of it: shared by all that decide something. */
import { type Address, Addresses } from './addresses.js';
import type { Group, Instance } from './group.js';
import type { LogLevel, Outside } from './outside.js';
import { DEFAULT_PERIODS, DEFAULT_SETTINGS, type Periods, type Settings } from './settings.js';
import { Tilt } from './tilt.js';

export const CRASH_POINTS = ['crash-after-election', 'crash-after-promotion'] as const;
export type CrashPoint = (typeof CRASH_POINTS)[number];

export class SentinelView {
  /** By the monotonic clock, as of the last input. */
  nowMs: number;
  /** By the master's name. */
  readonly groups = new Map<string, Group>();
  /** The greatest epoch that was heard of, and the greatest that is known to be of an election. */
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

  /** Each input begins with this: whichever comes first after a pause of the process has to know of it. */
  wake(): void {
    const nowMs = this.outside.monotonicMs();
    this.tilt.check(this.nowMs, nowMs);
    this.nowMs = nowMs;
  }

  /** A callback for the outside. */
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

  /** Calls when an address that another has told can be compared; never, if it is a name and must not be one. */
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

  // ---- events

  /** Tells the log and subscribers, and of a warning about a group also its script. */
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
    const [host, port] = this.words(address);
    return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  }

  /** Host and port as others are told them. */
  words(address: Address): [host: string, port: string] {
    return [this.addresses.shown(address), String(address.port)];
  }
}
