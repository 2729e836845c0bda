/**
 * The source side of an atomic slot migration. The source connects to the target as a client, and
 * sends the slots' content as ordinary commands.
 *
 *     connecting        verify the target (node-check.ts), CLUSTER SYNCSLOTS BEGIN
 *     snapshotting      copy slot by slot, and forward writes to copied slots (slot-stream.ts)
 *     replicating       WAIT for the target and its replicas, and find a majority of the masters
 *     failover-paused   block the slots; send the rest, WAIT for the target's replicas, SYNCSLOTS PREPARE
 *     failover-granted  SYNCSLOTS TAKE: the target claims the slots by a ballot (handover.ts)
 *
 * A failure before the last step changes nothing on the source. The target may take the slots only
 * within HANDOVER_MS. If no claim has arrived by then, the source claims them again by its own ballot.
 */
import { Args } from '../../resp/args.js';
import type { MoveFacts } from '../../server/api/cluster/slot-moves.js';
import { bytesFromText } from '../../server/config/config-text.js';
import type { Reply, RespClient, RespClientEvents } from '../../server/network/resp-client.js';
import type { Proposal } from '../state/ballots.js';
import { beginHandover } from './handover.js';
import { Move, type MoveParts, type MovePlan } from './move.js';
import { SlotStream } from './slot-stream.js';
import { slotsText } from './slots-text.js';

/** Timeout for each of the last two steps. */
const HANDOVER_MS = 2000;
const KEEPALIVE_MS = 1000;
/** Backpressure: copying pauses while more than this is waiting in the send buffer. */
const WINDOW_BYTES = 256 * 1024;
/** The errors of a target that has fewer databases than the slots use. */
const LACKS_DATABASE = /DB index is out of range|not allowed in cluster mode/;

export class SlotExport extends Move {
  readonly operation = 'EXPORT';
  private link: RespClient | undefined = undefined;
  private readonly stream = new SlotStream(this.parts, this.slots, () => this.runSoon());
  /** A random ECHO argument that marks a position in the reply stream. See `ask`. */
  private readonly token = Buffer.from(this.parts.randomHex(20));
  /** Callback of the pending `ask`. */
  private onAnswer: ((reply: Reply) => void) | undefined = undefined;
  private lastReply: Reply = null;
  /** The search for a majority, while it lasts. */
  private probe: Proposal | undefined = undefined;
  private handover: Proposal | undefined = undefined;
  /** Whether the ballot has given the slots to the target. */
  private hasConceded = false;
  private isScheduled = false;
  /** Monotonic times: the last send, and the timeout of the current handover step. */
  private sentMs = 0;
  private deadlineMs = Number.POSITIVE_INFINITY;

  constructor(parts: MoveParts, plan: MovePlan) {
    super(parts, plan, 'connecting');
  }

  override facts(): MoveFacts {
    return {
      ...super.facts(),
      queuedBytes: this.isOver ? 0 : this.link!.queuedBytes + this.stream.addedBytes,
    };
  }

  private begin(): void {
    const { propagation } = this.parts;
    const { name, source } = this.plan;
    const ranges = slotsText(this.slots);
    this.ask(['CLUSTER', 'SYNCSLOTS', 'BEGIN', name, source.id, ranges], () => {
      propagation.feed(this.stream, true);
      this.enter('snapshotting');
      this.runSoon();
    });
  }

  tick(): void {
    if (this.isGranted) this.finishIfDone();
    else if (this.canContinue()) {
      const isIdle = this.parts.clock.monotonicNow() - this.sentMs > KEEPALIVE_MS;
      if (this.state === 'connecting') this.check?.resume();
      else if (isIdle) this.send('PING');
      this.runSoon();
    }
  }

  protected override abortReason(): string | undefined {
    const { clock, config, replication } = this.parts;
    if (replication.lostData.mayLackData && this.plan.source.replicas.size > 0) {
      return 'The source has started without data that its replicas may have. Let one sync, or CLUSTER FORGET them';
    }
    const limit = config.values['client-output-buffer-limit'].replica.hardBytes;
    if (limit > 0 && this.stream.addedBytes > limit) {
      return 'Clients write faster than the target can import (client-output-buffer-limit replica)';
    }
    if (clock.monotonicNow() > this.deadlineMs)
      return this.probe ? 'No majority of the masters has answered' : 'The handover took too long';
    return super.abortReason();
  }

  protected override silenceText(): string {
    if (this.state !== 'replicating' || this.onAnswer === undefined) return super.silenceText();
    return "The target's replicas have not confirmed the keys within repl-timeout. Check that they and the target are in sync, and try again";
  }

  protected release(): void {
    this.link?.close();
    if (this.probe !== undefined) this.parts.cluster.ballots.close(this.probe);
    this.parts.propagation.feed(this.stream, false);
    this.parts.routes.hold(this, [], 'writes');
  }

  // ---- the steps

  /** `Freezes.letMigrationRun` holds queries back only long enough for one deferred call. */
  private runSoon(): void {
    if (this.isScheduled) return;
    this.isScheduled = true;
    this.parts.clock.defer(() => {
      this.isScheduled = false;
      if (this.canContinue()) this.run();
    });
  }

  private run(): void {
    const { blocking, pauses, routes, scripting } = this.parts;
    if (this.link!.queuedBytes > WINDOW_BYTES) return;
    this.flush();
    // Wait for writes that have already passed the gate, since a hold can no longer block them.
    if (scripting.isSuspended || blocking.hasReady || pauses.isPaused('writes')) return;
    if (this.state === 'snapshotting') this.copySome();
    else if (
      this.state === 'replicating' &&
      this.onAnswer === undefined &&
      this.probe === undefined &&
      !routes.holdsMigration()
    )
      this.prepare();
  }

  private copySome(): void {
    const isDone = this.stream.copySome();
    const { failure, halfCopied } = this.stream;
    if (failure !== undefined) {
      this.end('failed', failure);
      return;
    }
    this.parts.routes.hold(this, [...halfCopied], 'writes');
    this.runSoon();
    if (!isDone) return;
    this.enter('replicating');
    this.awaitTarget(() => this.findMajority());
  }

  /** The handover cannot end without a majority, so it must not block clients while there is none. */
  private findMajority(): void {
    const { clock, cluster, config } = this.parts;
    const onSettled = () => {
      this.probe = undefined;
      this.deadlineMs = Number.POSITIVE_INFINITY;
      if (!this.isOver) this.runSoon();
    };
    const probe = { ranges: [], rival: this.plan.target, isProbe: true, onSettled };
    this.probe = probe;
    this.deadlineMs = clock.monotonicNow() + 1000 * config.values['repl-timeout'];
    cluster.command(clock.monotonicNow(), () => cluster.ballots.open(probe));
  }

  private prepare(): void {
    const { clock, propagation, routes } = this.parts;
    this.enter('failover-paused');
    this.deadlineMs = clock.monotonicNow() + HANDOVER_MS;
    routes.hold(this, this.slots, 'all');
    propagation.propagatePending();
    this.awaitTarget(() => {
      this.ask(['CLUSTER', 'SYNCSLOTS', 'PREPARE', String(HANDOVER_MS)], () => this.grant());
    });
  }

  /**
   * Waits until the target and its replicas have everything sent so far.
   * Replicated data thus stays replicated.
   */
  private awaitTarget(then: () => void): void {
    // The target decides which replicas to wait for (target-replicas.ts).
    this.ask(['WAIT', '0', '0'], then);
  }

  private grant(): void {
    const { clock, cluster, propagation } = this.parts;
    if (!this.canContinue()) return;
    // The deletion of the keys on this node must not reach the target.
    propagation.feed(this.stream, false);
    this.enter('failover-granted');
    this.deadlineMs = clock.monotonicNow() + HANDOVER_MS;
    const { ranges, source, target } = this.plan;
    const { shardId } = source;
    const onSettled = () => this.settled(shardId);
    const proposal = { ranges, rival: target, fromMs: this.deadlineMs, onSettled };
    this.handover = beginHandover(this.parts, proposal);
    if (cluster.view.isSaveOwed) this.refused("The cluster config file can't be saved");
    else this.send('CLUSTER', 'SYNCSLOTS', 'TAKE', String(cluster.view.currentEpoch));
  }

  /** The target has not taken the slots, and never will. */
  private refused(message: string): void {
    this.end('failed', message);
    if (this.handover !== undefined) this.parts.cluster.ballots.close(this.handover);
  }

  /** @param shardId this node's before the handover. It may have joined the target's shard since. */
  private settled(shardId: string): void {
    const { owners } = this.parts.cluster.view.slots;
    this.hasConceded = this.slots.every((slot) => (owners[slot]?.shardId ?? shardId) !== shardId);
    if (this.hasConceded) this.finishIfDone();
    else this.end('failed', 'The target has not claimed the slots');
  }

  /** The target closes the connection when it serves the slots. */
  private finishIfDone(): void {
    const isLate = this.parts.clock.monotonicNow() > this.deadlineMs;
    if (this.hasConceded && (isLate || this.link!.state === 'closed')) this.end('success');
  }

  // ---- the connection

  start(): void {
    const lost = (error: Error | undefined) => {
      const why = error?.message ?? 'closed by the target (see its server log)';
      if (this.isGranted) this.finishIfDone();
      else this.end('failed', `No connection to the target: ${why}`);
    };
    const events: RespClientEvents = {
      onWritable: () => this.runSoon(),
      onReply: (reply) => this.replied(reply),
      onClose: lost,
    };
    this.link = this.dial('target', events, () => this.begin());
  }

  private flush(): void {
    const bytes = this.stream.take();
    if (bytes.length === 0) return;
    this.sentMs = this.parts.clock.monotonicNow();
    this.link!.write(bytes);
  }

  private send(...words: string[]): void {
    this.stream.add(Args.from(words.map(bytesFromText)));
    this.runSoon();
  }

  /**
   * Sends a command followed by ECHO of the token. Replies are not counted, so the command's reply
   * is recognized as the one before the echo.
   */
  private ask(words: string[], onAnswer: (reply: Reply) => void): void {
    this.onAnswer = onAnswer;
    this.send(...words);
    this.send('ECHO', this.token.toString());
  }

  private replied(reply: Reply): void {
    const { lastReply, onAnswer } = this;
    this.heardMs = this.parts.clock.monotonicNow();
    this.lastReply = reply;
    if (reply instanceof Error) {
      const hint = LACKS_DATABASE.test(reply.message) ? '. Raise its cluster-databases' : '';
      this.refused(`The target replied: ${reply.message}${hint}`);
    } else if (Buffer.isBuffer(reply) && reply.equals(this.token)) {
      this.onAnswer = undefined;
      onAnswer?.(lastReply);
    }
  }
}
