/**
 * Decides whether a cluster node serves a request or replies with MOVED, ASK or another cluster
 * error. Corresponds to Redis's getNodeByQuery.
 *
 *     isServed   the fast path: all keys are in one slot, which this node owns and is not migrating
 *     route      the gate's check for the rest: redirections, transactions, migrating slots
 *
 * Source:
 * https://redis.io/docs/latest/operate/oss_and_stack/reference/cluster-spec/#redirection-and-resharding
 */

import type { Database } from '../../keyspace/database.js';
import { keySlot } from '../../keyspace/key-slot.js';
import type { Keyspace } from '../../keyspace/keyspace.js';
import type { Args } from '../../resp/args.js';
import { ClientFlag, ClientGate } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import { Served, type SlotRoutes } from '../api/cluster/slot-routes.js';
import { type Command, CommandBit, MAY_CHANGE } from '../api/command-table.js';
import type { Config } from '../api/config.js';
import { databaseFor } from '../api/databases.js';
import { keyRanges, lastIndex, slotArguments } from '../api/keys.js';
import { Trait } from '../api/traits.js';
import type { Client } from '../clients/client.js';

/** The slot of a request without keys. */
export const NO_SLOT = -1;
/** Returned by `route` when the request must be postponed briefly. */
export const SLOT_HELD = 'TRYAGAIN The slot is moving to another node';
export const CLUSTER_DOWN = 'CLUSTERDOWN The cluster is down';
export const ONLY_READS = 'CLUSTERDOWN The cluster is down and only accepts read commands';
export const NOT_SERVED = 'CLUSTERDOWN Hash slot not served';
export const CROSS_SLOT = "CROSSSLOT Keys in request don't hash to the same slot";
const TRY_AGAIN = 'TRYAGAIN Multiple keys request during rehashing of slot';

interface Request {
  readonly command: Command;
  readonly args: Args;
}

export class SlotRouter {
  private readonly served: Uint8Array;

  constructor(
    private readonly routes: SlotRoutes,
    private readonly clock: Clock,
    private readonly config: Config,
    private readonly keyspace: Keyspace,
  ) {
    this.served = routes.served;
  }

  /**
   * Whether a request with valid arity may run without calling `route`. Allocates nothing; guarded
   * by `npm run bench -- cluster`.
   */
  isServed(client: Client, command: Command, args: Args): boolean {
    if (command.movableKeys) return false;
    const ranges = keyRanges(command, args);
    let slot = NO_SLOT;
    for (let r = 0; r < ranges.length; r++) {
      const range = ranges[r]!;
      const last = lastIndex(range, args);
      for (let i = range.first; i <= last; i += range.step) {
        const next = slotAt(args, i);
        if (slot !== NO_SLOT && next !== slot) return false;
        slot = next;
      }
    }
    if (slot === NO_SLOT) return (command.bits & MAY_CHANGE) === 0 || !this.routes.isHolding;
    const served = this.served[slot];
    if (served === Served.All) return this.clock.monotonicMs < this.routes.validUntilMs;
    return served === Served.Readers && readsAtReplica(client, command.bits);
  }

  /**
   * @param bits the command's bits, including those of its script or transaction
   * @returns an error or SLOT_HELD; undefined if this node serves the request
   */
  route(client: Client, command: Command, args: Args, bits: number): string | undefined {
    if ((client.gate & ClientGate.SlotSource) !== 0) return undefined;
    const isExec = command.has(Trait.RunsTransaction);
    const queue = isExec ? client.transaction?.requestsOf(command, args) : undefined;
    if (queue === undefined && (isExec || this.isServed(client, command, args))) return undefined;
    const { routes } = this;
    const requests = queue ?? [{ command, args }];
    let slot = NO_SLOT;
    for (const request of requests) {
      // Any node can serve cursor 0.
      if (request.command.has(Trait.RoutedByCursor) && request.args.is(1, '0')) continue;
      for (const i of slotArguments(request.command, request.args)) {
        const next = slotAt(request.args, i);
        if (slot === NO_SLOT && !routes.hasOwner(next)) return NOT_SERVED;
        if (slot !== NO_SLOT && next !== slot) return CROSS_SLOT;
        slot = next;
      }
    }
    if (routes.isHolding && requests.some(mayWriteAnySlot)) return SLOT_HELD;
    if (slot === NO_SLOT) return undefined;
    if (requests.some(isMigrate) && routes.holdsMigration()) return SLOT_HELD;
    return this.whileDown(requests, bits) ?? this.routeSlot(client, command, requests, slot, bits);
  }

  /** Like `route`, for a client blocked on keys. Keys of an importing slot may still arrive. */
  routeWaiting(client: Client, command: Command, args: Args): string | undefined {
    const { routes } = this;
    if (!routes.isUp) return CLUSTER_DOWN;
    const slot = firstSlot(command, args);
    if (routes.isMine(slot) || routes.expectsKeys(slot)) return undefined;
    if (!routes.hasOwner(slot)) return NOT_SERVED;
    if (routes.isMasters(slot) && readsAtReplica(client, command.bits)) return undefined;
    return this.moved(slot, client);
  }

  private whileDown(requests: readonly Request[], bits: number): string | undefined {
    const { clock, config, routes } = this;
    if (routes.isUp && clock.monotonicMs < routes.validUntilMs) return undefined;
    if (usesOnlyChannels(requests)) {
      return config.values['cluster-allow-pubsubshard-when-down'] ? undefined : CLUSTER_DOWN;
    }
    if (!config.values['cluster-allow-reads-when-down']) return CLUSTER_DOWN;
    return (bits & CommandBit.Write) !== 0 ? ONLY_READS : undefined;
  }

  private routeSlot(
    client: Client,
    command: Command,
    requests: readonly Request[],
    slot: number,
    bits: number,
  ): string | undefined {
    const { routes } = this;
    const movesKeys = command.has(Trait.MovesKeys);
    if (routes.isMine(slot)) {
      if (routes.holds(slot, bits)) return SLOT_HELD;
      if (!routes.isMigrating(slot) || movesKeys) return undefined;
      const { all, missing, spansDatabases } = this.countKeys(client, command, requests);
      if (spansDatabases) return TRY_AGAIN;
      if (missing === 0) return undefined;
      return missing < all ? TRY_AGAIN : `ASK ${slot} ${routes.targetAddress(slot, client)}`;
    }
    if (routes.isImporting(slot)) {
      if (movesKeys) return undefined;
      if ((client.gate & ClientGate.Asking) !== 0 || command.spec.flags.includes('asking')) {
        const { all, missing, spansDatabases } = this.countKeys(client, command, requests);
        return spansDatabases || (all > 1 && missing > 0) ? TRY_AGAIN : undefined;
      }
    }
    const suitsReplica = usesOnlyChannels(requests) || readsAtReplica(client, bits);
    return suitsReplica && routes.isMasters(slot) ? undefined : this.moved(slot, client);
  }

  /**
   * Counts the distinct keys and how many of them are missing, without side effects. A request that
   * spans databases cannot run in an open slot, because its destination may be on the other node.
   */
  private countKeys(client: Client, current: Command, requests: readonly Request[]) {
    let { db } = client;
    // A request that is being queued will run in the database that its transaction has selected.
    if (!current.has(Trait.RunsTransaction) && this.keyspace.databases.length > 1) {
      for (const queued of client.transaction?.queue ?? [])
        db = this.database('select', queued) ?? db;
    }
    let spansDatabases = false;
    const now = this.clock.now();
    const all = new Set<string>();
    const missing = new Set<string>();
    for (const request of requests) {
      const { args, command } = request;
      db = this.database('select', request) ?? db;
      spansDatabases ||= (this.database('destination', request) ?? db) !== db;
      if (isOfChannels(command) || command.has(Trait.RoutedByCursor)) continue;
      for (const i of slotArguments(command, args)) {
        const e = db.find(args.buf, args.off(i), args.len(i), 0);
        const name = `${db.index} ${args.text(i)}`;
        all.add(name);
        if (e === 0 || (db.isVolatile(e) && db.expiry(e) < now)) missing.add(name);
      }
    }
    return { all: all.size, missing: missing.size, spansDatabases };
  }

  private database(use: 'select' | 'destination', request: Request): Database | undefined {
    const index = databaseFor(use, request.command, request.args);
    return index === undefined ? undefined : this.keyspace.databases[index];
  }

  private moved(slot: number, client: Client): string {
    const address = this.routes.ownerAddress(slot, client);
    return address === undefined ? NOT_SERVED : `MOVED ${slot} ${address}`;
  }
}

/** The slot of a request's first key, or NO_SLOT. */
export function firstSlot(command: Command, args: Args): number {
  const [first] = slotArguments(command, args);
  return first === undefined ? NO_SLOT : slotAt(args, first);
}

/**
 * A write without key arguments can change any slot: FLUSHALL, FT.DROPINDEX DD, a script without
 * KEYS.
 */
function mayWriteAnySlot({ command, args }: Request): boolean {
  if ((command.bits & MAY_CHANGE) === 0 || isOfChannels(command)) return false;
  return firstSlot(command, args) === NO_SLOT;
}

function isMigrate({ command }: Request): boolean {
  return command.has(Trait.MovesKeys);
}

export function slotAt(args: Args, i: number): number {
  return keySlot(args.buf, args.off(i), args.len(i));
}

function readsAtReplica(client: Client, bits: number): boolean {
  return (client.flags & ClientFlag.Readonly) !== 0 && (bits & CommandBit.Write) === 0;
}

function isOfChannels(command: Command): boolean {
  return (command.bits & CommandBit.Pubsub) !== 0;
}

/** Whether the requests name shard channels but no keys, and write nothing. */
function usesOnlyChannels(requests: readonly Request[]): boolean {
  return requests.every(
    ({ args, command }) =>
      isOfChannels(command) ||
      ((command.bits & MAY_CHANGE) === 0 && firstSlot(command, args) === NO_SLOT),
  );
}
