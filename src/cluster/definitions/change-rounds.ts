/**
 * A client's change of definitions, on the master that has received it.
 *
 *     lock       one change at a time (change-lock.ts)
 *     check      each master passes the command through its gate and ACL, and changes nothing
 *     exchange   all masters get the same definitions (exchanges.ts)
 *     freeze     if keys will be deleted, none may migrate (fan-out/freezes.ts)
 *     commit     this master runs the command, and then the others do
 *
 * A master that is down gets the definitions later, but deletes no keys then. Any other failure before the commit
 * leaves everything unchanged.
 */
import type { Work } from '../../datastructs/work.js';
import { ReplyError } from '../../resp/reply-error.js';
import { READ_ONLY } from '../../server/execution/gate.js';
import type { Reply } from '../../server/network/resp-client.js';
import { Attempt, errorAt, Retry, shardCommands, shardName } from '../fan-out/attempt.js';
import { byId } from '../fan-out/layout.js';
import { PeerFailure, type PeerRequest } from '../fan-out/peer-links.js';
import type { ClusterNode } from '../state/cluster-node.js';
import type { Applier } from './applier.js';
import type { ChangeLock } from './change-lock.js';
import { byName } from './entry.js';
import { type Exchanges, failureOf, type Outcome } from './exchanges.js';
import type { Commit } from './ledger.js';
import type { DefinitionParts } from './parts.js';

const INCOMPLETE = 'The change has not reached all shards yet';

export type ChangeRequest = Commit | 'check';

export interface ChangeParts extends DefinitionParts {
  readonly applier: Applier;
  readonly exchanges: Exchanges;
  readonly lock: ChangeLock;
}

export class ChangeRounds {
  /** The masters with keys. The failure of any other master is ignored. */
  private readonly holders: readonly ClusterNode[];
  /** The other masters that have answered so far. */
  private readonly others: Set<ClusterNode>;
  private readonly down = new Map<ClusterNode, string>();
  private readonly timeoutMs: number;
  private readonly client;
  private remoteLock: PeerRequest | undefined = undefined;
  private frozen: Attempt<undefined> | undefined = undefined;

  constructor(private readonly parts: ChangeParts) {
    const { call, config, layout, view } = parts;
    this.client = call.client;
    this.holders = layout.holders;
    this.others = new Set([...this.holders, ...view.all.filter((n) => n.isMaster && n.isRespd)]);
    this.others.delete(view.myself);
    this.timeoutMs = config.values['cluster-query-timeout'];
  }

  /** Runs the steps before the commit. @throws ReplyError */
  *prepare(deletesKeys: () => boolean): Work {
    const { applier, view, waits } = this.parts;
    yield* this.lock();
    yield* this.ask('check');
    yield* this.exchange([...this.others]);
    if (deletesKeys()) {
      this.requireAll('. Deleting documents needs all shards');
      yield* this.freeze();
    } else if (2 * this.down.size > this.holders.length)
      this.requireAll('. A change needs at least half of the masters');
    yield* waits.until(() => applier.mayWrite);
    if (!view.myself.isMaster) throw new ReplyError(READ_ONLY);
  }

  /** Repeats on the other masters what this one has done. @throws ReplyError */
  *commit(commit: Commit): Work {
    try {
      for (const [node, outcome] of yield* this.exchange(yield* this.send(commit))) {
        if (outcome instanceof PeerFailure) continue;
        const theirs = byName(outcome.entries);
        const lacking = commit.entries.find(
          ({ name, version }) => (theirs.get(name)?.version ?? 0) < version,
        );
        if (lacking)
          this.leaveOut(node, new PeerFailure('other', `could not change ${lacking.name}`));
      }
    } catch (error) {
      throw extended(error, INCOMPLETE);
    }
  }

  /** Like `commit`, for a drop that deletes keys. No exchange can make up for it. @param command its digest */
  *commitDeletion(commit: Commit, command: string): Work {
    const { exchanges, ledger, waits } = this.parts;
    const tombstone = commit.entries[0]!;
    try {
      for (const node of yield* this.send(commit))
        this.leaveOut(node, new PeerFailure('other', `could not drop ${tombstone.name}`));
      this.requireAll('');
    } catch (error) {
      throw extended(error, `${INCOMPLETE}, and those may keep their documents`);
    }
    ledger.confirm(tombstone, command);
    yield* waits.all([...this.others], (node, onEnd) => exchanges.run(node, onEnd));
  }

  close(): void {
    const { links, lock } = this.parts;
    const after = this.remoteLock;
    this.frozen?.close();
    lock.release(this.client);
    if (after === undefined) return;
    const commands = [['CLUSTER', 'PEER', 'UNLOCK']];
    links.send({
      node: after.node,
      after,
      commands,
      timeoutMs: this.timeoutMs,
      onEnd: () => links.cancel(after),
    });
  }

  private *lock(): Work {
    const { links, lock, view } = this.parts;
    for (const node of this.holders.toSorted(byId)) {
      if (node === view.myself) return yield* lock.acquire(this.client);
      yield* this.round([node], (_, onEnd) => {
        const commands = [['CLUSTER', 'PEER', 'LOCK']];
        if (this.remoteLock) links.cancel(this.remoteLock);
        this.remoteLock = { node, commands, isLasting: true, timeoutMs: this.timeoutMs, onEnd };
        links.send(this.remoteLock);
      });
      if (this.others.has(node)) return;
    }
  }

  /** @returns the masters that have answered without applying it */
  private *send(commit: Commit): Work<ClusterNode[]> {
    const replies = yield* this.ask(commit);
    return [...this.others].filter((node) => replies.get(node) !== 1);
  }

  private ask(shardRequest: ChangeRequest): Work<Map<ClusterNode, Reply | PeerFailure>> {
    const { call, links } = this.parts;
    const commands = shardCommands(call, shardRequest, 'unchecked');
    return this.round([...this.others], (node, onEnd) =>
      links.send({ node, commands, timeoutMs: this.timeoutMs, onEnd }),
    );
  }

  /** Sends a request to each node, and again if an idle connection turns out to be closed. */
  private *round(
    nodes: readonly ClusterNode[],
    send: (node: ClusterNode, onEnd: (reply: Reply | PeerFailure) => void) => void,
  ): Work<Map<ClusterNode, Reply | PeerFailure>> {
    const { waits } = this.parts;
    const replies = yield* waits.all(nodes, send);
    const again = nodes.filter((node) => failureOf(replies.get(node)!)?.kind === 'transient');
    for (const [node, reply] of yield* waits.all(again, send)) replies.set(node, reply);
    for (const [node, reply] of replies) {
      const failure = failureOf(reply);
      if (reply instanceof Error && failure?.kind === 'other' && this.holders.includes(node))
        throw errorAt(node, reply.message);
      if (failure !== undefined) this.leaveOut(node, failure);
    }
    return replies;
  }

  private *exchange(nodes: readonly ClusterNode[]): Work<Map<ClusterNode, Outcome>> {
    const { exchanges, waits } = this.parts;
    const outcomes = yield* waits.all<ClusterNode, Outcome>(nodes, (node, onEnd) =>
      exchanges.run(node, onEnd),
    );
    for (const [node, outcome] of outcomes)
      if (outcome instanceof PeerFailure) this.leaveOut(node, outcome);
    return outcomes;
  }

  private *freeze(): Work {
    const { parts, timeoutMs } = this;
    const nodes = [parts.view.myself, ...this.others];
    this.frozen = new Attempt(parts, {
      part: undefined!,
      nodes,
      mode: 'frozen',
      needsAll: true,
      timeoutMs,
    });
    try {
      yield* this.frozen.freeze();
    } catch (error) {
      throw error instanceof Retry ? new ReplyError(`TRYAGAIN ${error.reason}`) : error;
    }
  }

  private leaveOut(node: ClusterNode, { kind, text }: PeerFailure): void {
    this.others.delete(node);
    if (!this.holders.includes(node)) return;
    const sentence = `${shardName(node)} ${text}`;
    if (kind !== 'down')
      throw new ReplyError(`${kind === 'other' ? 'ERR' : 'TRYAGAIN'} ${sentence}`);
    this.down.set(node, sentence);
  }

  private requireAll(consequence: string): void {
    const [sentence] = this.down.values();
    if (sentence !== undefined) throw new ReplyError(`CLUSTERDOWN ${sentence}${consequence}`);
  }
}

function extended(error: unknown, sentence: string): unknown {
  return error instanceof ReplyError ? new ReplyError(`${error.text}. ${sentence}`) : error;
}
