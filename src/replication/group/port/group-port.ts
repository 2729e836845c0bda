/**
 * The connections of `synchronous-port`.
 *
 *     accepted ──> waiting ──this server has the term──> its own client
 *                     ├──another member has it, and takes the connection──> forwarded (pipe.ts)
 *                     └──`synchronous-timeout`──> closed
 *
 * After `synchronous-timeout` without a master, or once it is alone, the server stops listening, so that clients try
 * their next address.
 */
import type { MasterAddress } from '../../../server/api/replication/replication.js';
import { CLIENT_BYTES } from '../../../server/clients/client.js';
import { Parked } from '../../../server/clients/parked.js';
import type { Peer } from '../../../server/clients/peers.js';
import type { Transport } from '../../../server/clients/transport.js';
import type { AwakeClock } from '../election/awake-clock.js';
import { dialMember } from '../election/member-dial.js';
import type { ElectionParts } from '../parts.js';
import type { MemberReport } from '../state/member-report.js';
import { formatForward } from '../state/messages.js';
import { dismissClients } from './dismissal.js';
import { Pipe } from './pipe.js';

/** A master, in one of its terms. */
export interface Route {
  readonly address: MasterAddress;
  readonly isOwn: boolean;
  readonly runId: string;
  readonly seat: number;
  readonly term: number;
}

interface Waiting {
  readonly peer: Peer;
  readonly sinceMs: number;
  /** Set while the master is being dialed. */
  cancel: (() => void) | undefined;
}

interface Forwarding {
  readonly route: Route;
  /** When the route was lost. */
  lostMs: number | undefined;
}

/** The pause after a failure to listen. */
const RELISTEN_MS = 1000;
const MASTER_IS_FULL = /^-ERR max number of clients/;

export class GroupPort {
  route: Route | undefined = undefined;
  isShut = false;
  private readonly waiting = new Map<Parked, Waiting>();
  private readonly pipes = new Map<Pipe, Forwarding>();
  /** Whether every pipe is on the present route. */
  private hasNoStrays = true;
  /** When it last had a route. */
  private routedMs = 0;
  private relistenMs = 0;

  constructor(
    private readonly parts: ElectionParts,
    private readonly time: AwakeClock,
  ) {
    parts.clients.totals.forwardedBytes = () => this.bytes;
  }

  /** Those that wait, or are forwarded. */
  get connections(): number {
    return this.waiting.size + this.pipes.size;
  }

  private get bytes(): number {
    let bytes = 0;
    for (const { input } of this.waiting.keys()) bytes += CLIENT_BYTES + input.length;
    for (const pipe of this.pipes.keys()) bytes += 2 * CLIENT_BYTES + pipe.bytes;
    return bytes;
  }

  accept(transport: Transport, peer: Peer): void {
    const { acceptPolicy, clients } = this.parts;
    if (this.route?.isOwn && !this.parts.role.isReplica) {
      clients.add(transport, peer);
      return;
    }
    const refusal = acceptPolicy().refusal(peer, transport.descriptor);
    if (refusal !== undefined) {
      clients.reject(transport, refusal);
      return;
    }
    const parked: Parked = new Parked(transport, () => this.forget(parked));
    const waiting = { peer, sinceMs: this.time.nowMs, cancel: undefined };
    this.waiting.set(parked, waiting);
    this.send(parked, waiting);
  }

  /**
   * Called whenever the master may have changed.
   * @param isAlone whether it has heard no member for the failover timeout, so that no election is under way
   */
  lead(route: Route | undefined, heard: readonly MemberReport[], isAlone: boolean): void {
    const { nowMs } = this.time;
    const isStopping = this.parts.isStopping();
    const isNew = !isSame(route, this.route);
    const hasLostOwn = this.route?.isOwn === true && route === undefined;
    this.route = route;
    if (route !== undefined) this.routedMs = nowMs;
    const isHopeless = route === undefined && (isAlone || nowMs - this.routedMs >= this.patienceMs);
    this.shut(isStopping || isHopeless);
    for (const [parked, waiting] of isNew || this.isShut ? this.waiting : []) {
      waiting.cancel?.();
      waiting.cancel = undefined;
      if (this.isShut) this.refuse(parked);
      else this.send(parked, waiting);
    }
    if (isNew || isStopping || !this.hasNoStrays) this.endPipes(heard, isStopping);
    // The clients of a master that is cut off must look for the next one.
    if (hasLostOwn && !this.parts.role.isReplica) dismissClients(this.parts);
  }

  private endPipes(heard: readonly MemberReport[], isStopping: boolean): void {
    const { nowMs } = this.time;
    const { route } = this;
    this.hasNoStrays = true;
    for (const [pipe, forwarding] of this.pipes) {
      if (isStopping) pipe.finish();
      if (isSame(route, forwarding.route)) continue;
      this.hasNoStrays = false;
      // A master that is still heard closes its connections itself, after their last replies.
      const isHeard = heard.some(({ runId }) => runId === forwarding.route.runId);
      forwarding.lostMs ??= nowMs;
      if (nowMs - forwarding.lostMs >= this.time.timeoutMs) pipe.destroy();
      else if (!isHeard) pipe.close();
    }
  }

  tick(): void {
    for (const [parked, waiting] of this.waiting) {
      if (this.time.nowMs - waiting.sinceMs >= this.patienceMs) this.refuse(parked);
      else if (waiting.cancel === undefined) this.send(parked, waiting);
    }
  }

  /** From here on, the port leads to this server. */
  stop(): void {
    for (const parked of this.waiting.keys()) this.refuse(parked);
    for (const pipe of this.pipes.keys()) pipe.destroy();
    this.relistenMs = 0;
    this.shut(false);
  }

  private get patienceMs(): number {
    return this.parts.config.values['synchronous-timeout'];
  }

  private shut(isShut: boolean): void {
    if (isShut === this.isShut || (!isShut && this.time.nowMs < this.relistenMs)) return;
    this.isShut = isShut;
    const changed = this.parts.network().shutGroupPort(isShut);
    void changed.then((hasWorked) => {
      if (hasWorked) return;
      this.isShut = true;
      this.relistenMs = this.time.nowMs + RELISTEN_MS;
    });
  }

  private send(parked: Parked, waiting: Waiting): void {
    const { clients, role } = this.parts;
    const { route } = this;
    if (route === undefined) return;
    if (!route.isOwn) this.forward(parked, waiting, route);
    else if (!role.isReplica) {
      this.forget(parked);
      clients.add(parked.transport, waiting.peer, parked);
    }
  }

  /** Nothing is forwarded before the master has answered, so a failed attempt can be repeated. */
  private forward(parked: Parked, waiting: Waiting, route: Route): void {
    waiting.cancel = dialMember(this.parts, {
      address: route.address,
      request: ['REPLCONF', 'group-forward', formatForward(waiting.peer)],
      isOwn: false,
      onAnswer: (_status, master, rest) => {
        this.waiting.delete(parked);
        const pipe: Pipe = new Pipe(parked, master, rest, () => this.pipes.delete(pipe));
        this.pipes.set(pipe, { route, lostMs: undefined });
      },
      onFailure: (why) => {
        waiting.cancel = undefined;
        if (!MASTER_IS_FULL.test(why)) return;
        this.forget(parked);
        this.parts.clients.reject(parked.transport, Buffer.from(`${why}\r\n`));
      },
    });
  }

  private refuse(parked: Parked): void {
    this.forget(parked);
    parked.transport.destroy();
  }

  private forget(parked: Parked): void {
    this.waiting.get(parked)?.cancel?.();
    this.waiting.delete(parked);
  }
}

function isSame(a: Route | undefined, b: Route | undefined): boolean {
  return a?.runId === b?.runId && a?.term === b?.term;
}
