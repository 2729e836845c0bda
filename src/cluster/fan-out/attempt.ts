/**
 * One attempt at a cluster-wide query, on its coordinator: the rounds, and the checks that make their replies
 * complete. It ends with a `Retry` if the shards' replies do not fit together (messages.ts has the modes).
 */
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import type { Work } from '../../datastructs/work.js';
import { errorCode, ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { ShardPart, ShardReply, Shards } from '../../server/api/cluster/fan-out.js';
import {
  DefinitionMismatch,
  firstDifference,
  usedDigests,
} from '../../server/api/cluster/used-definitions.js';
import type { Reply } from '../../server/network/resp-client.js';
import type { ClusterNode } from '../state/cluster-node.js';
import { encode } from './codec.js';
import type { Freeze } from './freezes.js';
import { byId } from './layout.js';
import {
  MAX_ROUND_BYTES,
  type Mode,
  type ReplyMessage,
  type Report,
  type RequestMessage,
  readReply,
  TOO_LARGE,
  UNDECODABLE_REPLY,
} from './messages.js';
import type { FanOutParts } from './parts.js';
import { type Command, PeerFailure, type PeerRequest } from './peer-links.js';
import { runPart } from './run-part.js';
import { Waits } from './waits.js';

/** The errors of a node that cannot run any query now. */
const UNAVAILABLE = ['LOADING', 'BUSY', 'MASTERDOWN'];
/** A freeze outlasts this many rounds that each take their whole timeout. */
const LEASE_ROUNDS = 4;
const MAX_LEASE_MS = 600_000;

export class Retry {
  /** @param missed a master that has keys, but was not asked */
  constructor(
    readonly reason: string,
    readonly missed?: ClusterNode,
  ) {}
}

export interface Plan<ShardRequest> {
  readonly part: ShardPart<ShardRequest>;
  readonly nodes: readonly ClusterNode[];
  readonly mode: Mode;
  readonly forwards?: boolean;
  /** Overrides `cluster-query-partial-results`. */
  readonly needsAll?: boolean;
  /** For each round. */
  readonly timeoutMs: number;
}

export function shardName({ id, ip, port, tlsPort }: ClusterNode): string {
  return `Shard ${ip}:${port || tlsPort} (${id})`;
}

/** Makes another node run the current command, with a shard request. */
export function shardCommands(
  { args, client }: Call,
  shardRequest: unknown,
  mode: Mode,
): Command[] {
  const message: RequestMessage = {
    question: shardRequest,
    mode,
    user: client.user.name,
    db: client.db.index,
    resp: client.resp,
  };
  const command = Array.from({ length: args.count }, (_, i) => ownBytes(args.view(i)));
  return [['CLUSTER', 'PEER', 'ORDER', (version) => encode(message, version)], command];
}

export class Attempt<ShardRequest> implements Shards<ShardRequest> {
  readonly warnings: string[] = [];
  /** Whether all reports so far have had this node's own digest. */
  isSteady = true;
  private readonly digest: string;
  private readonly definitions: ReadonlyMap<string, string>;
  private readonly leftOut = new Set<ClusterNode>();
  private readonly requests: PeerRequest[] = [];
  private readonly outcomes = new Map<PeerRequest, Reply | PeerFailure>();
  private readonly frozen: PeerRequest[] = [];
  private readonly waits: Waits;
  private ownFreeze: Freeze | undefined = undefined;
  private roundBytes = 0;

  constructor(
    private readonly parts: FanOutParts,
    private readonly plan: Plan<ShardRequest>,
  ) {
    this.digest = parts.layout.digest;
    this.definitions = usedDigests(parts.call);
    this.waits = new Waits(parts);
  }

  ask<Item>(shardRequest: ShardRequest): Work<ShardReply<Item>[]> {
    return this.askEach(() => shardRequest);
  }

  *askEach<Item>(
    requestFor: (nodeId: string) => ShardRequest | undefined,
  ): Work<ShardReply<Item>[]> {
    const { parts } = this;
    const { mode, nodes, part } = this.plan;
    const asked = new Map<ClusterNode, { shardRequest: ShardRequest; request?: PeerRequest }>();
    this.roundBytes = 0;
    for (const node of nodes) {
      const shardRequest = this.leftOut.has(node) ? undefined : requestFor(node.id);
      if (shardRequest === undefined) continue;
      const isRemote = node !== parts.view.myself;
      asked.set(
        node,
        isRemote
          ? {
              shardRequest,
              request: this.send(node, shardCommands(parts.call, shardRequest, mode)),
            }
          : { shardRequest },
      );
    }
    const own = asked.get(parts.view.myself);
    const ownReply = own && (yield* runPart(parts, part, own.shardRequest, mode));
    const replies = new Map<ClusterNode, ReplyMessage>();
    for (const [node, { request }] of asked) {
      const reply = request ? yield* this.replyMessageTo(request) : ownReply;
      if (reply !== undefined) replies.set(node, reply);
    }
    for (const [node, { report }] of replies) this.check(node, report);
    for (const [node, { report }] of replies) this.checkDefinitions(node, report);
    throwErrors(replies);
    return [...replies].map(([{ id }, { items }]) => ({ nodeId: id, items: items as Item[] }));
  }

  /** Stops the migration of keys on all nodes. */
  *freeze(): Work {
    const { clock, freezes, view } = this.parts;
    const leaseMs = Math.min(LEASE_ROUNDS * this.plan.timeoutMs, MAX_LEASE_MS);
    for (const node of this.plan.nodes.toSorted(byId)) {
      if (node === view.myself) {
        let isGranted = false;
        const onGranted = () => {
          isGranted = true;
          this.waits.poll();
        };
        this.ownFreeze = { untilMs: clock.monotonicNow() + leaseMs, onGranted };
        freezes.add(this.ownFreeze);
        yield* this.waits.until(() => isGranted);
      } else {
        const request = this.send(node, [['CLUSTER', 'PEER', 'FREEZE', String(leaseMs)]], true);
        if ((yield* this.replyTo(request)) !== undefined) this.frozen.push(request);
      }
    }
  }

  /** @throws Retry unless each freeze has lasted until now */
  *thaw(): Work {
    const { freezes, view } = this.parts;
    const expired = (node: ClusterNode) =>
      new Retry(`${shardName(node)} has resumed its slot migration`);
    if (this.ownFreeze && !freezes.delete(this.ownFreeze)) throw expired(view.myself);
    const requests = this.frozen
      .filter(({ node }) => !this.leftOut.has(node))
      .map((after) => this.send(after.node, [['CLUSTER', 'PEER', 'THAW']], false, after));
    for (const request of requests)
      if ((yield* this.replyTo(request)) === 0) throw expired(request.node);
  }

  /** Cancels whatever is still running. */
  close(): void {
    const { freezes, links } = this.parts;
    for (const request of this.requests) links.cancel(request);
    if (this.ownFreeze) freezes.delete(this.ownFreeze);
  }

  private send(
    node: ClusterNode,
    commands: Command[],
    isLasting = false,
    after?: PeerRequest,
  ): PeerRequest {
    const request: PeerRequest = {
      node,
      commands,
      isLasting,
      after,
      isRepeatable: this.plan.mode !== 'unchecked' && !this.plan.needsAll,
      forwards: this.plan.forwards,
      timeoutMs: this.plan.timeoutMs,
      takesBytes: (bytes) => (this.roundBytes += bytes) <= MAX_ROUND_BYTES,
      onEnd: (outcome) => {
        this.outcomes.set(request, outcome);
        this.waits.poll();
      },
    };
    this.requests.push(request);
    this.parts.links.send(request);
    return request;
  }

  /** @returns undefined if the node is left out of a partial result */
  private *replyTo(request: PeerRequest): Work<Reply | undefined> {
    const { outcomes } = this;
    yield* this.waits.until(() => outcomes.has(request));
    const outcome = outcomes.get(request)!;
    outcomes.delete(request);
    if (this.roundBytes > MAX_ROUND_BYTES) throw TOO_LARGE;
    const { node } = request;
    if (outcome instanceof PeerFailure) this.leaveOut(node, outcome);
    else if (!(outcome instanceof Error)) return outcome;
    else if (!UNAVAILABLE.includes(errorCode(outcome.message)))
      throw errorAt(node, outcome.message);
    else this.leaveOut(node, new PeerFailure('down', `replies: ${outcome.message}`));
    return undefined;
  }

  private *replyMessageTo(request: PeerRequest): Work<ReplyMessage | undefined> {
    const batches = yield* this.replyTo(request);
    if (batches === undefined) return undefined;
    const reply = yield* readReply(batches);
    if (reply === undefined) this.leaveOut(request.node, UNDECODABLE_REPLY);
    return reply;
  }

  private leaveOut(node: ClusterNode, { kind, text }: PeerFailure): void {
    const { config, layout } = this.parts;
    const { mode, needsAll, nodes } = this.plan;
    const sentence = `${shardName(node)} ${text}`;
    const isReplaced = this.digest !== layout.digest && !layout.holders.includes(node);
    if (mode !== 'unchecked' && (kind === 'transient' || isReplaced)) throw new Retry(sentence);
    this.leftOut.add(node);
    const mayBePartial = config.values['cluster-query-partial-results'] && !needsAll;
    if (!mayBePartial || this.leftOut.size === nodes.length)
      throw new ReplyError(`${kind === 'down' ? 'CLUSTERDOWN' : 'ERR'} ${sentence}`);
    this.warnings.push(`The result is partial. ${sentence}`);
  }

  private checkDefinitions(node: ClusterNode, { definitions }: Report): void {
    // A cursor has read its rows already.
    if (this.plan.mode === 'unchecked') return;
    const name = firstDifference(this.definitions, definitions!);
    if (name !== undefined)
      throw new DefinitionMismatch(`ERR ${shardName(node)} has a different definition of ${name}`);
  }

  private check(node: ClusterNode, { digest, holders = [], obstacle: retryReason }: Report): void {
    const { mode, nodes } = this.plan;
    if (retryReason !== undefined) throw new Retry(`${shardName(node)} ${retryReason}`);
    const disagreement = () =>
      `${shardName(node)} disagrees with this node about the owners of slots`;
    this.isSteady &&= digest !== '' && digest === this.digest;
    if (mode === 'steady' && !this.isSteady) throw new Retry(disagreement());
    for (const [id, epoch] of holders) {
      if (nodes.some((each) => each.id === id)) continue;
      const holder = this.parts.view.nodes.get(id);
      const inPlace = holder && nodes.find((each) => each.isInShardOf(holder));
      // The shard may not have heard of a failover yet.
      if (inPlace !== undefined && inPlace.epoch >= epoch) continue;
      throw new Retry(disagreement(), holder?.isMaster && !inPlace ? holder : undefined);
    }
  }
}

/** An error that all shards agree on, such as a syntax error, is the command's own. */
function throwErrors(replies: ReadonlyMap<ClusterNode, ReplyMessage>): void {
  for (const [node, { report }] of replies) {
    const { error } = report;
    if (error === undefined) continue;
    const isCommon = [...replies.values()].every((other) => other.report.error === error);
    throw isCommon ? new ReplyError(error) : errorAt(node, error);
  }
}

export function errorAt(node: ClusterNode, text: string): ReplyError {
  const [, code = 'ERR', rest] = /^(?:([A-Z]+) )?(.*)$/s.exec(text)!;
  return new ReplyError(`${code} ${shardName(node)} replies: ${rest}`);
}
