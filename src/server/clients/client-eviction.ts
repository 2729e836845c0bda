/**
 * Client eviction (`maxmemory-clients`): when all clients together use more memory than the limit,
 * the largest ones are disconnected. Corresponds to Redis's evictClients.
 *
 * A client's memory is recounted whenever it is served, and by the cron. Clients are kept in
 * buckets by size, each covering twice the size of the previous one, so a large client is found
 * without a full scan. Within a bucket, the client that entered first is evicted first. Clients
 * with CLIENT NO-EVICT are in no bucket but count toward the total; replicas and the master are not
 * counted at all.
 *
 *     bucket:  0        1        2             18
 *              <32 KB   <64 KB   <128 KB  …    4 GB and above
 *              o o o    o o               …    o  <- evicted first
 *
 * Eviction runs between the requests of two clients, and at the end of a turn after all output has
 * been sent. By then a client over its output buffer limit has dropped its replies, so no other
 * client is evicted on its account. While the limit is 0, nothing is counted and there is no
 * overhead.
 *
 * Source of the behaviour: https://redis.io/docs/latest/develop/reference/clients/#client-eviction
 */
import { ClientFlag } from '../api/client.js';
import { clientInfo } from '../api/client-info.js';
import type { Log } from '../api/log.js';
import type { Client } from './client.js';

/** The smallest effective limit. Anything lower would make the server unusable. */
const LIMIT_MIN_BYTES = 128 * 1024;
/** Sizes below 2^15 share the first bucket, those from 2^32 the last. */
const SMALLEST_LOG = 15;
const BUCKETS = 19;
/** Clients that are neither evicted nor counted in the total. */
const NOT_COUNTED = ClientFlag.Master | ClientFlag.Replica;

export interface ClientEvictionParts {
  readonly log: Log;
  /** The monotonic clock, in milliseconds. */
  now(): number;
  all(): Iterable<Client>;
}

/** A client's last counted memory usage. */
interface Count {
  bytes: number;
  /** The index of its bucket, or -1 for none. */
  bucket: number;
}

/**
 * The limit in bytes, 0 for none.
 * @param setting `maxmemory-clients`: bytes, or a percentage of `maxMemory` if negative
 */
export function clientMemoryLimit(setting: number, maxMemory: number): number {
  if (setting === 0 || (setting < 0 && maxMemory === 0)) return 0;
  const bytes = setting < 0 ? Math.floor((maxMemory * -setting) / 100) : setting;
  return Math.max(bytes, LIMIT_MIN_BYTES);
}

export class ClientEviction {
  /** The number of evicted clients. */
  evicted = 0;
  private limitBytes = 0;
  /** The memory of all counted clients. */
  private totalBytes = 0;
  private readonly counts = new Map<Client, Count>();
  private readonly buckets = Array.from({ length: BUCKETS }, () => new Set<Client>());
  /** Clients whose memory must be recounted. */
  private readonly touched = new Set<Client>();

  constructor(private readonly parts: ClientEvictionParts) {}

  get isOn(): boolean {
    return this.limitBytes !== 0;
  }

  /** @param bytes 0 for no limit */
  setLimit(bytes: number): void {
    const wasOn = this.isOn;
    this.limitBytes = bytes;
    if (this.isOn) {
      for (const client of this.parts.all()) this.touched.add(client);
    } else if (wasOn) {
      this.counts.clear();
      this.touched.clear();
      for (const bucket of this.buckets) bucket.clear();
      this.totalBytes = 0;
    }
  }

  /** Marks the client's memory usage for recounting. */
  touch(client: Client): void {
    if (this.isOn) this.touched.add(client);
  }

  /** Recounts the touched clients, then evicts the largest until the total is below the limit. */
  evictClients(): void {
    if (this.touched.size === 0) return;
    for (const client of this.touched) this.count(client);
    this.touched.clear();
    if (this.totalBytes >= this.limitBytes) this.evict();
  }

  forget(client: Client): void {
    this.touched.delete(client);
    const count = this.counts.get(client);
    if (count === undefined) return;
    this.totalBytes -= count.bytes;
    this.moveTo(client, count, -1);
    this.counts.delete(client);
  }

  private count(client: Client): void {
    if (client.closed) return;
    if ((client.flags & NOT_COUNTED) !== 0 && (client.flags & ClientFlag.Monitor) === 0) {
      this.forget(client);
      return;
    }
    let count = this.counts.get(client);
    if (count === undefined) {
      count = { bytes: 0, bucket: -1 };
      this.counts.set(client, count);
    }
    const bytes = client.memoryBytes;
    this.totalBytes += bytes - count.bytes;
    count.bytes = bytes;
    this.moveTo(client, count, (client.flags & ClientFlag.NoEvict) !== 0 ? -1 : bucketOf(bytes));
  }

  private moveTo(client: Client, count: Count, bucket: number): void {
    if (count.bucket === bucket) return;
    this.buckets[count.bucket]?.delete(client);
    this.buckets[bucket]?.add(client);
    count.bucket = bucket;
  }

  private evict(): void {
    const { log, now } = this.parts;
    for (let i = BUCKETS - 1; i >= 0; i--) {
      for (const client of this.buckets[i]!) {
        if (this.totalBytes < this.limitBytes) return;
        log.notice(`Evicting client: ${clientInfo(client, now())}`);
        this.evicted++;
        client.close(false);
      }
    }
    if (this.totalBytes < this.limitBytes) return;
    log.warning('Over client maxmemory after evicting all evictable clients');
  }
}

function bucketOf(bytes: number): number {
  const log = bytes < 1 ? 0 : Math.floor(Math.log2(bytes)) + 1;
  return Math.min(Math.max(log - SMALLEST_LOG, 0), BUCKETS - 1);
}
