/**
 * Implements `DefinitionsApi`: keeps a module's definitions equal on all masters. It is loaded once this node or
 * another has any.
 *
 *     entry.ts        versions               change-rounds.ts   a client's change
 *     ledger.ts       this node's versions   exchanges.ts       anti-entropy between two nodes
 *     membership.ts   their cluster          applier.ts         applying another master's version
 *     expiry.ts       TEMPORARY indexes
 *
 * Invariants:
 *  - Anti-entropy never deletes a key. A client's command deletes keys while it runs, and fails unless it has
 *    reached every shard.
 *  - A TEMPORARY index deletes a shard's keys only if a client has created it for that shard in this cluster, and
 *    only once it has expired there.
 *  - A definition is identified by its cluster, its name and the version that created it. A drop applies to that
 *    definition and to its predecessors.
 *  - A version from another cluster replaces, drops and shadows nothing.
 *  - Masters that can reach each other end up with the same definitions, or report a conflict.
 */
import { createHash } from 'node:crypto';
import type { Work } from '../../datastructs/work.js';
import { Args } from '../../resp/args.js';
import { LOADING, SYNTAX_ERROR } from '../../resp/errors.js';
import { errorCode, ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import { isObeyed } from '../../server/api/client.js';
import {
  type DefinitionChange,
  type DefinitionsApi,
  replyToChange,
} from '../../server/api/cluster/definitions.js';
import { errorAt, shardName } from '../fan-out/attempt.js';
import type { FanOut } from '../fan-out/fan-out.js';
import { UNDECODABLE_REQUEST } from '../fan-out/messages.js';
import { PeerFailure } from '../fan-out/peer-links.js';
import { Waits } from '../fan-out/waits.js';
import type { ClusterNode } from '../state/cluster-node.js';
import { Applier } from './applier.js';
import { ChangeLock } from './change-lock.js';
import { type ChangeParts, type ChangeRequest, ChangeRounds } from './change-rounds.js';
import { areEntries, type Entry, isToken } from './entry.js';
import { Exchanges, type Outcome } from './exchanges.js';
import { Expiry } from './expiry.js';
import { type Commit, Ledger } from './ledger.js';

const NODE_SCOPE = new ReplyError('ERR cluster-query-scope is node');

/** What the node provides. */
interface LocalNode {
  /** The ledger's lines in nodes.conf at startup. */
  readonly lines: string;
  save(lines: string): void;
  /** False until the data set has been loaded. */
  isRunning(): boolean;
  /** Another node, if it is in this process and reachable. */
  sibling(nodeId: string): Definitions | undefined;
}

export class Definitions implements DefinitionsApi {
  private readonly parts: ChangeParts;
  private isUnsaved = false;
  private wasMaster: boolean;
  private readonly expiry: Expiry;

  constructor(
    private readonly fanOut: FanOut,
    private readonly localNode: LocalNode,
  ) {
    const { call, turn, view } = fanOut.parts;
    const store = call.server.modules.definitions();
    const ledger = new Ledger(fanOut.parts, store, localNode.lines, () => {
      this.isUnsaved = true;
      turn.schedule();
    });
    const parts = { ...fanOut.parts, ledger, store, waits: new Waits(fanOut.parts) };
    const applier = new Applier(parts);
    const exchanges = new Exchanges(parts, applier);
    this.parts = { ...parts, applier, exchanges, lock: new ChangeLock(parts) };
    this.wasMaster = view.myself.isMaster;
    this.expiry = new Expiry(this.parts);
  }

  /** The ledger's lines for nodes.conf. */
  get lines(): string {
    return this.parts.ledger.toString();
  }

  // ---- events of the node

  /** Called for each bus packet. */
  heard(node: ClusterNode): void {
    this.parts.exchanges.startIfPending(node);
  }

  /** Called when the cluster state has changed. */
  changed(): void {
    const { exchanges, view } = this.parts;
    const { isMaster } = view.myself;
    if (isMaster && !this.wasMaster) exchanges.broadcast('all');
    this.wasMaster = isMaster;
  }

  beforeSleep(): void {
    const { exchanges, waits } = this.parts;
    if (!this.localNode.isRunning()) return;
    exchanges.resume();
    waits.poll();
    if (!this.isUnsaved) return;
    this.isUnsaved = false;
    this.localNode.save(this.lines);
    this.announce();
    exchanges.broadcast('replicas');
    exchanges.startPending();
  }

  tick(): void {
    this.announce();
    this.parts.exchanges.tick();
    this.parts.exchanges.resume();
    this.parts.waits.poll();
  }

  /** After CLUSTER RESET: the versions mean nothing in another cluster. */
  reset(): void {
    const { ledger, view } = this.parts;
    ledger.join(view.facts.newId());
  }

  /** Runs the current command, which gives this node slots, once the node has met the other masters. */
  beforeTakingSlots(run: () => void): void {
    const { call, exchanges, waits } = this.parts;
    exchanges.meet();
    if (!call.canBlock || !exchanges.isMeeting) run();
    else
      call.server.longReads.runChange(
        (function* () {
          yield* waits.until(() => !exchanges.isMeeting);
          run();
        })(),
      );
  }

  private announce(): void {
    const { call, exchanges, ledger, view } = this.parts;
    view.hasDefinitions = exchanges.isEnabled && !(ledger.isEmpty && call.server.modules.isEmpty);
  }

  // ---- DefinitionsApi

  change(change: DefinitionChange, cannotBlock: string): void {
    const { acl, call } = this.parts;
    if (this.fanOut.steps.requestOf(call.client) !== undefined) this.serve(change);
    else if (!this.isShared(call)) this.runLocally(() => replyToChange(call.reply, change.run()));
    // The library's calls cannot wait for other nodes.
    else if (this.fanOut.role === 'alone' || call.client.user === acl.superuser)
      this.runSynchronously(change);
    else if (!call.canBlock) throw new ReplyError(cannotBlock);
    else call.server.longReads.runChange(this.coordinate(change));
  }

  flush(run: () => void): void {
    const { call, exchanges, ledger, log, view } = this.parts;
    // A master without slots is usually flushed in order to leave the cluster.
    if (!this.isShared(call) || !view.myself.isVoter || !mayRemoveAll(this.parts))
      this.runLocally(run);
    else if (ledger.record(run, {}).entries.length > 0) {
      log.notice("The flush removes this master's search definitions from the whole cluster");
      exchanges.broadcast('all');
    }
  }

  expire(name: string): boolean {
    return this.expiry.start(name);
  }

  *catchUp(): Work {
    const { clock, config, exchanges, store, view, waits } = this.parts;
    const { master } = view.myself;
    const nodes = master === undefined ? exchanges.otherHolders : [master];
    const outcomes = yield* waits.all<ClusterNode, Outcome>(nodes, (node, onEnd) =>
      exchanges.run(node, onEnd),
    );
    const summary = master && outcomes.get(master);
    if (summary === undefined || summary instanceof PeerFailure) return;
    if (summary.entries.every(({ digest, name }) => store.digest(name) === digest)) return;
    const untilMs = clock.monotonicNow() + config.values['cluster-query-timeout'];
    yield* waits.until(() => view.facts.offset >= summary.offset || clock.monotonicNow() > untilMs);
  }

  conflictIn(names: readonly string[]): string | undefined {
    return this.parts.exchanges.conflictIn(names);
  }

  peerStep(): void {
    const { call, exchanges, lock, pauses } = this.parts;
    const { args, client, reply } = call;
    if (!exchanges.isEnabled) throw NODE_SCOPE;
    if (pauses.has('loading') || !this.localNode.isRunning()) throw LOADING;
    if (args.is(2, 'DEFINITIONS') && args.count === 4) {
      const answer = exchanges.answer(args.view(3));
      reply.bulk(answer, 0, answer.length);
    } else if (args.is(2, 'UNLOCK')) {
      lock.release(client);
      reply.ok();
    } else if (args.is(2, 'LOCK')) call.server.longReads.runChange(this.grantLock());
    else throw SYNTAX_ERROR;
  }

  // ---- changes

  /** Whether the command's changes are meant for the whole cluster. */
  private isShared(call: Call): boolean {
    return this.parts.exchanges.isEnabled && this.isFromClient(call);
  }

  /** For a command that cannot wait for other nodes, or need not. Nodes in this process answer at once. */
  private runSynchronously(change: DefinitionChange): void {
    const { call, exchanges, ledger } = this.parts;
    for (const { id } of exchanges.otherHolders) {
      const other = this.localNode.sibling(id)?.parts.exchanges;
      if (other?.isEnabled) other.pushTo(exchanges);
    }
    const siblings = change.deletesKeys() ? this.prepareSiblings() : [];
    const { count, entries } = this.runFirst(change);
    if (entries.length > 0) exchanges.broadcast('all');
    for (const sibling of siblings) sibling.dropWithKeys(entries);
    if (entries[0]?.deletesKeys) ledger.confirm(entries[0], digestOfCommand(call));
    replyToChange(call.reply, count);
  }

  /** For a synchronous call that deletes keys: gives the other shards this node's definitions. @throws ReplyError */
  private prepareSiblings(): Definitions[] {
    const { exchanges, layout, view } = this.parts;
    return layout.holders
      .filter((node) => node !== view.myself)
      .map((node) => {
        const sibling = this.localNode.sibling(node.id);
        if (!sibling?.parts.applier.mayWrite || !sibling.parts.view.myself.isMaster)
          throw new ReplyError(
            `CLUSTERDOWN ${shardName(node)} is not available to a synchronous call. Deleting documents needs all shards: send this command with a client`,
          );
        if (!sibling.parts.exchanges.isEnabled) throw errorAt(node, NODE_SCOPE.text);
        exchanges.pushTo(sibling.parts.exchanges);
        return sibling;
      });
  }

  /** A sibling's part of that call. @param tombstones the index, and then its aliases */
  private dropWithKeys(tombstones: readonly Entry[]): void {
    const { applier, view } = this.parts;
    const problem = applier.remove(tombstones[0]!.name, true);
    if (problem !== undefined) throw errorAt(view.myself, problem);
    applier.merge(tombstones);
  }

  private isFromClient({ client, isReplayed }: Call): boolean {
    const { applier, view } = this.parts;
    if (!this.localNode.isRunning()) return false;
    return !isReplayed && !isObeyed(client) && client !== applier.client && view.myself.isMaster;
  }

  private runLocally(run: () => void): void {
    const { call, ledger } = this.parts;
    if (ledger.isEmpty || !this.isFromClient(call)) run();
    else ledger.bypass(run);
  }

  private *grantLock(): Work {
    const { call, lock } = this.parts;
    yield* lock.acquire(call.client);
    call.reply.ok();
  }

  private *coordinate(change: DefinitionChange): Work {
    const { call, exchanges, propagation } = this.parts;
    change.authorize();
    const rounds = new ChangeRounds(this.parts);
    let isPartlyDone = false;
    try {
      yield* rounds.prepare(() => change.deletesKeys());
      const { count, ...commit } = this.runFirst(change);
      if (call.propagating) propagation.afterCommand(call, call.command);
      isPartlyDone = commit.entries.length > 0;
      if (commit.entries[0]?.deletesKeys)
        yield* rounds.commitDeletion(commit, digestOfCommand(call));
      else if (isPartlyDone) yield* rounds.commit(commit);
      isPartlyDone = false;
      replyToChange(call.reply, count);
    } finally {
      rounds.close();
      if (isPartlyDone) exchanges.broadcast('all');
    }
  }

  /** Runs a client's command on the master that has received it. */
  private runFirst(change: DefinitionChange): Commit & { count: number | undefined } {
    const { call, ledger, store } = this.parts;
    const deletesKeys = change.deletesKeys();
    // A drop resolves a conflict. Which documents it would delete is ambiguous.
    const conflict =
      change.kind === 'removes' && !deletesKeys
        ? undefined
        : this.conflictIn(store.usedBy(call.command.fullName, call.args));
    if (conflict !== undefined) throw new ReplyError(conflict);
    const command = digestOfCommand(call);
    let count: number | undefined;
    const run = () => {
      try {
        count = change.run();
      } catch (error) {
        const isRefusal = error instanceof ReplyError && errorCode(error.text) !== 'NOPERM';
        if (!isRefusal || !ledger.acceptsRepeat(command)) throw error;
      }
    };
    const commit = ledger.record(run, {
      command: deletesKeys ? undefined : command,
      deletesKeys,
      replaces: change.kind === 'replaces',
    });
    return { ...commit, count };
  }

  /** Another master's round. The reply to a commit is 1 if this node now has the coordinator's content. */
  private serve(change: DefinitionChange): void {
    const { call, exchanges, freezes, ledger, store } = this.parts;
    const shardRequest = this.fanOut.steps.requestOf(call.client)!.question as ChangeRequest;
    if (!exchanges.isEnabled) throw NODE_SCOPE;
    if (shardRequest === 'check') {
      change.authorize();
      call.reply.ok();
      return;
    }
    if (!areEntries(shardRequest?.entries)) throw UNDECODABLE_REQUEST;
    const { before, clusterId, entries } = shardRequest;
    if (!Array.isArray(before) || !isToken(clusterId)) throw UNDECODABLE_REQUEST;
    // In a cluster that is still forming, the nodes derive different IDs.
    if (ledger.isEmpty) ledger.join(clusterId);
    // An exchange may have brought the change already.
    const isNew = clusterId === ledger.clusterId && entries.every((entry) => ledger.isNews(entry));
    const fits = change.deletesKeys()
      ? // Without its freeze, the coordinator has given up, and has told its client so.
        freezes.isFrozen && store.digest(entries[0]!.name) === before[0]
      : entries.every(({ name }, i) => store.digest(name) === before[i]);
    if (isNew && fits) change.run();
    const isEqual = entries.every(({ digest, name }) => store.digest(name) === digest);
    if (isNew && isEqual) for (const entry of entries) ledger.adopt(entry);
    call.reply.int(Number(isNew && fits && isEqual));
  }
}

/** Whether the caller's ACL allows removing each definition. */
function mayRemoveAll({ acl, call: { client }, commands, store }: ChangeParts): boolean {
  if (client.user === acl.superuser) return true;
  // A transaction may have deleted its own user.
  if (!acl.hasUser(client.user.name)) return false;
  return store.removals().every(({ prefixes, request }) => {
    const args = Args.from(request);
    const command = commands.byOriginalName(args.text(0))!;
    if (acl.explainRefusal(client.user.name, command, args, 0) !== undefined) return false;
    return acl.mayUsePrefixes(client, command, args, prefixes, 'change');
  });
}

function digestOfCommand({ args, command, db }: Call): string {
  const hash = createHash('sha1').update(`${db.index} ${command.fullName}`);
  for (let i = 1; i < args.count; i++) hash.update(` ${args.len(i)} `).update(args.view(i));
  return hash.digest('base64');
}
