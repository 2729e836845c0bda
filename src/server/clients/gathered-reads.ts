/**
 * Short reads of many clients, kept until the turn's reads are done and then run as one batch.
 *
 *     bytes     GET a | SET b 1 | GET c  GET d |
 *     clients   7       9         4
 *
 * A request that comes alone waits for memory three times: bucket, entry, block. Those of a batch wait
 * together (execution/batch.ts). Nobody is answered later for it: replies leave at the turn's end anyway.
 *
 * Invariant: what is gathered runs before anything else of any connection is taken, so the order of
 * arrival is kept. Allocates nothing; guarded by `npm run bench -- --pipeline 1`.
 */
import { copyBytes } from '../../datastructs/memory/move-bytes.js';

/** A longer read is not worth its copy, in bytes. */
export const GATHERED_READ_MAX = 192;
/** More loads than these do not overlap any better. */
const READS_MAX = 32;

export interface GatheredReadsHost<C> {
  /** `buf[0..end)` are the reads that are about to be taken. */
  lookAhead(first: C, buf: Buffer, end: number): void;
  /** Works off one of them. It does not throw. */
  takeGathered(client: C, buf: Buffer, start: number, end: number): void;
}

/** `C`: a client. */
export class GatheredReads<C> {
  private readonly bytes = Buffer.allocUnsafeSlow(READS_MAX * GATHERED_READ_MAX);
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

  /** Forgets what has not run, also in the middle of `run`. */
  clear(): void {
    this.count = 0;
    this.clients.fill(undefined);
  }
}
