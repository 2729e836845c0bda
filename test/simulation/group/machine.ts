/** A server of the group scenario, and what the scenario knows about it without asking the server. */
import { Join } from '../../../src/replication/group/handshake-steps.js';
import type { Member } from '../../../src/replication/group/member.js';
import type { Position } from '../../../src/replication/group/state/position.js';
import { WholeServer } from '../whole-server.js';

/** The steps of the handshake. The master takes `offer`, `begin`, `fetch` and `psync`. */
export const STEPS = [
  'join',
  'offer',
  'accept',
  'begin',
  'fetch',
  'admit',
  'psync',
  'snapshot',
  'load',
] as const;
export type Step = (typeof STEPS)[number];

const LOGGED_STEPS: readonly (readonly [string, Step])[] = [
  ['Fetching newer data', 'fetch'],
  ['asks for synchronization', 'psync'],
  ['Full resync from master', 'snapshot'],
  ['Loading DB in memory', 'load'],
];

export class Machine extends WholeServer {
  /** Called in the event in which it takes a step. */
  onStep: (step: Step) => void = () => {};
  /** It has been told to do something that costs it its data, and has not done so yet. */
  isDoomed = false;
  /** Where it was admitted, or began a term, since it last lost its data. */
  private entry: Position | undefined = undefined;
  private hasCaughtUp = false;

  get member(): Member | undefined {
    return this.isReady ? this.server.replication.member : undefined;
  }

  get saysMaster(): boolean {
    return this.isReady && !this.server.replication.isReplica;
  }

  get isServing(): boolean {
    return this.member?.asMaster?.commands.isServing === true;
  }

  /**
   * Whether it is intact, and with `appendfsync always` also on its disk. A planted bug must not be able to
   * move the faults outside the promise, so this does not rely on the member's own opinion.
   */
  get isIntact(): boolean {
    return this.isReady && this.hasCaughtUp && !this.isDoomed;
  }

  get syncsAlways(): boolean {
    return this.directives.appendfsync === 'always';
  }

  /** Calls `patch` with the member of the current process, and with each that CONFIG SET makes. */
  eachMember(patch: (member: Member) => void): void {
    const { groupDirective } = this.server.replication;
    if (groupDirective.member !== undefined) patch(groupDirective.member);
    after(groupDirective, 'makeMember', patch);
  }

  /** Called with each new process. */
  watch(): void {
    const forget = () => {
      this.entry = undefined;
      this.hasCaughtUp = false;
    };
    forget();
    after(this.server.replication.applier, 'losePosition', () => {
      this.hasCaughtUp = false;
    });
    this.eachMember((member) => {
      const { own } = member;
      after(member, 'beginHandshake', (step) => {
        this.entry = undefined;
        if (step instanceof Join) after(step, 'request', () => this.onStep('join'));
      });
      after(own, 'accept', () => this.onStep(member.asMaster ? 'offer' : 'accept'));
      after(own, 'admit', (goal) => {
        this.entry = goal?.position;
        if (goal !== undefined) this.onStep('admit');
      });
      after(own, 'begin', () => this.onStep('begin'));
    });
  }

  noteLog(line: string): void {
    for (const [text, step] of LOGGED_STEPS) if (line.includes(text)) this.onStep(step);
  }

  /** Called after each event. */
  observe(): void {
    if (this.hasCaughtUp || this.member === undefined) return;
    const { entry, server } = this;
    const { applier, history, link } = server.replication;
    if (this.syncsAlways && server.appendOnly.file.state !== 'on') return;
    const isSynced = link.state === 'connected' && !applier.divergence.isActive;
    const offset = Math.min(history.offset, applier.ackLimit);
    this.hasCaughtUp =
      this.isServing || (isSynced && entry !== undefined && offset >= entry.offset);
  }

  /** Replaces the disk of a server that is down with an empty one. */
  wipe(): void {
    const { disk, host } = this;
    host.world.milestone(host, 'gets an EMPTY DISK');
    disk.heal();
    for (const path of disk.paths()) disk.delete(path);
    disk.crash((count) => count);
  }
}

// biome-ignore lint/suspicious/noExplicitAny: private methods have no type from outside
type Untyped = any;
type Method<T, Name> = Name extends keyof T
  ? Extract<T[Name], (...args: never[]) => unknown>
  : (...args: Untyped[]) => Untyped;

/** Replaces a method of one object, which may be private, with one that is given the original. */
export function around<T, Name extends string>(
  object: T,
  name: Name,
  replace: (original: Method<T, Name>, ...args: Parameters<Method<T, Name>>) => unknown,
): void {
  const original = (object as Untyped)[name].bind(object);
  (object as Untyped)[name] = (...args: Parameters<Method<T, Name>>) => replace(original, ...args);
}

/** Passes each result of a method to `see`. */
export function after<T, Name extends string>(
  object: T,
  name: Name,
  see: (result: ReturnType<Method<T, Name>>) => unknown,
): void {
  around(object, name, (original, ...args) => {
    const result = (original as Untyped)(...args);
    see(result);
    return result;
  });
}
