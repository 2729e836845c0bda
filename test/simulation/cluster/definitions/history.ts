/** The clients' requests and their outcomes, and what those allow the cluster to have done. */
import type { Fault } from '../../faults.js';
import type { SearchNode } from './search-node.js';

/** How long a packet may still be in flight after a fault that delays it has ended. */
const DELAYS_MS: Partial<Record<Fault['kind'], number>> = {
  cut: 50,
  half: 50,
  isolate: 50,
  sleep: 50,
  slow: 5000,
};
const IN_FLIGHT_US = 50_000;

export interface Intent {
  readonly kind: 'create' | 'alter' | 'drop' | 'alias' | 'query';
  readonly name: string;
  readonly command: string;
  /** The mark of a new index, or the field that FT.ALTER adds. */
  readonly field?: string;
  /** DD or TEMPORARY. */
  readonly deletesKeys?: boolean;
}

export interface Request extends Intent {
  readonly node: SearchNode;
  readonly sentUs: number;
  endedUs: number;
  /** A request that is `refused` has had no effect. One that has `failed` or is `unanswered` may have had some. */
  outcome: 'pending' | 'ok' | 'refused' | 'failed' | 'unanswered';
  /** How many shards have been restored from a backup that lacks it. */
  restores: number;
}

export class History {
  readonly requests: Request[] = [];

  /** @param beginUs the time that the faults are relative to */
  constructor(
    private readonly faults: readonly Fault[],
    private readonly beginUs: number,
  ) {}

  /** Whether a node may be running this request. What a failed one has sent can still be in the network. */
  isRunning({ endedUs, outcome }: Request, node: SearchNode): boolean {
    if (outcome !== 'failed' && outcome !== 'unanswered') return outcome === 'pending';
    let untilUs = endedUs + IN_FLIGHT_US;
    for (const { atMs, forMs, kind } of this.faults) {
      const fromUs = this.beginUs + atMs * 1000;
      const delayMs = DELAYS_MS[kind];
      if (delayMs !== undefined && fromUs <= untilUs)
        untilUs = Math.max(untilUs, fromUs + (forMs + delayMs) * 1000);
    }
    // A paused node may begin a request after its client has given up.
    return (outcome === 'unanswered' || node.readyUs < endedUs) && node.host.world.nowUs <= untilUs;
  }

  /**
   * The changes of an index that may be the last to have taken effect. A change is acknowledged
   * by two of the three shards, so it outlasts the restore of one. After more, it is like
   * a failed one: later changes may not know of it, while some node still has it.
   */
  lastChanges(name: string, kinds: readonly Intent['kind'][]): Request[] {
    const changes = this.requests.filter(
      (each) => each.name === name && kinds.includes(each.kind) && each.outcome !== 'refused',
    );
    const isCertain = ({ outcome, restores }: Request) => outcome === 'ok' && restores < 2;
    const last = changes.findLast(isCertain)!;
    return changes.filter((each) => !isCertain(each) || each.endedUs >= last.sentUs);
  }
}
