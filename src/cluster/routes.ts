/**
 * Implements `SlotRoutes`: the per-slot routing table that is consulted for each command. It is
 * rebuilt whenever the cluster state changes. A slot migration can also "hold" slots, which blocks
 * their commands.
 */
import { SLOT_COUNT } from '../keyspace/key-slot.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import type { ClientApi } from '../server/api/client.js';
import type { Clock } from '../server/api/clock.js';
import { Served, type SlotRoutes } from '../server/api/cluster/slot-routes.js';
import { MAY_CHANGE } from '../server/api/command-table.js';
import type { PausesApi } from '../server/api/pauses.js';
import type { Config } from '../server/config/config.js';
import { SlotRouter } from '../server/execution/slot-router.js';
import { endpointOf, factsFor, isAddressLost, portFor } from './endpoints.js';
import type { ClusterNode } from './state/cluster-node.js';
import { MIN_STALL_MS } from './state/cluster-state.js';
import type { ClusterView } from './state/view.js';

interface Hold {
  readonly slots: ReadonlySet<number>;
  readonly waits: 'writes' | 'all';
}

export class Routes implements SlotRoutes {
  readonly served = new Uint8Array(SLOT_COUNT);
  readonly router: SlotRouter;
  validUntilMs = Number.POSITIVE_INFINITY;
  /** Replaced when the first cluster-wide query arrives (fan-out/freezes.ts). */
  holdsMigration: () => boolean = () => false;
  /**
   * Set by `update` before any command runs. The executor needs Routes before the cluster is
   * constructed.
   */
  private view: ClusterView = undefined!;
  /** Keyed by the owner of the hold. */
  private readonly held = new Map<object, Hold>();

  constructor(
    clock: Clock,
    private readonly config: Config,
    keyspace: Keyspace,
    private readonly pauses: PausesApi,
  ) {
    this.router = new SlotRouter(this, clock, config, keyspace);
  }

  /** Rebuilds the table from `view`. */
  update(view: ClusterView): void {
    this.view = view;
    const { isUp, myself, slots } = view;
    const { served } = this;
    served.fill(Served.Nobody);
    if (!isUp) return;
    const master = myself.master ?? myself;
    const who = master === myself ? Served.All : Served.Readers;
    for (const { from, to } of slots.rangesOf(master)) served.fill(who, from, to + 1);
    for (const slot of slots.migrating.keys()) served[slot] = Served.Nobody;
    for (const { from, to } of view.disputed) served.fill(Served.Nobody, from, to + 1);
    for (const hold of this.held.values())
      for (const slot of hold.slots) served[slot] = Served.Nobody;
  }

  /**
   * Called after each tick. This master cannot be failed over within a node timeout, so the table
   * is valid until then.
   */
  confirm(nowMs: number): void {
    const { myself, settings, size } = this.view;
    const timeoutMs = Math.max(settings.nodeTimeoutMs, MIN_STALL_MS);
    this.validUntilMs = myself.isMaster && size > 1 ? nowMs + timeoutMs : Number.POSITIVE_INFINITY;
  }

  /**
   * Blocks commands for `slots`, replacing the previous hold of `who`. Expiry and eviction pause
   * during any hold.
   */
  hold(who: object, slots: readonly number[], waits: Hold['waits']): void {
    const { held, pauses } = this;
    if (slots.length > 0) held.set(who, { slots: new Set(slots), waits });
    else if (!held.delete(who)) return;
    this.update(this.view);
    if (held.size > 0) pauses.set('slot export', { waits: 'eviction' });
    else pauses.lift('slot export');
    pauses.release();
  }

  holds(slot: number, bits: number): boolean {
    for (const { slots, waits } of this.held.values()) {
      if (slots.has(slot)) return waits === 'all' || (bits & MAY_CHANGE) !== 0;
    }
    return false;
  }

  get isHolding(): boolean {
    return this.held.size > 0;
  }

  get isUp(): boolean {
    return this.view.isUp;
  }

  hasOwner(slot: number): boolean {
    return this.view.slots.owners[slot] !== undefined && !this.view.isDisputed(slot);
  }

  isMine(slot: number): boolean {
    return this.view.slots.owners[slot] === this.view.myself;
  }

  isMasters(slot: number): boolean {
    const { myself, slots } = this.view;
    return myself.master !== undefined && slots.owners[slot] === myself.master;
  }

  isMigrating(slot: number): boolean {
    return this.view.slots.migrating.has(slot);
  }

  isImporting(slot: number): boolean {
    return this.view.myself.isMaster && this.view.slots.importing.has(slot);
  }

  expectsKeys(slot: number): boolean {
    return this.isImporting(slot) && !this.view.slots.leftBehind.has(slot);
  }

  ownerAddress(slot: number, client: ClientApi): string | undefined {
    const owner = this.view.slots.owners[slot]!;
    return isAddressLost(owner, this.view, this.config) ? undefined : this.addressOf(owner, client);
  }

  targetAddress(slot: number, client: ClientApi): string {
    return this.addressOf(this.view.slots.migrating.get(slot)!, client);
  }

  private addressOf(node: ClusterNode, client: ClientApi): string {
    const facts = factsFor(client, node, this.view, this.config);
    return `${endpointOf(facts, this.config) ?? ''}:${portFor(client, facts)}`;
  }
}
