/**
 * Who has failed. A node that doesn't answer in time may have failed: so says one. If most masters say so, it
 * has, and everybody is told.
 */
import { NodeFlag } from '../bus/packet.js';
import type { ClusterNode } from './cluster-node.js';
import type { Messages } from './messages.js';
import type { ClusterView } from './view.js';

/** In node timeouts: for how long a report counts, and how long a failure lasts that nobody has mended. */
const REPORT_LIFE = 2;
const FAILURE_LIFE = 2;

export class Failures {
  private hasNews = false;

  constructor(
    private readonly view: ClusterView,
    private readonly messages: Messages,
  ) {}

  /** A node has been silent for longer than its timeout. */
  suspect(node: ClusterNode): void {
    if (!node.isWorking) {
      // Whose word counts may have changed since, and no further report may come.
      this.judge(node);
      return;
    }
    const { view } = this;
    node.flags |= NodeFlag.Pfail;
    view.log('verbose', `Node ${node} does not answer.`);
    this.judge(node);
    // Masters need each other's word, and replicas each other's offsets: neither waits for the next ping.
    if (view.myself.master === node) this.messages.pongAll((other) => other.master === node);
    else if (view.myself.isVoter && !node.is(NodeFlag.Fail)) this.hasNews = true;
  }

  /** Tells the other masters of new suspicions, in one packet each. */
  spread(): void {
    if (this.hasNews) this.messages.pongAll((other) => other.isVoter && other.isWorking);
    this.hasNews = false;
  }

  /** A master says what it thinks of a node. */
  report(node: ClusterNode, reporter: ClusterNode, isFailing: boolean): void {
    const { view } = this;
    if (!isFailing) {
      if (node.reports.delete(reporter)) {
        view.log('notice', `Node ${reporter} reported node ${node} is back online.`);
      }
      return;
    }
    if (!node.reports.has(reporter)) {
      view.log('notice', `Node ${reporter} reported node ${node} as not reachable.`);
    }
    node.reports.set(reporter, view.nowMs);
    this.judge(node);
  }

  /** How many masters have lately said that the node fails. */
  countReports(node: ClusterNode): number {
    if (node.reports.size === 0) return 0;
    const since = this.view.nowMs - REPORT_LIFE * this.view.settings.nodeTimeoutMs;
    for (const [reporter, ms] of node.reports) {
      if (ms < since || !reporter.isVoter) node.reports.delete(reporter);
    }
    return node.reports.size;
  }

  /** Whether most masters agree that the node fails. */
  private judge(node: ClusterNode): void {
    const { view } = this;
    if (!node.is(NodeFlag.Pfail) || node.is(NodeFlag.Fail)) return;
    const votes = this.countReports(node) + (view.myself.isVoter ? 1 : 0);
    if (votes < view.quorum) return;
    view.log('notice', `Marking node ${node} as failing (quorum reached).`);
    this.fail(node);
    this.messages.fail(node);
  }

  /** The node has failed, as this node or another has found. */
  fail(node: ClusterNode): void {
    node.flags = (node.flags & ~NodeFlag.Pfail) | NodeFlag.Fail;
    node.failedMs = this.view.nowMs;
    node.failedWithSlots = node.isVoter;
    this.view.changed();
  }

  /** The node has answered. */
  answered(node: ClusterNode): void {
    const { view } = this;
    node.flags &= ~NodeFlag.Pfail;
    if (!node.is(NodeFlag.Fail)) return;
    // Its replicas may be about to take over: only if nobody does for long is it the slots' master again.
    const ageMs = view.nowMs - node.failedMs;
    const mayBeReplaced = node.isVoter && node.failedWithSlots;
    if (mayBeReplaced && ageMs <= FAILURE_LIFE * view.settings.nodeTimeoutMs) return;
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
