/**
 * Authenticated connections to other nodes: a small pool for each node. A connection carries one request at a
 * time, because a long query would delay the requests behind it, and closing it cancels the query.
 *
 * A node proves its identity by dialback, as XMPP servers do (XEP-0220). Only the process that listens at the
 * address of a known node can pass, and there is no secret to configure or to leak.
 *
 *     A ──▶ B   CLUSTER PEER LOGIN  A's ID, B's ID, a random token
 *     A ◀── B   CLUSTER PEER VOUCH  the token, B's ID        on a new connection to A's address in B's view
 *
 * `masterauth` is sent before LOGIN, but only while the bus confirms that B is at that address.
 *
 * A connection can go silent without an error. It is closed when its node has a new address. If
 * only the bus has had to reconnect, it may still work, so it is closed only if it is idle or its
 * request can be repeated.
 */
import type { TimerHandle } from '../../server/api/clock.js';
import { bytesFromText } from '../../server/config/config-text.js';
import type { Reply, RespClient, RespClientEvents } from '../../server/network/resp-client.js';
import { dialNode, loginOf, prefersTls, watchAddress } from '../dial-node.js';
import type { ClusterParts } from '../parts.js';
import type { BusLink, ClusterNode } from '../state/cluster-node.js';
import type { ClusterView } from '../state/view.js';
import { VERSION } from './codec.js';

/** Further requests to a node wait for a connection. */
const LINKS_PER_NODE = 16;
const IDLE_MS = 60_000;
const TOKEN_BYTES = 20;
const UNSUPPORTED = /^(ERR unknown (sub)?command|NOPERM .*cluster)/i;
const NOT_RESPD = 'is not a version of respd that supports cluster-wide queries';
/** The error of a node that has not heard of the caller yet. */
export const UNKNOWN_NODE = 'TRYAGAIN The calling node is not known here';

/** A function encodes a message in the connection's version (codec.ts). */
export type Command = readonly (string | Uint8Array | ((version: number) => Uint8Array))[];

/** Why a node has not answered, as the predicate of a sentence about it. */
export class PeerFailure {
  constructor(
    readonly kind: 'down' | 'transient' | 'other',
    readonly text: string,
  ) {}
}

export interface PeerRequest {
  readonly node: ClusterNode;
  /** They are sent as a pipeline. */
  readonly commands: readonly Command[];
  readonly timeoutMs: number;
  /** Whether the request keeps its connection after its reply. It does not count toward the pool's size. */
  readonly isLasting?: boolean;
  /**
   * Whether the other node sends requests of its own to answer this one. Such requests have a separate pool,
   * because two nodes could otherwise fill each other's pools and deadlock.
   */
  readonly forwards?: boolean;
  /** Whether the sender repeats the request after a transient failure, which loses nothing. */
  readonly isRepeatable?: boolean;
  /** The lasting request whose connection this one must use. */
  readonly after?: PeerRequest | undefined;
  /** Counts the bytes of the replies. @returns whether to read on */
  takesBytes?(bytes: number): boolean;
  /** Called once, unless the request is cancelled: with the first error reply, or else the last reply. */
  onEnd(outcome: Reply | PeerFailure): void;
}

class PeerLink {
  client: RespClient | undefined = undefined;
  request: PeerRequest | undefined = undefined;
  /** Whether it has been idle. The other node may be closing it for that reason. */
  isReused = false;
  idleSinceMs = 0;
  /** The highest version of the codec that both nodes know. */
  version = VERSION;
  readonly hasMoved: () => boolean;
  /** The node's bus link when this connection was opened. */
  readonly busLink: BusLink | undefined;

  constructor(
    readonly node: ClusterNode,
    public token: string | undefined,
  ) {
    this.hasMoved = watchAddress(node);
    this.busLink = node.link;
  }
}

export class PeerLinks {
  private readonly links = new Set<PeerLink>();
  /** The requests that have not ended, with their timers. */
  private readonly open = new Map<PeerRequest, TimerHandle | undefined>();
  /** The requests that have no connection yet, oldest first. */
  private readonly queued = new Set<PeerRequest>();
  /** The requests that were refused without `masterauth`, and wait for the bus to confirm the address. */
  private readonly unconfirmed = new Set<PeerRequest>();

  constructor(
    private readonly parts: ClusterParts,
    private readonly view: ClusterView,
  ) {}

  send(request: PeerRequest): void {
    const { node, timeoutMs } = request;
    const late = () => this.fail(request, 'other', `did not answer within ${timeoutMs} ms`);
    this.open.set(
      request,
      timeoutMs < 2 ** 31 ? this.parts.clock.setTimer(late, timeoutMs) : undefined,
    );
    if (!node.isWorking) this.failUnreachable(request);
    else if (!this.start(request)) this.queued.add(request);
  }

  /** Does nothing if the request has ended, apart from closing the connection of a lasting one. */
  cancel(request: PeerRequest): void {
    this.forget(request);
    for (const link of this.links) if (link.request === request) this.close(link);
  }

  /** Whether this node has sent the token to that node. A token is confirmed only once. */
  vouches(token: string, nodeId: string): boolean {
    const link = [...this.links].find((each) => each.token === token && each.node.id === nodeId);
    if (link !== undefined) link.token = undefined;
    return link !== undefined;
  }

  /** Asks a node whether it has sent a token, on a connection of its own. */
  verify(
    node: ClusterNode,
    token: string,
    onEnd: (problem: string | undefined) => void,
  ): () => void {
    const client = this.dial(node, { onClose: (error) => onEnd(error?.message ?? 'closed') });
    client?.send(['CLUSTER', 'PEER', 'VOUCH', token, this.view.myself.id], (reply) => {
      client.close();
      if (reply instanceof Error) onEnd(reply.message);
      else onEnd(reply === 1 ? undefined : 'it has not sent this request');
    });
    return () => client?.close();
  }

  /** Called for each bus packet. */
  heard(): void {
    for (const request of this.unconfirmed) {
      if (!request.node.isAddressConfirmed) continue;
      this.unconfirmed.delete(request);
      if (!this.start(request)) this.queued.add(request);
    }
  }

  tick(): void {
    const nowMs = this.parts.clock.monotonicNow();
    for (const request of this.open.keys())
      if (!request.node.isWorking) this.failUnreachable(request);
    // Idle connections go first, so that a repeated request does not get one that is just as stale.
    for (const link of this.links) {
      const isStale = link.hasMoved() || link.node.link !== link.busLink;
      if (link.request === undefined && (isStale || nowMs - link.idleSinceMs > IDLE_MS))
        this.close(link);
    }
    for (const link of this.links) this.interruptIfStale(link);
  }

  stop(): void {
    for (const request of this.open.keys()) this.forget(request);
    for (const link of this.links) this.close(link);
  }

  private interruptIfStale(link: PeerLink): void {
    const { busLink, node, request } = link;
    const isWaiting = request !== undefined && this.open.has(request);
    if (link.hasMoved()) {
      if (isWaiting) this.fail(request, 'transient', 'has changed its address');
      else this.close(link);
    } else if (
      isWaiting &&
      request.isRepeatable &&
      node.isAddressConfirmed &&
      node.link !== busLink
    )
      this.fail(request, 'transient', 'was disconnected');
  }

  /** @returns false if all connections to the node are in use */
  private start(request: PeerRequest): boolean {
    const { after, isLasting, node } = request;
    let count = 0;
    for (const link of this.links) {
      if (link.node !== node) continue;
      if (link.request === after) {
        this.run(link, request);
        return true;
      }
      if (!link.request?.isLasting && !link.request?.forwards === !request.forwards) count++;
    }
    if (after !== undefined) this.fail(request, 'transient', 'has closed the connection');
    else if (count < LINKS_PER_NODE || isLasting) this.connect(request);
    else return false;
    return true;
  }

  private connect(request: PeerRequest): void {
    const { node } = request;
    const token = this.parts.randomHex(TOKEN_BYTES);
    const link = new PeerLink(node, token);
    link.request = request;
    this.links.add(link);
    link.client = this.dial(node, {
      convert: (bytes) => {
        if (link.request?.takesBytes?.(bytes.length) === false) throw new RangeError('too large');
        return bytes;
      },
      onClose: (error) => this.lost(link, error),
    });
    const login = loginOf(this.parts);
    const isWithheld = login.length > 0 && !node.isAddressConfirmed;
    // A node without passwords rejects AUTH. LOGIN fails if AUTH was needed.
    for (const words of isWithheld ? [] : login)
      link.client?.send(words.map(bytesFromText), () => {});
    link.client?.send(
      ['CLUSTER', 'PEER', 'LOGIN', this.view.myself.id, node.id, token],
      (reply) => {
        if (typeof reply === 'number') link.version = Math.min(reply, VERSION);
        if (!(reply instanceof Error)) this.run(link, request);
        else if (isWithheld) {
          this.unconfirmed.add(request);
          this.close(link);
          this.heard();
        } else if (reply.message === UNKNOWN_NODE)
          this.fail(request, 'transient', 'does not know this node');
        else if (!node.isRespd || UNSUPPORTED.test(reply.message))
          this.fail(request, 'other', NOT_RESPD);
        else this.fail(request, 'other', `refuses this node: ${reply.message}`);
      },
    );
  }

  private dial(node: ClusterNode, events: RespClientEvents): RespClient | undefined {
    return dialNode(this.parts, node, prefersTls(this.parts, node), events);
  }

  private run(link: PeerLink, request: PeerRequest): void {
    link.request = request;
    const commands = request.commands.map((words) =>
      words.map((word) => (typeof word === 'function' ? word(link.version) : word)),
    );
    let left = commands.length;
    link.client!.sendAll(commands, (reply) => {
      if (--left > 0 && !(reply instanceof Error)) return;
      this.forget(request);
      if (left > 0) this.close(link);
      else if (!request.isLasting) this.release(link);
      request.onEnd(reply);
    });
  }

  private release(link: PeerLink): void {
    link.request = undefined;
    link.isReused = true;
    link.idleSinceMs = this.parts.clock.monotonicNow();
    this.startQueued(link.node);
  }

  private startQueued(node: ClusterNode): void {
    for (const forwards of [false, true]) {
      for (const request of this.queued) {
        if (request.node !== node || Boolean(request.forwards) !== forwards) continue;
        this.queued.delete(request);
        if (!this.start(request)) this.queued.add(request);
        break;
      }
    }
  }

  private lost(link: PeerLink, error: Error | undefined): void {
    const { isReused, request } = link;
    this.close(link);
    if (request === undefined || !this.open.has(request)) return;
    const text = `cannot be reached: ${error?.message || 'it has closed the connection'}`;
    this.fail(request, isReused ? 'transient' : 'down', text);
  }

  private close(link: PeerLink): void {
    link.client?.close();
    if (this.links.delete(link)) this.startQueued(link.node);
  }

  private failUnreachable(request: PeerRequest): void {
    this.fail(request, 'down', 'is unreachable (PFAIL or FAIL)');
  }

  private fail(request: PeerRequest, kind: PeerFailure['kind'], text: string): void {
    this.cancel(request);
    request.onEnd(new PeerFailure(kind, text));
  }

  private forget(request: PeerRequest): void {
    this.parts.clock.clearTimer(this.open.get(request));
    this.open.delete(request);
    this.unconfirmed.delete(request);
    this.queued.delete(request);
  }
}
