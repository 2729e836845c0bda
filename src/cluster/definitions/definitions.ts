/**
 * Implements `DefinitionsApi`: keeps a module's definitions equal on all masters. It is loaded once this node or
 * another has any.
 *
 *     ledger.ts          versions and tombstones        exchanges.ts   anti-entropy between two nodes
 *     change-rounds.ts   a client's change              applier.ts     applying another master's version
 *
 * Invariants:
 *  - Anti-entropy never deletes a key. A client's command deletes keys while it runs, and fails unless it has
 *    reached every shard.
 *  - A TEMPORARY index deletes a shard's keys only once it has expired on that shard. It is copied to other
 *    shards only if a client has created it for the whole cluster.
 *  - What a node does before it joins has no version, and so replaces or drops nothing in the cluster.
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
import { NodeFlag } from '../bus/packet.js';
import { errorAt, shardName } from '../fan-out/attempt.js';
import type { FanOut } from '../fan-out/fan-out.js';
import { PeerFailure } from '../fan-out/peer-links.js';
import type { ClusterNode } from '../state/cluster-node.js';
import { Applier } from './applier.js';
import { ChangeLock } from './change-lock.js';
import {
  type ChangeParts,
  type ChangeQuestion,
  ChangeRounds,
  type Commit,
} from './change-rounds.js';
import { Exchanges, type Outcome } from './exchanges.js';
import { type Entry, Ledger, type Stamp } from './ledger.js';
import { Waits } from './waits.js';

const NODE_SCOPE = new ReplyError('ERR cluster-query-scope is node');
const EXPIRY_RETRY_MS = 1000;

/** What the node provides. */
interface Host {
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
  /** The definitions that have expired here, and wait for the other shards' idle times. */
  private readonly expiring = new Set<string>();
  /** Monotonic time of the next request for those. */
  private expiryMs = 0;

  constructor(
    private readonly fanOut: FanOut,
    private readonly host: Host,
  ) {
    const { call, turn, view } = fanOut.parts;
    const store = call.server.modules.definitions();
    const ledger = new Ledger(
      store,
      host.lines,
      () => view.myself.isVoter,
      () => {
        this.isUnsaved = true;
        turn.schedule();
      },
    );
    const parts = { ...fanOut.parts, ledger, store, waits: new Waits(fanOut.parts) };
    const applier = new Applier(parts);
    const exchanges = new Exchanges(parts, applier);
    this.parts = { ...parts, applier, exchanges, lock: new ChangeLock(parts) };
    this.wasMaster = view.myself.isMaster;
    // Version 0.3.0 recorded versions on such a node.
    if (this.isOutsideCluster) ledger.forget();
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
    const { exchanges, ledger, view } = this.parts;
    const { isMaster } = view.myself;
    if (isMaster && !this.wasMaster) {
      ledger.doubtRevived();
      exchanges.spread('all');
    }
    this.wasMaster = isMaster;
  }

  beforeSleep(): void {
    const { exchanges, waits } = this.parts;
    if (!this.host.isRunning()) return;
    exchanges.resume();
    waits.poll();
    if (!this.isUnsaved) return;
    this.isUnsaved = false;
    this.host.save(this.lines);
    this.announce();
    exchanges.spread('replicas');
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
    this.parts.ledger.forget();
  }

  /** Runs the current command, which gives this node slots, once the node has met the other masters. */
  beforeTakingSlots(run: () => void): void {
    const { call, exchanges, waits } = this.parts;
    exchanges.meet();
    if (!call.canBlock || !exchanges.isMeeting) run();
    else
      call.server.longReads.run(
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
    const { acl, call, exchanges } = this.parts;
    if (this.fanOut.steps.orderOf(call.client) !== undefined) this.serve(change);
    else if (!this.isShared(call))
      replyToChange(
        call.reply,
        this.runAlone(() => change.run()),
      );
    // The library's calls cannot wait for other nodes.
    else if (this.fanOut.role === 'alone' || call.client.user === acl.superuser) {
      const siblings = change.deletesKeys() ? this.prepareSiblings() : [];
      const { count, entries } = this.runFirst(change);
      if (entries.length > 0) exchanges.spread('all');
      for (const sibling of siblings) sibling.dropWithKeys(entries);
      replyToChange(call.reply, count);
    } else if (!call.canBlock) throw new ReplyError(cannotBlock);
    else call.server.longReads.run(this.coordinate(change));
  }

  flush(run: () => void): void {
    const { call, exchanges, log, view } = this.parts;
    // A master without slots is usually flushed in order to leave the cluster.
    if (!this.isShared(call) || !view.myself.isVoter || !mayRemoveAll(this.parts))
      this.runAlone(run);
    else if (this.stamped(run, {}).entries.length > 0) {
      log.notice("The flush removes this master's search definitions from the whole cluster");
      exchanges.spread('all');
    }
  }

  expire(name: string): boolean {
    const { clock, exchanges, view } = this.parts;
    if (!exchanges.isEnabled || view.all.filter((node) => node.isMaster).length === 1) return false;
    this.expiring.add(name);
    if (clock.monotonicNow() < this.expiryMs) return true;
    this.expiryMs = Number.POSITIVE_INFINITY;
    const nodes = this.otherHolders;
    const outcomes: Outcome[] = [];
    if (nodes.length === 0) this.endExpiry(outcomes);
    for (const node of nodes) {
      exchanges.run(node, (outcome) => {
        if (outcomes.push(outcome) === nodes.length) this.endExpiry(outcomes);
      });
    }
    return true;
  }

  *catchUp(): Work {
    const { clock, config, exchanges, store, view, waits } = this.parts;
    const { master } = view.myself;
    const nodes = master === undefined ? this.otherHolders : [master];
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
    if (pauses.has('loading') || !this.host.isRunning()) throw LOADING;
    if (args.is(2, 'DEFINITIONS') && args.count === 4) {
      const answer = exchanges.answer(args.view(3));
      reply.bulk(answer, 0, answer.length);
    } else if (args.is(2, 'UNLOCK')) {
      lock.release(client);
      reply.ok();
    } else if (args.is(2, 'LOCK')) call.server.longReads.run(this.grantLock());
    else throw SYNTAX_ERROR;
  }

  // ---- changes

  private get otherHolders(): ClusterNode[] {
    const { layout, view } = this.parts;
    return layout.holders.filter((node) => node !== view.myself && node.isRespd);
  }

  /** Whether the command's changes are meant for the whole cluster. */
  private isShared(call: Call): boolean {
    return this.parts.exchanges.isEnabled && !this.isOutsideCluster && this.isClients(call);
  }

  private get isOutsideCluster(): boolean {
    const { all, myself } = this.parts.view;
    return !myself.isVoter && all.every((node) => node === myself || node.is(NodeFlag.Handshake));
  }

  /** For a synchronous call that deletes keys: gives the other shards this node's definitions. @throws ReplyError */
  private prepareSiblings(): Definitions[] {
    const { exchanges, layout, view } = this.parts;
    return layout.holders
      .filter((node) => node !== view.myself)
      .map((node) => {
        const sibling = this.host.sibling(node.id);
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

  private isClients({ client, isReplayed }: Call): boolean {
    const { applier, view } = this.parts;
    if (!this.host.isRunning()) return false;
    return !isReplayed && !isObeyed(client) && client !== applier.client && view.myself.isMaster;
  }

  private runAlone<Result>(run: () => Result): Result {
    const { call, ledger } = this.parts;
    if (ledger.isEmpty || !this.isClients(call)) return run();
    const before = this.digests();
    const result = run();
    ledger.forget(this.changedSince(before));
    return result;
  }

  private *grantLock(): Work {
    const { call, lock } = this.parts;
    yield* lock.acquire(call.client);
    call.reply.ok();
  }

  private *coordinate(change: DefinitionChange): Work {
    const { call, exchanges, ledger, propagation } = this.parts;
    change.authorize();
    const rounds = new ChangeRounds(this.parts);
    let isPartlyDone = false;
    try {
      yield* rounds.prepare(
        () => change.deletesKeys() || ledger.hasDeletedKeys(digestOfCommand(call)),
      );
      const { count, ...commit } = this.runFirst(change);
      if (call.propagating) propagation.afterCommand(call, call.command);
      isPartlyDone = commit.entries.length > 0;
      if (isPartlyDone) yield* rounds.commit(commit);
      isPartlyDone = false;
      replyToChange(call.reply, count);
    } finally {
      rounds.close();
      if (isPartlyDone) exchanges.spread('all');
    }
  }

  /** Runs a client's command on the master that has received it. */
  private runFirst(change: DefinitionChange): Commit & { count: number | undefined } {
    const { applier, call, ledger, store } = this.parts;
    const conflict =
      change.kind === 'removes'
        ? undefined
        : this.conflictIn(store.usedBy(call.command.fullName, call.args));
    if (conflict !== undefined) throw new ReplyError(conflict);
    const command = digestOfCommand(call);
    applier.checkNotKept(command);
    const deletesKeys = change.deletesKeys();
    let count: number | undefined;
    const run = () => {
      try {
        count = change.run();
      } catch (error) {
        const isRefusal = error instanceof ReplyError && errorCode(error.text) !== 'NOPERM';
        if (!isRefusal || !ledger.acceptsRepeat(command)) throw error;
      }
    };
    const commit = this.stamped(run, {
      command,
      deletesKeys,
      replaces: change.kind === 'replaces',
    });
    return { ...commit, count };
  }

  /** Another master's round. The reply to a commit is 1 if this node now has the coordinator's content. */
  private serve(change: DefinitionChange): void {
    const { applier, call, exchanges, ledger, store } = this.parts;
    const question = this.fanOut.steps.orderOf(call.client)!.question as ChangeQuestion;
    if (!exchanges.isEnabled) throw NODE_SCOPE;
    applier.checkNotKept(digestOfCommand(call));
    if (question === 'check') {
      change.authorize();
      call.reply.ok();
      return;
    }
    const { before, entries } = question;
    // An exchange may have brought the change already.
    const isNew = entries.every((entry) => ledger.isNews(entry));
    const fits =
      change.kind === 'removes'
        ? store.digest(entries[0]!.name) !== ''
        : entries.every(({ name }, i) => store.digest(name) === before[i]);
    if (isNew && fits) change.run();
    const isEqual = entries.every(({ digest, name }) => store.digest(name) === digest);
    if (isNew && isEqual) for (const entry of entries) ledger.adopt(entry);
    call.reply.int(Number(isNew && isEqual));
  }

  private endExpiry(outcomes: readonly Outcome[]): void {
    const { applier, clock, exchanges, ledger, store, view } = this.parts;
    const isKnown = !outcomes.some((outcome) => outcome instanceof PeerFailure);
    const mayExpire = isKnown && view.myself.isMaster && applier.mayWrite;
    this.expiryMs = mayExpire ? 0 : clock.monotonicNow() + EXPIRY_RETRY_MS;
    for (const name of mayExpire ? this.expiring : []) {
      if (!store.isExpired(name) || this.conflictIn([name]) !== undefined) continue;
      const remove = () => applier.remove(name, true);
      if (ledger.isClusterWide(name)) this.stamped(remove, { deletesKeys: true });
      else remove();
      exchanges.spread('all');
    }
    this.expiring.clear();
  }

  /** Gives a new version to whatever `run` changes. */
  private stamped(run: () => void, stamp: Stamp): Commit {
    const { clock, ledger } = this.parts;
    const before = this.digests();
    run();
    const names = this.changedSince(before);
    const entries = ledger.stamp(names, clock.unixMicros(), stamp);
    return { entries, before: names.map((name) => before.get(name) ?? '') };
  }

  private digests(): Map<string, string> {
    const { store } = this.parts;
    return new Map(store.names().map((name) => [name, store.digest(name)]));
  }

  private changedSince(before: ReadonlyMap<string, string>): string[] {
    const after = this.digests();
    const names = new Set([...before.keys(), ...after.keys()]);
    return [...names].filter((name) => before.get(name) !== after.get(name));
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
