/** A server of the group scenario, and what the scenario knows about it without asking the server. */
import type { Election } from '../../../src/replication/group/election/election.js';
import { Join } from '../../../src/replication/group/handshake-steps.js';
import type { Member } from '../../../src/replication/group/member.js';
import { isAhead, type Position } from '../../../src/replication/group/state/position.js';
import type { Draws } from '../random.js';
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
  /** The greatest position that this process has acknowledged. */
  private lastAcknowledged: Position | undefined = undefined;
  /** Whether it has been durable since its last acknowledgment, or since its start. */
  isOnDisk = false;
  /** Whether it must be intact after a crash. */
  isMarked = false;

  get member(): Member | undefined {
    return this.isReady ? this.server.replication.member : undefined;
  }

  get election(): Election | undefined {
    return this.isReady ? this.server.replication.election : undefined;
  }

  get saysMaster(): boolean {
    return this.isReady && !this.server.replication.isReplica;
  }

  get isServing(): boolean {
    return this.member?.asMaster?.commands.isServing === true;
  }

  /**
   * Whether it is intact. A planted bug must not be able to
   * move the faults outside the promise, so this does not rely on the member's own opinion.
   */
  get isIntact(): boolean {
    return this.isReady && this.hasCaughtUp && !this.isDoomed;
  }

  /** Whether its files must now have all that it acknowledges. */
  get syncsAlways(): boolean {
    const { appendfsync, appendonly } = this.server.config.values;
    return appendonly && appendfsync === 'always';
  }

  /** What it acknowledges now. For a master, that is the offset up to which it releases output. */
  get acknowledged(): Position | undefined {
    const { entry, member, server } = this;
    const { applier, link } = server.replication;
    const { held, ownLimit, rules } = member?.asMaster ?? {};
    const offset = held ? Math.min(rules.confirmed, ownLimit) : applier.ackLimit;
    if (held) return offset < 0 ? undefined : { term: rules.term, offset };
    const isAdmitted = entry !== undefined && !rules && link.state === 'connected';
    const counts = isAdmitted && offset >= Math.max(entry.offset, 1) && offset < Infinity;
    return counts ? { term: entry.term, offset } : undefined;
  }

  /** Calls `patch` with the member of the current process, and with each that CONFIG SET makes. */
  eachMember(patch: (member: Member) => void): void {
    const { groupDirective } = this.server.replication;
    if (groupDirective.member !== undefined) patch(groupDirective.member);
    after(groupDirective, 'makeMember', patch);
  }

  /** Called with each new process. */
  watch(): void {
    this.entry = this.lastAcknowledged = undefined;
    this.hasCaughtUp = this.isMarked;
    this.isOnDisk = this.syncsAlways;
    after(this.server.replication.applier, 'losePosition', () => {
      this.hasCaughtUp = this.isMarked = false;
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
    if (this.member === undefined) return;
    const { acknowledged, entry, server } = this;
    if (!this.syncsAlways) this.isOnDisk = this.isMarked = false;
    else if (isAhead(acknowledged, this.lastAcknowledged)) {
      this.isOnDisk = true;
      this.isMarked = !server.replication.applier.hasLostPosition;
    }
    if (isAhead(acknowledged, this.lastAcknowledged)) this.lastAcknowledged = acknowledged;
    if (this.hasCaughtUp) return;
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
    this.isMarked = false;
    disk.heal();
    for (const path of disk.paths()) disk.delete(path);
    disk.crash((count) => count);
  }

  /** Garbles a command in the AOF of a server that is down, and lets its next start cut the file there. */
  damage(draws: Draws): void {
    const { directives, disk, host } = this;
    const manifest = disk.text('/appendonlydir/appendonly.aof.manifest') ?? '';
    const path = `/appendonlydir/${/(\S+) seq \d+ type i.*\n$/.exec(manifest)?.[1]}`;
    const starts = [...(disk.text(path) ?? '').matchAll(/(?<=#GROUP:.*\r\n(#.*\r\n)*)\*/g)];
    if (starts.length === 0) return;
    host.world.milestone(host, 'gets a DAMAGED AOF');
    this.isMarked = false;
    const bytes = Buffer.from(disk.get(path)!);
    bytes.write('?', draws.pick(starts).index);
    disk.put(path, bytes);
    Object.assign(directives, { 'aof-load-corrupt-tail-max-size': 1 << 30 });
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
