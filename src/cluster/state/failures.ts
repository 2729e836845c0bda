/**
 * Failure detection. A node that leaves a PING unanswered for the node timeout is marked PFAIL,
 * which is only a local opinion. Gossip carries that flag to other nodes as a failure report. A
 * node that sees PFAIL itself, and has reports from a majority of the masters (itself included, if
 * it is one), marks the node FAIL and broadcasts that. Only FAIL starts an automatic failover.
 *
 *           no answer in time           quorum of reports
 *     ok ─────────────────────> PFAIL ─────────────────────> FAIL <── a FAIL message
 *      ^──────── PONG ────────────┘                            │
 *      └── PONG; with slots, not before 2 node timeouts ───────┘
 *
 * In Redis, `markPfail` is part of `clusterCron`, `report` is `clusterNodeAddFailureReport`,
 * `markFailIfNeeded` is `markNodeAsFailingIfNeeded`, and `clearFailureIfNeeded` is
 * `clearNodeFailureIfNeeded`. Differences from Redis 7.2:
 * - Only masters with slots count toward the quorum, as in Valkey. Redis also counts empty masters.
 * - A new PFAIL is sent to the other masters in the same tick (`spreadPfail`), not with the next
 *   ping. Replicas of the suspected master exchange their offsets at once.
 * - A master that gained its slots after it was marked FAIL is cleared by its first PONG.
 * - Time is monotonic, and a local stall is not held against other nodes (`Pings.restartTimers`).
 *
 * Source: "Failure detection" in the Redis Cluster specification.
 */
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

/**
 * In node timeouts: how long a failure report is valid, and how long a master with slots stays FAIL
 * at least.
 */
const REPORT_VALIDITY = 2;
const FAIL_UNDO_TIME = 2;

export class Failures {
  private hasNewPfail = false;

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
  ) {}

  /**
   * Marks a node PFAIL. Called on each tick while it has been silent for longer than the node
   * timeout.
   */
  markPfail(node: ClusterNode): void {
    if (!node.isWorking) {
      // The set of voters may have changed, so the quorum may be reached without a new report.
      this.markFailIfNeeded(node);
      return;
    }
    const { view } = this;
    node.flags |= NodeFlag.Pfail;
    view.log('verbose', `Node ${node} does not answer.`);
    this.markFailIfNeeded(node);
    // Do not wait for the next ping: masters need each other's reports, and replicas each other's
    // offsets.
    if (view.myself.master === node) this.messages.pongAll((other) => other.master === node);
    else if (view.myself.isVoter && !node.is(NodeFlag.Fail)) this.hasNewPfail = true;
  }

  /** Sends new PFAIL flags to the other voters, in one PONG each. */
  spreadPfail(): void {
    if (this.hasNewPfail) this.messages.pongAll((other) => other.isVoter && other.isWorking);
    this.hasNewPfail = false;
  }

  /** Adds or removes the failure report of a master, from its gossip about `node`. */
  report(node: ClusterNode, reporter: ClusterNode, isFailing: boolean): void {
    const { view } = this;
    const { reports } = node;
    const { size } = reports;
    if (isFailing) reports.set(reporter, view.nowMs);
    else reports.delete(reporter);
    if (reports.size === size) return;
    // Only the first and the last report are news.
    const level = Math.min(size, reports.size) === 0 ? 'notice' : 'verbose';
    const what = isFailing ? 'as not reachable' : 'is back online';
    view.log(level, `Node ${reporter} reported node ${node} ${what}.`);
    this.markFailIfNeeded(node);
  }

  /** Drops the reports that have expired or are no longer from a voter, and counts the rest. */
  countReports(node: ClusterNode): number {
    if (node.reports.size === 0) return 0;
    const since = this.view.nowMs - REPORT_VALIDITY * this.view.settings.nodeTimeoutMs;
    for (const [reporter, ms] of node.reports) {
      if (ms < since || !reporter.isVoter) node.reports.delete(reporter);
    }
    return node.reports.size;
  }

  /** Promotes PFAIL to FAIL if a quorum of masters agrees. */
  private markFailIfNeeded(node: ClusterNode): void {
    const { view } = this;
    if (!node.is(NodeFlag.Pfail) || node.is(NodeFlag.Fail)) return;
    const needed = view.quorum - (view.myself.isVoter ? 1 : 0);
    if (node.reports.size < needed || this.countReports(node) < needed) return;
    view.log('notice', `Marking node ${node} as failing (quorum reached).`);
    this.markFail(node);
    this.messages.fail(node);
  }

  /** Marks a node FAIL, after a local quorum or a FAIL message. */
  markFail(node: ClusterNode): void {
    node.flags = (node.flags & ~NodeFlag.Pfail) | NodeFlag.Fail;
    node.failedMs = this.view.nowMs;
    node.failedWithSlots = node.isVoter;
    this.view.changed();
  }

  /** Clears PFAIL, and FAIL if allowed, after a PONG from the node. */
  clearFailureIfNeeded(node: ClusterNode): void {
    const { view } = this;
    node.flags &= ~NodeFlag.Pfail;
    if (!node.is(NodeFlag.Fail)) return;
    // A replica may be about to take over. Clear FAIL only if none has done so for a while.
    const ageMs = view.nowMs - node.failedMs;
    const mayBeReplaced = node.isVoter && node.failedWithSlots;
    if (mayBeReplaced && ageMs <= FAIL_UNDO_TIME * view.settings.nodeTimeoutMs) return;
    let what = 'replica is reachable again.';
    if (mayBeReplaced) {
      what = 'is reachable again and nobody is serving its slots after some time.';
    } else if (node.isVoter) what = 'new master is reachable.';
    else if (node.isMaster) what = 'master without slots is reachable again.';
    node.flags &= ~NodeFlag.Fail;
    view.log('notice', `Clear FAIL state for node ${node}: ${what}`);
    view.changed();
  }
}
