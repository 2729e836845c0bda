/** Several servers in one process: the network between them, their common time, and what a test can do to them. */
import { dateNow } from '../../platform/timers.js';
import { ConfigError } from '../../server/config/config-error.js';
import type { Dial } from '../../server/network/dial.js';
import { keepAwake } from '../keep-awake.js';
import { expect, isOn, OF_FILES, PORTS, type StartOptions } from '../own-options.js';
import { type FirstCommand, runFirstCommands } from '../testing/first-data.js';
import { nextTurn, until } from '../until.js';
import { Member } from './member.js';
import type { RespdDeployment, RespdNode } from './types.js';
import { Wire } from './wire.js';

const MAX_NODES = 100;
const PATIENCE_MS = 30_000;
/** A manual clock moves by so much, and then a request and its reply get so many turns of the event loop. */
const STEP_MS = 100;
const TURNS_PER_STEP = 4;
/** Of a long time only the beginning and the end are gone through in steps: each for so long, and some timeouts. */
const STEPPED_MS = 10_000;
const STEPPED_TIMEOUTS = 3;

export abstract class Deployment implements RespdDeployment {
  readonly nodes: Member[] = [];
  abstract readonly addresses: { host: string; port: number }[];
  /** After how long a silent node counts as failed. */
  protected abstract readonly timeoutMs: number;
  /** What holds for each server that has data. */
  protected readonly options: StartOptions;
  private readonly wires = new Set<Wire>();

  /** @throws ConfigError */
  constructor(options: StartOptions, nodes: number) {
    if (nodes > MAX_NODES)
      throw new ConfigError('BAD_VALUE', `at most ${MAX_NODES} nodes fit into one process`);
    expect('clock', options.clock !== 'date', "'real' or 'manual'");
    const directive = ([...OF_FILES, 'files', 'unixsocket', 'replicaof'] as const).find((name) =>
      isOn(options[name]),
    );
    if (directive !== undefined) {
      throw new ConfigError(
        'CONFLICT',
        'it is for a single server; `respd cluster --dir` keeps files',
        { directive },
      );
    }
    const usesTls = Boolean(options['tls-port']) && options.port === undefined;
    this.options = {
      'repl-ping-replica-period': 1,
      'tls-replication': usesTls,
      'tls-cluster': usesTls,
      masterauth: options.requirepass,
      startMs: dateNow(),
      ...options,
      files: false,
    };
  }

  /** What keeps these nodes from being settled; undefined: nothing. */
  protected abstract lack(nodes: readonly Member[]): string | undefined;
  /** Adds the nodes, and has them begin. */
  protected abstract build(): Promise<void>;

  // ---- start and end

  /** A manual clock is not moved. If it fails, nothing is left open. */
  async start(commands: readonly FirstCommand[]): Promise<this> {
    try {
      await this.build();
      await until(() => this.lackAtStart(), PATIENCE_MS);
      for (const { inside } of this.writers) await runFirstCommands(inside, commands);
      await until(() => this.lag(), PATIENCE_MS);
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  protected lackAtStart(): string | undefined {
    return this.lack(this.nodes);
  }

  private lag(): string | undefined {
    const offsetOf = ({ inside }: Member) => inside.replication.position?.offset;
    const late = this.nodes.find((node) =>
      this.writers.some((master) => node.follows(master) && offsetOf(node) !== offsetOf(master)),
    );
    return late && `${late.name} is behind its master`;
  }

  /** @returns a node that listens, and has not begun */
  protected async add(name: string, options: StartOptions, isSentinel = false): Promise<Member> {
    const own = { ...options };
    for (const port of [...PORTS, 'cluster-port'] as const) {
      if (Number(own[port]) > 0) own[port] = Number(own[port]) + this.nodes.length;
    }
    const node: Member = new Member(own, {
      name,
      isSentinel,
      dialBy: (sockets) => this.dialOf(node, sockets),
    });
    await node.listen();
    this.nodes.push(node);
    return node;
  }

  async close(): Promise<void> {
    await keepAwake(() => Promise.all(this.nodes.map((node) => node.close())));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  flush(): void {
    for (const { server } of this.writers) server.flush();
  }

  private get writers(): Member[] {
    return this.nodes.filter(({ role, state }) => role === 'master' && state !== 'killed');
  }

  // ---- the network

  private dialOf(from: Member, sockets: Dial): Dial {
    return (target, onReady) => {
      const to = this.nodes.find(({ ports }) => Object.values(ports).includes(target.port));
      if (to === undefined) return sockets(target, onReady);
      const isBlocked = () =>
        from.unreachable.has(to) || from.state === 'paused' || to.state === 'paused';
      const wire = new Wire((onOpen) => sockets(target, onOpen), onReady, isBlocked);
      this.wires.add(wire);
      return wire.on('close', () => this.wires.delete(wire));
    };
  }

  private unblock(): void {
    for (const wire of [...this.wires]) wire.releaseHeld();
  }

  /** The nodes that run, on the larger side of any cut. */
  protected get mainSide(): Member[] {
    const running = this.nodes.filter(({ state }) => state === 'running');
    const sides = running.map(({ unreachable }) =>
      running.filter((node) => !unreachable.has(node)),
    );
    return sides.sort((a, b) => b.length - a.length)[0] ?? [];
  }

  // ---- faults

  /** @throws TypeError */
  protected member(node: RespdNode): Member {
    if (this.nodes.includes(node as Member)) return node as Member;
    throw new TypeError('Expected one of `nodes`.');
  }

  async kill(node: RespdNode): Promise<void> {
    await keepAwake(() => this.member(node).kill());
    this.unblock();
  }

  async restart(node: RespdNode): Promise<void> {
    await this.kill(node);
    await keepAwake(() => this.member(node).restart());
  }

  async pause(node: RespdNode): Promise<void> {
    const member = this.member(node);
    if (member.state !== 'running') return;
    member.pause = member.server.hang({ command: '*', times: Number.POSITIVE_INFINITY });
    member.inside.cron.paused = true;
  }

  async resume(node: RespdNode): Promise<void> {
    const member = this.member(node);
    const { inside, pause } = member;
    if (pause === undefined) return;
    member.pause = undefined;
    inside.cron.paused = false;
    // It has to see how much time has passed before it serves.
    inside.cluster?.state.tick(inside.clock.monotonicNow());
    this.unblock();
    pause.end();
  }

  async cut(some: readonly RespdNode[], others: readonly RespdNode[] = this.nodes): Promise<void> {
    if (!Array.isArray(some) || !Array.isArray(others))
      throw new TypeError('cut() takes arrays of nodes.');
    const far = others.filter((node) => !some.includes(node)).map((node) => this.member(node));
    for (const one of some.map((node) => this.member(node))) {
      for (const other of far) {
        one.unreachable.add(other);
        other.unreachable.add(one);
      }
    }
  }

  async heal(): Promise<void> {
    for (const { unreachable } of this.nodes) unreachable.clear();
    this.unblock();
  }

  // ---- time

  settled(timeoutMs?: number): Promise<void> {
    return this.until(() => {
      const { mainSide } = this;
      if (mainSide.length === 0) throw new Error('No node runs.');
      return this.lack(mainSide);
    }, timeoutMs);
  }

  protected until(lack: () => string | undefined, timeoutMs = PATIENCE_MS): Promise<void> {
    return until(
      lack,
      timeoutMs,
      this.options.clock === 'manual' ? () => this.step(STEP_MS) : undefined,
    );
  }

  async advance(ms: number): Promise<void> {
    if (this.options.clock !== 'manual') throw new Error("advance() needs { clock: 'manual' }");
    if (!(Number.isFinite(ms) && ms >= 0)) throw new RangeError('advance() takes milliseconds.');
    const steppedMs = STEPPED_MS + STEPPED_TIMEOUTS * this.timeoutMs;
    if (ms <= 2 * steppedMs) return this.step(ms);
    await this.step(steppedMs);
    for (const { manualClock } of this.nodes) manualClock!.leap(ms - 2 * steppedMs);
    await this.step(steppedMs);
  }

  private async step(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= STEP_MS) {
      for (const { manualClock } of this.nodes) manualClock!.advance(Math.min(leftMs, STEP_MS));
      for (let i = 0; i < TURNS_PER_STEP; i++) await nextTurn();
    }
  }
}

/** @throws ConfigError */
export function expectCount(name: string, count: number, least: number): void {
  expect(name, Number.isInteger(count) && count >= least, `a whole number, ${least} or more`);
}

export function addressesOf(nodes: readonly RespdNode[]): { host: string; port: number }[] {
  return nodes.map(({ host, port }) => ({ host, port }));
}
