/**
 * Collects short reads from many clients during a turn and runs them as one batch.
 *
 *     bytes     GET a | SET b 1 | GET c  GET d |
 *     clients   7       9         4
 *
 * A single request takes three cache misses in a row: bucket, entry, block. In a batch the misses
 * overlap (execution/batch.ts). This adds no latency, because replies are only sent at the end of
 * the turn.
 *
 * Invariant: gathered reads run before any other event of any connection, so arrival order is
 * preserved. Allocates nothing; guarded by `npm run bench -- --pipeline 1`.
 */

import { copyBytes } from '../../datastructs/memory/move-bytes.js';
import { withView } from '../../datastructs/memory/views.js';

/** Reads longer than this many bytes are not worth copying. */
export const GATHERED_READ_MAX = 192;
/** Larger batches do not overlap their cache misses any better. */
const READS_MAX = 32;

export interface GatheredReadsHost<C> {
  /** Announces the reads that are about to run: `buf[0..end)`. */
  lookAhead(first: C, buf: Buffer, end: number): void;
  /** Processes one read. Must not throw. */
  takeGathered(client: C, buf: Buffer, start: number, end: number): void;
}

/** `C` is the client type. */
export class GatheredReads<C> {
  private readonly bytes = withView(Buffer.allocUnsafeSlow(READS_MAX * GATHERED_READ_MAX));
  /** Read i is `bytes[bounds[i]..bounds[i + 1])`. */
  private readonly bounds = new Int32Array(READS_MAX + 1);
  private readonly clients = new Array<C | undefined>(READS_MAX).fill(undefined);
  private count = 0;

  constructor(private readonly host: GatheredReadsHost<C>) {}

  /** @param length at most GATHERED_READ_MAX */
  add(client: C, buf: Buffer, length: number): void {
    const start = this.bounds[this.count]!;
    copyBytes(buf, 0, length, this.bytes, start);
    this.clients[this.count++] = client;
    this.bounds[this.count] = start + length;
    if (this.count === READS_MAX) this.run();
  }

  run(): void {
    const { bounds, bytes, clients, count, host } = this;
    if (count === 0) return;
    this.count = 0;
    host.lookAhead(clients[0]!, bytes, bounds[count]!);
    for (let i = 0; i < count; i++) {
      const client = clients[i];
      if (client === undefined) return;
      clients[i] = undefined;
      host.takeGathered(client, bytes, bounds[i]!, bounds[i + 1]!);
    }
  }

  /** Drops the reads that have not run. Safe to call during `run`. */
  clear(): void {
    this.count = 0;
    this.clients.fill(undefined);
  }
}
