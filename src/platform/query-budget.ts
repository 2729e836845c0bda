/**
 * The part of V8's heap that queries hold: all long reads and cursors of the process. They may use whatever
 * the data leave free below a mark, and they alone fail when the heap passes it.
 *
 * V8 cannot tell who holds an object. So each query has a claim, which is an upper bound: for a long read, all
 * that it has allocated. When the gauge (heap-gauge.ts) has measured the heap, growth is attributed to the
 * claims as far as they reach, and only the rest counts as data. No query fails without such a measurement,
 * so garbage costs nothing.
 */

export const OVER_QUERY_BUDGET =
  'OOM Queries and cursors need more of the JavaScript heap than is free. Narrow the query, delete unused cursors, or raise --max-old-space-size';

/** Queries may always use this fraction of what the data leave free, so that small ones work on a full heap. */
const RESERVED_SHARE = 1 / 8;

export class Claim {
  /** The most that the query may be holding. */
  bytes = 0;
  /** Its part of the heap at the last measurement. */
  measuredBytes = 0;
  /** Whether the query must fail at its next step. */
  isRevoked = false;
  /** Set for a cursor while it is read. The read has its own claim, which is revoked instead. */
  isPinned = false;
  /** Set for an idle cursor, which has no next step. It must remove the claim. */
  drop: (() => void) | undefined = undefined;
}

export class QueryBudget {
  /** The sum of the claims' `measuredBytes`. */
  heldBytes = 0;
  /** The queries and cursors that have failed so far. */
  failures = 0;
  private reservedBytes = 0;
  private readonly claims = new Set<Claim>();

  get exceedsReserve(): boolean {
    return this.heldBytes > this.reservedBytes;
  }

  add(claim: Claim): void {
    if (!this.claims.has(claim)) this.heldBytes += claim.measuredBytes;
    this.claims.add(claim);
  }

  remove(claim: Claim): void {
    if (this.claims.delete(claim)) this.heldBytes -= claim.measuredBytes;
  }

  /** Makes the memory of revoked queries count as data. For when they cannot run, and so cannot release it. */
  writeOffRevoked(): void {
    for (const claim of this.claims) if (claim.isRevoked) this.remove(claim);
  }

  /**
   * Divides measured memory among the claims.
   * @param bytes the live bytes that are not known to be data
   * @param freeBytes the distance of the heap from its limit
   */
  attribute(bytes: number, freeBytes: number): void {
    let claimed = 0;
    for (const claim of this.claims) claimed += claim.bytes = Math.min(claim.bytes, bytes);
    const share = claimed > bytes ? bytes / claimed : 1;
    this.heldBytes = 0;
    for (const claim of this.claims)
      this.heldBytes += claim.measuredBytes = Math.floor(share * claim.bytes);
    this.reservedBytes = RESERVED_SHARE * (freeBytes + this.heldBytes);
  }

  /**
   * Revokes claims, the largest first. Idle cursors go only if the running queries cannot be the cause.
   * @param excessBytes how far the heap is above its mark
   */
  shed(excessBytes: number): void {
    const all = [...this.claims]
      .filter(({ isPinned }) => !isPinned)
      .sort((a, b) => b.bytes - a.bytes);
    const running = all.filter(({ drop }) => drop === undefined);
    const runningBytes = running.reduce((sum, { bytes }) => sum + bytes, 0);
    this.revokeHalf(running.filter(({ isRevoked }) => !isRevoked));
    if (runningBytes < excessBytes) this.revokeHalf(all.filter(({ drop }) => drop !== undefined));
  }

  /** Half of the bytes, so that the other queries have room to finish before the next full collection. */
  private revokeHalf(claims: readonly Claim[]): void {
    if (!this.exceedsReserve) return;
    let left = claims.reduce((sum, { bytes }) => sum + bytes, 0);
    const kept = Math.max(left / 2, this.reservedBytes / 4);
    for (const claim of claims) {
      if (left <= kept) return;
      left -= claim.bytes;
      claim.isRevoked = true;
      claim.drop?.();
      this.failures++;
    }
  }
}
