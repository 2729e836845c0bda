/**
 * Checks that no value changes without notice. After each command it compares every key with its
 * previous state, and for each changed key it requires that
 *
 *     the snapshot   was notified while the entry still had its old state
 *     propagation    received a command that names the key
 *     WATCH          was signaled for the key
 *
 * It also requires that a large value's writer could have waited for the snapshot
 * (snapshot-wait.ts).
 * It stands in for a snapshot, a propagation sink and a keyspace observer, so the server must not
 * save while it is guarded. Each check serializes all keys: keep the data small.
 */
import type { Server } from '../../src/app/server.js';
import { valueDigest } from '../../src/commands/server/debug/digest-commands.js';
import { RDB_VERSION_MAX } from '../../src/formats/rdb/format.js';
import { PayloadWriter } from '../../src/formats/rdb/payload.js';
import type { Database } from '../../src/keyspace/database.js';
import { isObject, Kind } from '../../src/keyspace/kinds.js';
import type { ModuleValue } from '../../src/keyspace/module/module-value.js';
import { TDigest } from '../../src/modules/sketches/t-digest.js';
import type { Args } from '../../src/resp/args.js';
import { PropagateTo } from '../../src/server/api/propagation.js';
import { entriesChangedInPlace } from '../../src/server/execution/snapshot-wait.js';

interface KeyState {
  /** The key as an RDB file stores it. */
  readonly saved: string;
  /** The value independent of its encoding, which a read may change (SORT). */
  readonly content: string;
  /** The same without a stream's groups, whose changes do not break a WATCH in Redis either. */
  readonly watched: string;
  readonly isObject: boolean;
  /** Keys whose commands change this one on a replica too: the source of a compaction rule. */
  readonly linked: readonly string[];
}

/** What is known of one database since the last check. */
class Tracked {
  states = new Map<string, KeyState>();
  /** Keys that the snapshot was notified of, with their state at that moment. */
  readonly told = new Map<string, string>();
  /** Keys whose object was removed or replaced: a snapshot takes that over without encoding it. */
  readonly lost = new Set<string>();
  readonly watched = new Set<string>();
  isFlushed = false;
}

/**
 * Commands that run other commands, whose changes cannot be predicted from the outer command's
 * keys.
 */
const RUNS_OTHERS = /^(exec|eval|evalsha|fcall)$/;

export class MutationGuard {
  readonly violations: string[] = [];
  /** Full names of the commands that have propagated something. */
  readonly propagated = new Set<string>();
  private readonly databases = new Map<Database, Tracked>();
  private readonly payloads = new PayloadWriter(RDB_VERSION_MAX, { keepsLinks: true });
  private readonly propagatedWords = new Set<string>();
  private depth = 0;
  private checkedMs = 0;

  constructor(private readonly server: Server) {
    for (const db of server.keyspace.databases) this.databases.set(db, new Tracked());
    this.listen();
    this.restart();
    const { runner } = server.execution;
    const run = runner.run.bind(runner);
    const finish = runner.finish.bind(runner);
    // Called when a blocked command, such as MIGRATE, completes.
    runner.finish = (client, command, call, rest) => {
      finish(client, command, call, rest);
      if (this.propagatedWords.size > 0) this.propagated.add(command.fullName);
      this.check(command.fullName);
    };
    runner.run = (client, command, call, reply) => {
      if (this.depth > 0) return run(client, command, call, reply);
      if (server.clock.now() !== this.checkedMs) this.check('background work');
      const { db } = client;
      // Each value stands for a large one, which is never packed.
      for (let e = 1; e < db.dict.entryTop; e++) if (isObject(db.kind(e))) db.objectOf(e);
      const request = wordsOf(call.args).join(' ').slice(0, 200);
      const predicted = entriesChangedInPlace(db, command, call.args).map((e) => nameOf(db, e));
      this.depth++;
      try {
        run(client, command, call, reply);
      } finally {
        this.depth--;
      }
      if (this.propagatedWords.size > 0) this.propagated.add(command.fullName);
      // DEBUG RELOAD and DEBUG POPULATE deliberately change data without notice.
      if (command.fullName === 'debug') return this.restart();
      // Redis does not signal WATCH when this debugging command changes the encoding.
      if (command.fullName === 'pfdebug') this.databases.get(db).watched.add(call.args.text(2));
      this.check(request, RUNS_OTHERS.test(command.fullName) ? undefined : predicted);
    };
  }

  private listen(): void {
    const { databases, propagatedWords, server } = this;
    const command = (_db: number, args: Args) => {
      for (const word of wordsOf(args)) propagatedWords.add(word);
    };
    server.propagation.feed({ target: PropagateTo.All, command, multi() {}, exec() {} }, true);
    server.keyspace.addObserver({
      keyChanged: (db, key) => databases.get(db)?.watched.add(Buffer.from(key).toString('latin1')),
      keyEvent() {},
      flushed() {},
      swapped() {},
    });
  }

  /** Records the current data as the baseline for the next command. */
  private restart(current = (db: Database) => this.statesOf(db)): void {
    this.propagatedWords.clear();
    this.checkedMs = this.server.clock.now();
    for (const db of this.databases.keys()) {
      const tracked = new Tracked();
      tracked.states = current(db);
      this.databases.set(db, tracked);
      const tell = (e: number) => {
        const name = nameOf(db, e);
        if (!tracked.told.has(name)) tracked.told.set(name, this.stateOf(db, e).saved);
      };
      db.cut = {
        beforeChange: tell,
        beforeLoss: (e) => {
          tell(e);
          tracked.lost.add(nameOf(db, e));
          return false;
        },
        isEncoding: () => false,
        wouldStall: () => false,
        encodeAhead: () => true,
        detached: () => {
          tracked.isFlushed = true;
        },
      };
    }
  }

  /**
   * @param predicted the keys that a writer would have waited for; undefined if they cannot be
   *   predicted
   */
  private check(cause: string, predicted?: readonly string[]): void {
    this.server.propagation.propagatePending();
    const now = new Map([...this.databases.keys()].map((db) => [db, this.statesOf(db)]));
    for (const [db, tracked] of this.databases) {
      if (tracked.isFlushed) {
        if (this.propagatedWords.size === 0) this.violations.push(`${cause}: flush not propagated`);
        continue;
      }
      const states = now.get(db)!;
      for (const name of new Set([...tracked.states.keys(), ...states.keys()])) {
        const faults = this.faultsOf(tracked, name, states.get(name), predicted);
        for (const fault of faults) this.violations.push(`${cause}: '${name}' changed, ${fault}`);
      }
    }
    this.restart((db) => now.get(db)!);
  }

  private *faultsOf(
    tracked: Tracked,
    name: string,
    after: KeyState | undefined,
    predicted: readonly string[] | undefined,
  ): Generator<string> {
    const before = tracked.states.get(name);
    if (before?.saved === after?.saved) return;
    if (before !== undefined) {
      if (!tracked.told.has(name)) yield 'and the snapshot was not told';
      else if (tracked.told.get(name) !== before.saved) yield 'and the snapshot was told too late';
      const isInPlace = before.isObject && !tracked.lost.has(name);
      if (isInPlace && predicted?.includes(name) === false) yield 'and no writer would wait for it';
    }
    if (before?.watched !== after?.watched && !tracked.watched.has(name)) {
      yield 'and WATCH was not told';
    }
    if (before?.content === after?.content) return;
    const names = [name, ...(before?.linked ?? []), ...(after?.linked ?? [])];
    if (!names.some((word) => this.propagatedWords.has(word))) yield 'and was not propagated';
  }

  private statesOf(db: Database): Map<string, KeyState> {
    const states = new Map<string, KeyState>();
    for (let e = 1; e < db.dict.entryTop; e++) {
      if (db.dict.isUsed(e)) states.set(nameOf(db, e), this.stateOf(db, e));
    }
    return states;
  }

  private stateOf(db: Database, e: number): KeyState {
    const kind = db.kind(e);
    const expiry = db.expiryExact(e);
    const saved = `${expiry} ${this.payloadOf(db, e).toString('latin1')}`;
    const known = this.databases.get(db)?.states.get(nameOf(db, e));
    if (known?.saved === saved && kind !== Kind.Module) return known;
    const digest = `${expiry} ${valueDigest(db, e)}`;
    // The digest leaves out field TTLs, consumer groups and some state of module types.
    const hasFieldTtls = kind >= Kind.HashListpackEx;
    return {
      saved,
      content: hasFieldTtls || kind === Kind.Stream || kind === Kind.Module ? saved : digest,
      watched: hasFieldTtls ? saved : digest,
      isObject: isObject(kind),
      linked: kind === Kind.Module ? (db.peekObject(e) as ModuleValue).linkedKeys(db) : [],
    };
  }

  /** Saving a t-digest compresses it, as in Redis. The guard must not have that effect. */
  private payloadOf(db: Database, e: number): Buffer {
    const value = db.kind(e) === Kind.Module ? db.peekObject(e) : undefined;
    const isRead = value instanceof TDigest && value.isRead;
    const payload = this.payloads.write(db, e, false);
    if (value instanceof TDigest) value.isRead = isRead;
    return payload;
  }
}

function nameOf(db: Database, e: number): string {
  return db.keyName(e).toString('latin1');
}

function wordsOf(args: Args): string[] {
  return Array.from({ length: args.count }, (_, i) => args.text(i));
}
