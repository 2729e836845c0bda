/**
 * Client tracking, the server side of client-side caching (tracking.c in Redis): a client gets an
 * invalidation message when a key that it may have cached changes.
 *
 *     default:  GET k ──> table: k -> { A }          SET k ──> A: invalidate [k]; k is untracked
 *     BCAST:    A tracks the prefix "user:"          SET user:7, SET user:9
 *                                                      ──> end of turn: invalidate [user:7 user:9]
 *
 * A message is sent immediately, but never in the middle of a reply: invalidations for the client
 * whose command or transaction is running wait until it has replied. They are RESP3 push messages.
 * A client may REDIRECT them to another client, which in RESP2 must be a subscriber.
 *
 * A BCAST client is told only of keys that its user may read.
 *
 * The keyspace is observed only while a client has tracking on or the table holds keys. A change
 * then costs one lookup in the table, plus one per distinct prefix length in the prefix table.
 *
 * Source: https://redis.io/docs/latest/develop/reference/client-side-caching/
 */

import { PrefixTable } from '../../datastructs/prefix-table.js';
import { SteadyMap } from '../../datastructs/steady-map.js';
import type { Database } from '../../keyspace/database.js';
import type { KeyspaceObserver } from '../../keyspace/events.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Args } from '../../resp/args.js';
import { type ClientApi, ClientFlag, ClientGate } from '../api/client.js';
import { type Command, CommandBit } from '../api/command-table.js';
import { keyRanges, lastIndex } from '../api/keys.js';
import type { TrackingApi, TrackingCounts, TrackingOptions } from '../api/tracking.js';
import type { Client } from '../clients/client.js';
import { TrackedClient, type TrackedPrefix } from '../clients/tracked-client.js';
import type { Config } from '../config/config.js';
import type { Cron } from '../cron.js';
import { type Gate, ServerGate } from '../execution/gate.js';
import type { Pushes } from '../execution/pushes.js';
import { Invalidation, redirectBroken } from './invalidation.js';
import { checkOptions } from './options.js';
import { TrackingTable } from './tracking-table.js';

type Tracked = TrackedClient<Client>;

/**
 * The keys evicted per round while the table is over its limit. Each insufficient round adds as
 * many.
 */
const EVICTED_AT_ONCE = 100;

export interface TrackingParts {
  readonly gate: Gate;
  /**
   * Tracking clients take the slow path, so `pushes.current` identifies them while their command
   * runs.
   */
  readonly pushes: Pushes;
  readonly keyspace: Keyspace;
  clientById(id: number): Client | undefined;
  /** Schedules the end of the turn, at which BCAST messages are sent. */
  scheduleTurn(): void;
}

export class Tracking implements TrackingApi, TrackingCounts, KeyspaceObserver {
  private readonly table: TrackingTable;
  private readonly prefixes = new PrefixTable<Tracked, Client>();
  private readonly tracked = new SteadyMap<Tracked, Tracked>();
  /** By client ID, the number of clients that redirect to it. */
  private readonly redirections = new Map<number, number>();
  /** Invalidations for the client whose command is running, sent after its reply. */
  private pending: { readonly to: Tracked; readonly message: Invalidation }[] = [];
  /** `tracking-table-max-keys`; 0 for no limit. */
  private maxKeys = 0;
  /** An additional limit while V8's heap is nearly full. */
  private heapMaxKeys = Number.POSITIVE_INFINITY;
  /** The number of consecutive eviction rounds that were not enough. */
  private exceeded = 0;

  constructor(private readonly parts: TrackingParts) {
    this.table = new TrackingTable(parts.keyspace.meter);
  }

  get clientCount(): number {
    return this.tracked.size;
  }

  get keyCount(): number {
    return this.table.size;
  }

  get itemCount(): number {
    return this.table.items;
  }

  get prefixCount(): number {
    return this.prefixes.size;
  }

  /** Memory of the table. */
  get bytes(): number {
    return this.table.bytes;
  }

  // ---- CLIENT TRACKING

  enable(client: ClientApi, options: TrackingOptions): void {
    const fullClient = client as Client;
    checkOptions(fullClient.tracking, options);
    const state = fullClient.tracking ?? new TrackedClient(fullClient);
    this.redirected(state.redirect, -1);
    this.redirected(options.redirect, 1);
    state.set(options);
    fullClient.tracking = state;
    fullClient.flags &= ~(ClientFlag.TrackingBroken | ClientFlag.TrackingBcast);
    fullClient.flags |= ClientFlag.Tracking;
    if (options.isBcast) {
      fullClient.flags |= ClientFlag.TrackingBcast;
      const prefixes = options.prefixes.length > 0 ? options.prefixes : [NO_BYTES];
      for (const bytes of prefixes) state.joinedTo(this.prefixes.join(bytes, state));
    }
    this.tracked.set(state, state);
    this.updateGate(fullClient);
    this.checkSize();
    this.listen();
  }

  disable(client: ClientApi): void {
    const fullClient = client as Client;
    const state = fullClient.tracking;
    if (state === undefined) return;
    for (const prefix of state.joined) this.prefixes.leave(prefix, state);
    fullClient.tracking = undefined;
    fullClient.flags &= ~(
      ClientFlag.Tracking |
      ClientFlag.TrackingBroken |
      ClientFlag.TrackingBcast
    );
    this.tracked.delete(state);
    this.redirected(state.redirect, -1);
    // While its command is running, the gate bit must stay set so that `done` is called.
    if (fullClient !== this.parts.pushes.current) this.updateGate(fullClient);
    this.listen();
  }

  chooseNext(client: ClientApi): void {
    (client as Client).tracking!.chooseNext();
  }

  canRedirect(id: number): boolean {
    return this.receiver(id) !== undefined;
  }

  // ---- command hooks

  /**
   * Tracks the keys that a command has read (trackingRememberKeys). Called for each command of an
   * EXEC.
   */
  remember(client: Client, command: Command, args: Args): void {
    const { tracking: state } = client;
    if (state === undefined || (command.bits & CommandBit.Readonly) === 0) return;
    if (!state.remembers) return;
    if ((command.bits & CommandBit.Pubsub) !== 0) return;
    // For a script, the keys that its commands read are tracked, not the declared ones.
    if (command.spec.group === 'scripting') return;
    for (const range of keyRanges(command, args)) {
      for (let i = range.first; i <= lastIndex(range, args); i += range.step) {
        this.table.add(args.buf, args.off(i), args.len(i), client.id);
      }
    }
    this.checkSize();
  }

  /** Called once a tracking client's request has replied. @param command undefined if unknown */
  done(client: Client, command: Command | undefined): void {
    if (this.pending.length > 0) {
      const { pending } = this;
      this.pending = [];
      for (const { to, message } of pending) this.send(to, message);
    }
    const { tracking: state } = client;
    const keepsChoice = client.transaction !== undefined || command?.parent?.fullName === 'client';
    if (!keepsChoice) state?.endChoice();
    if (state === undefined) this.updateGate(client);
  }

  // ---- KeyspaceObserver

  keyChanged(db: Database, key: Uint8Array, by: 'command' | 'server'): void {
    if (this.prefixes.size > 0) {
      this.prefixes.change(key, db.index, by === 'command' ? this.parts.pushes.current : undefined);
      if (this.prefixes.isDirty) this.parts.scheduleTurn();
    }
    if (this.table.size > 0) this.invalidate(key);
  }

  /** Invalidates everything whichever database was flushed, since tracking ignores databases. */
  flushed(): void {
    const { current } = this.parts.pushes;
    const message = Invalidation.ofAll();
    for (const state of this.tracked.values()) {
      if (state.client === current) this.pending.push({ to: state, message });
      else this.send(state, message);
    }
    this.table.clear();
    this.listen();
  }

  swapped(): void {
    this.flushed();
  }

  keyEvent(): void {}

  // ---- messages

  /** Sends the BCAST invalidations at the end of the turn, or before permissions change. */
  broadcast(): void {
    if (!this.prefixes.isDirty) return;
    for (const prefix of this.prefixes.takeDirty()) {
      const shared = new Map<Client['user'] | undefined, Invalidation | undefined>();
      for (const state of prefix.clients) {
        const user = state.client.user.isUnlimited ? undefined : state.client.user;
        if (!state.noLoop && !shared.has(user)) shared.set(user, changesFor(state, prefix));
        const message = state.noLoop ? changesFor(state, prefix) : shared.get(user);
        if (message !== undefined) this.send(state, message);
      }
      prefix.changed.clear();
    }
  }

  /** Removes a key from the table and sends an invalidation to its clients. */
  private invalidate(key: Uint8Array): void {
    const owners = this.table.take(key, 0, key.length);
    if (owners === undefined) return;
    const message = Invalidation.ofKey(key);
    if (typeof owners === 'number') this.notifyClient(owners, message);
    else for (const id of owners) this.notifyClient(id, message);
    if (this.table.size === 0) this.listen();
  }

  private notifyClient(id: number, message: Invalidation): void {
    const state = this.parts.clientById(id)?.tracking;
    // A client now in BCAST mode gets no invalidations for keys that it read earlier.
    if (state === undefined || state.isBcast) return;
    const isCurrent = state.client === this.parts.pushes.current;
    if (isCurrent && state.noLoop) return;
    if (isCurrent && this.parts.pushes.isReplying) this.pending.push({ to: state, message });
    else this.send(state, message);
  }

  private send(state: Tracked, message: Invalidation): void {
    const { pushes } = this.parts;
    const { client, redirect } = state;
    if (redirect === 0) {
      if (client.resp === 3) pushes.push(client, message.encoded(3));
      return;
    }
    const receiver = this.receiver(redirect);
    if (receiver === undefined) {
      client.flags |= ClientFlag.TrackingBroken;
      if (client.resp === 3) pushes.push(client, redirectBroken(redirect));
    } else if (receiver.resp === 3 || (receiver.flags & ClientFlag.Pubsub) !== 0) {
      pushes.push(receiver, message.encoded(receiver.resp));
    }
  }

  /** The client with this ID, unless it is being closed. */
  private receiver(id: number): Client | undefined {
    const client = this.parts.clientById(id);
    if (client === undefined || (client.flags & ClientFlag.CloseAfterReply) !== 0) return undefined;
    return client;
  }

  /** Updates the number of clients that redirect to the client `id`. */
  private redirected(id: number, step: 1 | -1): void {
    if (id === 0) return;
    const count = (this.redirections.get(id) ?? 0) + step;
    if (count > 0) this.redirections.set(id, count);
    else this.redirections.delete(id);
    const receiver = this.parts.clientById(id);
    if (receiver !== undefined) this.updateGate(receiver);
  }

  /**
   * Tracking clients and REDIRECT targets take the slow path: their commands may cause pushes to
   * them.
   */
  private updateGate(client: Client): void {
    const isConcerned = client.tracking !== undefined || this.redirections.has(client.id);
    if (isConcerned) client.gate |= ClientGate.Tracking;
    else client.gate &= ~ClientGate.Tracking;
  }

  private listen(): void {
    const { keyspace } = this.parts;
    if (this.tracked.size > 0 || this.table.size > 0) keyspace.addObserver(this);
    else keyspace.removeObserver(this);
  }

  // ---- the table's limit

  applyConfig(config: Config): void {
    config.follow(['tracking-table-max-keys'], (values) =>
      this.setLimit(values['tracking-table-max-keys']),
    );
  }

  schedule(cron: Cron): void {
    cron.every(0, () => this.evict());
  }

  /** @param maxKeys `tracking-table-max-keys`; 0 for no limit */
  setLimit(maxKeys: number): void {
    this.maxKeys = maxKeys;
    this.checkSize();
  }

  /** Halves the table each time the heap is found critical. */
  followHeap(isCritical: boolean): void {
    this.heapMaxKeys = isCritical ? Math.floor(this.table.size / 2) : Number.POSITIVE_INFINITY;
    this.checkSize();
  }

  private get isFull(): boolean {
    if (this.table.size > this.heapMaxKeys) return true;
    return this.maxKeys > 0 && this.table.size > this.maxKeys && this.tracked.size > 0;
  }

  /** While the table is over its limit, `evict` runs before every command. */
  private checkSize(): void {
    if (this.isFull) this.parts.gate.set(ServerGate.TrackingFull, true);
  }

  /**
   * Evicts keys over the limit and sends invalidations for them (trackingLimitUsedSlots in Redis).
   */
  evict(): void {
    const { gate } = this.parts;
    for (let left = EVICTED_AT_ONCE * (this.exceeded + 1); left > 0 && this.isFull; left--) {
      this.invalidate(this.table.next()!);
    }
    if (this.isFull) {
      this.exceeded++;
      return;
    }
    this.exceeded = 0;
    gate.set(ServerGate.TrackingFull, false);
  }
}

/** The message about a prefix's changed keys, unless none of them concerns this client. */
function changesFor(
  { client, noLoop }: Tracked,
  prefix: TrackedPrefix<Client>,
): Invalidation | undefined {
  const { user } = client;
  const isVisible = (key: string, db: number) => user.mayRead(Buffer.from(key, 'latin1'), db);
  const keys = prefix.keys(noLoop ? client : undefined, user.isUnlimited ? undefined : isVisible);
  return keys.length > 0 ? Invalidation.ofKeys(keys) : undefined;
}

const NO_BYTES = Buffer.alloc(0);
