/**
 * Runs the work of a long read under the query budget (platform/query-budget.ts). The growth of the heap
 * during its steps is added to its claim, so no command needs to count its own objects.
 */
import type { Work } from '../../datastructs/work.js';
import type { HeapGauge } from '../../platform/heap-gauge.js';
import { Claim, OVER_QUERY_BUDGET } from '../../platform/query-budget.js';
import { ReplyError } from '../../resp/reply-error.js';

const OVER_BUDGET = new ReplyError(OVER_QUERY_BUDGET);
/** Reading the heap's size takes up to 3 µs, and some steps are not much longer. */
const SAMPLE_US = 200;
/** For a manual clock, which may stand still. */
const SAMPLE_STEPS = 32;

export class BudgetedWork {
  private readonly claim = new Claim();
  private usedBytes = 0;
  private grownBytes = 0;

  /** @param gauge undefined for work that is exempt */
  constructor(
    private readonly work: Work,
    private readonly gauge: HeapGauge | undefined,
  ) {
    gauge?.queries.add(this.claim);
  }

  /** Runs the work until the time is over, or it sleeps. @returns whether it has finished */
  runFor(clock: { micros(): number }, micros: number, isAsleep: () => boolean): boolean {
    let sampledUs = clock.micros();
    const endUs = sampledUs + micros;
    let hasEnded = true;
    this.usedBytes = this.gauge?.usedBytes ?? 0;
    try {
      for (let steps = 1; !isAsleep(); steps++) {
        if (this.step()) return true;
        const nowUs = clock.micros();
        if (nowUs >= endUs) break;
        if (nowUs - sampledUs < SAMPLE_US && steps % SAMPLE_STEPS !== 0) continue;
        sampledUs = nowUs;
        this.sample();
      }
      this.sample();
      hasEnded = false;
      return false;
    } finally {
      if (hasEnded) this.gauge?.queries.remove(this.claim);
    }
  }

  /** Ends unfinished work. @param error is thrown inside the work */
  abort(error?: ReplyError): void {
    this.gauge?.queries.remove(this.claim);
    if (error === undefined) this.work.return();
    else this.work.throw(error);
  }

  private step(): boolean | undefined {
    const { claim, work } = this;
    if (!claim.isRevoked) return work.next().done;
    // The work may continue for a while, for example to release the cursors of shards.
    claim.isRevoked = false;
    return work.throw(OVER_BUDGET).done;
  }

  private sample(): void {
    const { gauge } = this;
    if (gauge === undefined) return;
    const { usedBytes } = gauge;
    // A collection hides the growth, which is then taken to be the same as before.
    if (usedBytes >= this.usedBytes) this.grownBytes = usedBytes - this.usedBytes;
    this.claim.bytes += this.grownBytes;
    this.usedBytes = usedBytes;
    if (!gauge.isNearFull(usedBytes) && usedBytes >= gauge.liveBytes) return;
    gauge.lookInCommand();
    this.usedBytes = gauge.usedBytes;
  }
}
