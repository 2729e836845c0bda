/**
 * The expiry of a TEMPORARY index in a cluster. A master on which it has expired asks the others for their idle
 * times, and drops it if none has used it. The others then find that it has expired there too (applier.ts).
 */
import { PeerFailure } from '../fan-out/peer-links.js';
import type { ChangeParts } from './change-rounds.js';
import { isLocal } from './entry.js';
import type { Outcome } from './exchanges.js';

const RETRY_MS = 1000;

export class Expiry {
  /** The definitions that have expired here, and wait for the other shards' idle times. */
  private readonly names = new Set<string>();
  /** Monotonic time of the next request for those. */
  private nextMs = 0;

  constructor(private readonly parts: ChangeParts) {}

  /** See `DefinitionsApi.expire`. */
  start(name: string): boolean {
    const { clock, exchanges, ledger, view } = this.parts;
    const isSoleMaster = view.all.filter((node) => node.isMaster).length === 1;
    if (!exchanges.isEnabled || (isSoleMaster && ledger.wasCreatedHere(name))) return false;
    this.names.add(name);
    if (clock.monotonicNow() < this.nextMs) return true;
    this.nextMs = Number.POSITIVE_INFINITY;
    const nodes = exchanges.otherHolders;
    const outcomes: Outcome[] = [];
    if (nodes.length === 0) this.end(outcomes);
    for (const node of nodes) {
      exchanges.run(node, (outcome) => {
        if (outcomes.push(outcome) === nodes.length) this.end(outcomes);
      });
    }
    return true;
  }

  private end(outcomes: readonly Outcome[]): void {
    const { applier, clock, exchanges, ledger, store, view } = this.parts;
    const isKnown = !outcomes.some((outcome) => outcome instanceof PeerFailure);
    const mayExpire = isKnown && view.myself.isMaster && applier.mayWrite;
    this.nextMs = mayExpire ? 0 : clock.monotonicNow() + RETRY_MS;
    for (const name of mayExpire ? this.names : []) {
      if (!store.isExpired(name) || exchanges.conflictIn([name]) !== undefined) continue;
      if (isLocal(ledger.entry(name)!)) applier.expire(name);
      else ledger.record(() => applier.expire(name), { deletesKeys: true });
      exchanges.broadcast('all');
    }
    this.names.clear();
  }
}
