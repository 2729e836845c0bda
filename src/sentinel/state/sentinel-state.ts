/**
 * Sentinel as a pure state machine. Its inputs are ticks, replies, hello messages and commands. Its
 * outputs are commands, votes, config saves and events (outside.ts). The same code runs in a server
 * and in the simulation. `tick` corresponds to Redis's `sentinelTimer`.
 *
 *     Links ──> Pings ──> SDOWN ──> Election ──> ODOWN, a leader ──> Failovers
 *           ──> Infos ──> replicas, and their roles ─────────────────────┘ │
 *           <─> Hellos <── the master's address and config epoch <─────────┘
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/
 */
import { Admin } from './admin.js';
import { Election } from './election.js';
import { Failovers } from './failovers.js';
import { DataServer, type Instance, type InstanceLink } from './group.js';
import { Hellos } from './hellos.js';
import { Infos } from './infos.js';
import { Links } from './links.js';
import { Members } from './members.js';
import type { Outside } from './outside.js';
import { Pings } from './pings.js';
import { SentinelView } from './view.js';
import { Votes } from './votes.js';

const TICK_MIN_MS = 50;
const TICK_SPREAD_MS = 50;

/** Outside callers must call `view.wake()` before they use one of its parts. */
export class SentinelState {
  readonly view: SentinelView;
  readonly admin: Admin;
  readonly hellos: Hellos;
  readonly members: Members;
  readonly votes: Votes;
  private readonly links: Links;
  private readonly pings: Pings;
  private readonly infos: Infos;
  private readonly election: Election;
  private readonly failovers: Failovers;

  /** @param newId the Sentinel ID to use if the config file has no `myid` */
  constructor(outside: Outside, newId: string) {
    const view = new SentinelView(outside, newId);
    const links = new Links(view);
    const members = new Members(view, links);
    this.view = view;
    this.links = links;
    this.members = members;
    this.votes = new Votes(view);
    this.pings = new Pings(view, links);
    this.infos = new Infos(view, links, members);
    this.hellos = new Hellos(view, links, members);
    this.election = new Election(view, links, this.votes);
    const { election, hellos, infos } = this;
    this.failovers = new Failovers({ view, election, hellos, infos, links, members });
    this.admin = new Admin(view, links, members, this.failovers);
  }

  /** The delay until the next tick. It is random, to desynchronize the Sentinels. */
  nextTickMs(): number {
    return TICK_MIN_MS + this.view.outside.random() * TICK_SPREAD_MS;
  }

  tick(): void {
    const { view } = this;
    view.wake();
    for (const group of view.groups.values()) {
      this.watch(group.master);
      for (const replica of group.replicas) this.watch(replica);
      for (const peer of group.peers) this.watch(peer);
      if (view.tilt.isOn) continue;
      this.election.check(group);
      this.failovers.check(group);
    }
  }

  /** Whether every instance has answered its last PING, and neither TILT nor a failover is in progress. */
  get isAtRest(): boolean {
    const { groups, tilt } = this.view;
    if (tilt.isOn || [...groups.values()].some(({ failover }) => failover !== undefined))
      return false;
    return this.instanceLinks().every(({ waitingSinceMs }) => waitingSinceMs === 0);
  }

  pingAtNextTick(): void {
    for (const link of this.instanceLinks()) link.pingedMs = 0;
  }

  /** Accepts a jump of a manual clock, during which all instances were at rest. It does not cause TILT. */
  skipTo(nowMs: number): void {
    this.view.nowMs = nowMs;
    for (const link of this.instanceLinks()) {
      link.pingedMs = nowMs;
      link.answeredMs = nowMs;
      link.validReplyMs = nowMs;
      if (link.hellos !== undefined) link.hellos.heardMs = nowMs;
    }
    for (const { peers, servers } of this.view.groups.values()) {
      // Settings such as `replica-priority` may have changed meanwhile.
      for (const server of servers) this.infos.ask(server, true);
      // The Sentinels are known to agree only on the master that they were started with.
      if (this.view.groups.size > 1) continue;
      for (const instance of [...servers, ...peers]) instance.helloSentMs = nowMs;
      for (const peer of peers) peer.helloMs = nowMs;
    }
  }

  /** Closes all links. */
  stop(): void {
    for (const link of this.instanceLinks()) this.links.disconnect(link);
  }

  private instanceLinks(): InstanceLink[] {
    return [...this.view.groups.values()].flatMap(({ peers, servers }) =>
      [...servers, ...peers].map(({ instanceLink }) => instanceLink),
    );
  }

  private watch(instance: Instance): void {
    this.links.keep(instance);
    this.pings.check(instance);
    if (instance instanceof DataServer) this.infos.check(instance);
    this.hellos.check(instance);
  }
}
