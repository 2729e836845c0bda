/**
 * Implements `FanOutApi`: cluster-wide queries. This file chooses the nodes and repeats an attempt until the
 * shards' replies fit together.
 *
 *     attempt.ts      the coordinator's rounds and checks     run-part.ts     a shard's part
 *     peer-links.ts   connections to other nodes              peer-steps.ts   their other end
 *     layout.ts       which node has which slots              freezes.ts      holding migrations
 *     messages.ts     what a round sends                      codec.ts        its wire format
 *
 * Normally no slot is migrating, which the shards confirm in their replies at no further cost. Otherwise the
 * query runs again, with all migrations held. Later queries then start that way, until one finds none.
 */
import type { Work } from '../../datastructs/work.js';
import { LogThrottle } from '../../platform/log-throttle.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isObeyed } from '../../server/api/client.js';
import type {
  FanOutApi,
  FanOutRole,
  GatherOptions,
  ShardPart,
  Shards,
} from '../../server/api/cluster/fan-out.js';
import { CLUSTER_DOWN } from '../../server/execution/slot-router.js';
import type { ClusterParts } from '../parts.js';
import type { SlotMoves } from '../slot-migration/slot-moves.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { ClusterView } from '../state/view.js';
import { Attempt, Retry } from './attempt.js';
import { Freezes } from './freezes.js';
import { Layout } from './layout.js';
import { type Mode, writeReply } from './messages.js';
import type { FanOutParts } from './parts.js';
import { PeerLinks } from './peer-links.js';
import { PeerSteps } from './peer-steps.js';
import { runPart } from './run-part.js';
import { Waits } from './waits.js';

/** Further attempts wait for a change of the cluster state, or for RETRY_MS. */
const IMMEDIATE_ATTEMPTS = 8;
const RETRY_MS = 50;
const WARNING_INTERVAL_MS = 10_000;
const SYNCHRONOUS = new ReplyError(
  "ERR A synchronous call cannot wait for the other shards. Send this command with a client, or set cluster-query-scope to 'node' to query only this node's keys",
);

export class FanOut implements FanOutApi {
  readonly parts: FanOutParts;
  readonly steps: PeerSteps;
  private expectsMigration = false;
  /** The queries that wait for their next attempt. */
  private readonly retries: Waits;
  /** How often the cluster state has changed. */
  private changeCount = 0;
  private readonly throttle: LogThrottle;

  constructor(parts: ClusterParts, view: ClusterView, moves: SlotMoves) {
    const freezes = new Freezes(parts, moves);
    this.parts = {
      ...parts,
      view,
      freezes,
      layout: new Layout(view, moves),
      links: new PeerLinks(parts, view),
    };
    this.steps = new PeerSteps(this.parts);
    this.retries = new Waits(parts);
    this.throttle = new LogThrottle(() => parts.clock.monotonicNow(), WARNING_INTERVAL_MS);
    parts.routes.holdsMigration = () => freezes.holdsMigration();
  }

  // ---- events of the node

  /** Called when the cluster state has changed. */
  changed(): void {
    this.parts.layout.changed();
    this.changeCount++;
    this.retries.poll();
  }

  beforeSleep(): void {
    this.parts.freezes.poll();
  }

  tick(): void {
    this.parts.links.tick();
    this.parts.freezes.poll();
  }

  stop(): void {
    this.parts.links.stop();
  }

  // ---- FanOutApi

  peerStep(): void {
    this.steps.run(this.parts.call);
  }

  get departures(): number {
    return this.parts.layout.countDepartures();
  }

  get role(): FanOutRole {
    const { call, config, layout, view } = this.parts;
    const { client, isReplayed } = call;
    if (this.steps.requestOf(client) !== undefined) return 'shard';
    if (isReplayed || isObeyed(client) || config.values['cluster-query-scope'] === 'node')
      return 'alone';
    return layout.holders.every((node) => node === view.shardMaster) ? 'alone' : 'coordinator';
  }

  *serve<ShardRequest>(part: ShardPart<ShardRequest>): Work {
    const { call } = this.parts;
    const { mode, question: shardRequest, version } = this.steps.requestOf(call.client)!;
    const message = yield* runPart(this.parts, part, shardRequest as ShardRequest, mode);
    yield* call.server.longReads.reply((reply) => writeReply(reply, message, version));
  }

  *gather<ShardRequest, Result>(
    part: ShardPart<ShardRequest>,
    merge: (shards: Shards<ShardRequest>) => Work<Result>,
    { cannotBlock, forwards = false, graceMs = 0, nodeIds }: GatherOptions,
  ): Work<Result> {
    const { call, clock, config, layout, scripting } = this.parts;
    if (call.client === scripting.synchronousClient && !call.inScript) throw SYNCHRONOUS;
    if (!call.canBlock) throw new ReplyError(cannotBlock);
    const timeoutMs = config.values['cluster-query-timeout'];
    const missed = new Set<ClusterNode>();
    let deadlineMs: number | undefined;
    for (let count = 1; ; count++) {
      const nodes = nodeIds?.map((id) => this.nodeOf(id)) ?? this.holders(missed);
      const mode = nodeIds ? 'unchecked' : this.modeFor(count, layout.digest);
      const attempt = new Attempt(this.parts, {
        part,
        nodes,
        mode,
        forwards,
        timeoutMs: timeoutMs + graceMs,
      });
      try {
        if (mode === 'frozen') yield* attempt.freeze();
        const result = yield* merge(attempt);
        if (mode === 'frozen') yield* attempt.thaw();
        if (mode === 'frozen') this.expectsMigration = !attempt.isSteady;
        this.logPartial(call, attempt.warnings);
        return result;
      } catch (error) {
        if (!(error instanceof Retry)) throw error;
        deadlineMs ??= clock.monotonicNow() + timeoutMs;
        if (clock.monotonicNow() > deadlineMs) throw new ReplyError(`TRYAGAIN ${error.reason}`);
        if (error.missed) missed.add(error.missed);
      } finally {
        attempt.close();
      }
      if (count >= IMMEDIATE_ATTEMPTS) yield* this.pause();
    }
  }

  private modeFor(attempts: number, digest: string): Mode {
    return attempts > 1 || this.expectsMigration || digest === '' ? 'frozen' : 'steady';
  }

  private holders(missed: ReadonlySet<ClusterNode>): ClusterNode[] {
    const { config, layout, view } = this.parts;
    const nodes = [...new Set([...layout.holders, ...missed])].filter((node) => node.isMaster);
    const mayAnswer =
      view.isUp ||
      config.values['cluster-allow-reads-when-down'] ||
      config.values['cluster-query-partial-results'];
    // If a shard has failed, the attempt names it.
    if (!mayAnswer && nodes.every((node) => node.isWorking)) throw new ReplyError(CLUSTER_DOWN);
    return nodes;
  }

  private nodeOf(id: string): ClusterNode {
    const node = this.parts.view.nodes.get(id);
    if (node === undefined) throw new ReplyError(`ERR Shard ${id} has left the cluster`);
    return node;
  }

  private *pause(): Work {
    const { changeCount, retries } = this;
    const { clock } = this.parts;
    let isOver = false;
    const timer = clock.setTimer(() => {
      isOver = true;
      retries.poll();
    }, RETRY_MS);
    try {
      yield* retries.until(() => isOver || this.changeCount !== changeCount);
    } finally {
      clock.clearTimer(timer);
    }
  }

  private logPartial({ command }: Call, warnings: readonly string[]): void {
    if (warnings.length === 0 || !this.throttle.allows()) return;
    this.parts.log.warning(`${command.fullName.toUpperCase()}: ${warnings.join('. ')}`);
  }
}
