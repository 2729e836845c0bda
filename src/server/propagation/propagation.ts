/**
 * Propagation: sends the effects of commands to the AOF and the replicas.
 *
 *     SET k v        changed the dataset                  -> SET k v, from the request's own bytes
 *     EXPIRE k 10    called `propagateAs`                 -> PEXPIREAT k 1700000010000
 *     GET k          found k expired and deleted it       -> DEL k
 *     EXEC           ran three commands that wrote        -> MULTI, the three commands, EXEC
 *     PUBLISH c m    changed nothing, but replicas may    -> PUBLISH c m, to replicas only
 *                    have subscribers
 *
 * A command is propagated verbatim if it increased `call.dirty`, or in the form given to
 * `propagateAs`; an empty list of rewritten requests propagates nothing. Its side effects (expired
 * and evicted keys) are propagated before it.
 *
 * All effects of one command form a unit, as do all effects of a transaction or script. A unit of
 * more than one command is wrapped in MULTI and EXEC, so that it is applied atomically. The command
 * of an unblocked client (BLPOP) is a unit of its own. SCAN is not wrapped: it may delete a
 * thousand expired keys, and those are independent of each other, like the deletions of the active
 * expire cycle.
 *
 * Without a sink, `call.propagating` is false and none of this code runs. With one, a command
 * propagated verbatim is encoded directly from the request's bytes into the sink's buffer, without
 * allocating.
 *
 * Source: propagatePendingCommands and call in Redis 7.2's server.c.
 */
import { DOUBLE_FIELD } from '../../datastructs/double-field.js';
import type { Database } from '../../keyspace/database.js';
import type { RemovalListener, RemovalReason } from '../../keyspace/events.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Args } from '../../resp/args.js';
import type { Call } from '../api/call.js';
import { type Command, CommandBit } from '../api/command-table.js';
import { PropagateTo, type PropagationApi } from '../api/propagation.js';
import { EffectQueue } from './effects.js';

/** A propagation target: the AOF or the replication stream. */
export interface PropagationSink {
  /** Its PropagateTo bit. */
  readonly target: number;
  /** @param db the database index @param args valid only during the call */
  command(db: number, args: Args): void;
  /** Starts an atomic group of commands, which `exec` ends. */
  multi(): void;
  exec(): void;
  /** Called when the sinks may get different writes from now on. */
  forgetPosition?(): void;
}

export interface PropagationParts {
  readonly call: Call;
  readonly keyspace: Keyspace;
  /**
   * Whether a removal is propagated as UNLINK or DEL (`lazyfree-lazy-expire`,
   * `lazyfree-lazy-eviction`).
   */
  frees(why: RemovalReason): 'lazily' | 'at once';
  /** Schedules the end of the turn, to flush what was propagated outside a command. */
  scheduleTurn(): void;
}

export class Propagation implements PropagationApi, RemovalListener {
  targets: number = PropagateTo.All;
  sequence = DOUBLE_FIELD;
  /** Provides the current replication offset. */
  stream: { readonly offset: number } = { offset: 0 };

  private readonly sinks: PropagationSink[] = [];
  /** The effects of the current command or unit so far. */
  private readonly effects = new EffectQueue();
  /** The nesting depth of open units. */
  private depth = 0;
  /**
   * `call.dirty` after the previous command. An increase means that the current one changed data.
   */
  private seenDirty = DOUBLE_FIELD;

  constructor(private readonly parts: PropagationParts) {
    this.sequence = 0;
    this.seenDirty = 0;
  }

  /** Attaches or detaches a sink. */
  feed(sink: PropagationSink, isFed: boolean): void {
    const { call, keyspace } = this.parts;
    const at = this.sinks.indexOf(sink);
    if (at >= 0 === isFed) return;
    if (isFed) this.sinks.push(sink);
    else this.sinks.splice(at, 1);
    const isAny = this.sinks.length > 0;
    if (isAny !== call.propagating) {
      // Changes made before this point are not propagated.
      this.seenDirty = call.dirty;
      this.effects.clear();
      call.rewritten = undefined;
    }
    call.propagating = isAny;
    keyspace.removals = isAny ? this : undefined;
  }

  restrict(targets: number): void {
    this.targets = targets;
    if (targets !== PropagateTo.All) for (const sink of this.sinks) sink.forgetPosition?.();
  }

  // ---- commands

  /** Propagates a finished command. Call only while `call.propagating`. */
  afterCommand(call: Call, command: Command): void {
    const { dirty, rewritten } = call;
    const changed = dirty > this.seenDirty;
    this.seenDirty = dirty;
    const isAlone = this.effects.count === 0;
    if (rewritten === undefined && isAlone) {
      if (!changed) return;
      if (this.depth === 0) {
        this.pass(call.db.index, call.args);
        this.noteWrite(call);
        return;
      }
    }
    this.note(call, changed);
    if (this.depth > 0) return;
    this.flush((command.bits & CommandBit.TouchesArbitraryKeys) === 0);
    this.noteWrite(call);
  }

  /**
   * Records the position of the client's write, for WAIT, WAITAOF and replies held for an fsync.
   */
  private noteWrite({ client }: Call): void {
    client.lastWrite = this.sequence;
    client.lastWriteOffset = this.stream.offset;
  }

  /** Whether a transaction or script is running. */
  get isInUnit(): boolean {
    return this.depth > 0;
  }

  begin(): void {
    this.depth++;
  }

  end(): void {
    this.depth--;
  }

  also(db: Database, request: Args, to: number): void {
    const targets = to & this.targets;
    if (!this.parts.call.propagating || !this.reaches(targets)) return;
    this.effects.add(db.index, targets, request);
  }

  /**
   * Propagates the removals made outside commands, without MULTI. Called after the expire cycle and
   * before a turn's output is flushed.
   */
  propagatePending(): void {
    if (this.effects.count === 0 || this.depth > 0) return;
    this.flush(false);
    this.parts.scheduleTurn();
  }

  // ---- RemovalListener

  keyRemoved(db: Database, key: Uint8Array, why: RemovalReason): void {
    const name = this.parts.frees(why) === 'lazily' ? UNLINK : DEL;
    this.effects.addWords(db.index, PropagateTo.All, [name, key]);
  }

  fieldRemoved(db: Database, key: Uint8Array, field: Uint8Array, command: string): void {
    this.effects.addWords(db.index, PropagateTo.All, [command, key, field]);
  }

  // ---- writing to the sinks

  /** Sends a command to all sinks, directly from its request's bytes. */
  private pass(db: number, args: Args): void {
    const { sinks } = this;
    for (let i = 0; i < sinks.length; i++) sinks[i]!.command(db, args);
    this.sequence++;
  }

  /** Queues the finished command until the end of the unit. */
  private note(call: Call, changed: boolean): void {
    const { effects, targets } = this;
    const { rewritten } = call;
    call.rewritten = undefined;
    if (targets === PropagateTo.None || !this.reaches(targets)) return;
    if (rewritten !== undefined) {
      for (const request of rewritten) effects.addWords(call.db.index, targets, request);
    } else if (changed) {
      effects.add(call.db.index, targets, call.args);
    }
  }

  private reaches(to: number): boolean {
    for (const sink of this.sinks) if ((sink.target & to) !== 0) return true;
    return false;
  }

  /** @param asOne whether to wrap multiple commands in MULTI and EXEC */
  private flush(asOne: boolean): void {
    const { effects, sinks } = this;
    for (const sink of sinks) {
      const wraps = asOne && this.hasSeveral(sink.target);
      if (wraps) sink.multi();
      for (let i = 0; i < effects.count; i++) {
        if ((effects.targetsOf(i) & sink.target) !== 0)
          sink.command(effects.dbOf(i), effects.at(i));
      }
      if (wraps) sink.exec();
    }
    for (let i = 0; i < effects.count; i++) {
      if ((effects.targetsOf(i) & PropagateTo.Aof) !== 0) this.sequence++;
    }
    effects.clear();
  }

  private hasSeveral(target: number): boolean {
    const { effects } = this;
    let count = 0;
    for (let i = 0; i < effects.count && count < 2; i++) {
      if ((effects.targetsOf(i) & target) !== 0) count++;
    }
    return count > 1;
  }
}

const DEL = 'DEL';
const UNLINK = 'UNLINK';
