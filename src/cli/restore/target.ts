/**
 * A connection to the master that is restored. Each stage opens its own, because a server may close
 * one that is idle while a large source loads.
 */
import type { Socket } from 'node:net';
import type { TypedReply } from '../../resp/reply-tagger.js';
import {
  type Argument,
  type Link,
  optional,
  type Reply,
  replyOf,
} from '../../server/network/link.js';
import { type InfoFields, infoField, parseInfo } from '../../text/info-text.js';
import { BATCH_BYTES } from '../../transfer/peer.js';
import type { ClientOptions } from '../client/client-options.js';
import { addressOf, openConnection } from '../client/connection.js';
import { SilenceWatch } from '../client/transfer/silence.js';
import { UsageError } from '../usage-error.js';
import type { Report } from './report.js';

/** A batch costs a durable server an fsync, so it is large. BATCH_BYTES limits it too. */
const BATCH_REQUESTS = 2000;

export type Request = readonly Argument[];

export class Target implements Disposable {
  readonly address: string;
  link: Link = undefined!;
  socket: Socket = undefined!;
  private info: InfoFields = new Map();
  private readonly silence: SilenceWatch;

  private constructor(options: ClientOptions, report: Report) {
    this.address = addressOf(options);
    this.silence = new SilenceWatch((line) => report.warn(line));
  }

  /** @throws UsageError if the server is not a master outside a cluster; CommandError */
  static async open(options: ClientOptions, report: Report): Promise<Target> {
    const target = new Target(options, report);
    try {
      await target.watch(target.connect(options));
      target.expectMaster();
      return target;
    } catch (error) {
      target[Symbol.dispose]();
      throw error;
    }
  }

  private async connect(options: ClientOptions): Promise<void> {
    const connection = await openConnection(options);
    this.link = connection.link;
    this.socket = connection.socket;
    this.info = parseInfo(await this.link.text('INFO'));
  }

  private expectMaster(): void {
    const { address } = this;
    if (this.field('cluster_enabled') === '1')
      throw new UsageError(
        `${address} is a cluster node. For a cluster, see "Restore from files" in docs/backups.md.`,
      );
    if (this.info.has('sentinel'))
      throw new UsageError(`${address} is a Sentinel. Connect to the master.`);
    if (this.field('role') !== 'master')
      throw new UsageError(
        `${address} is a replica. Connect to its master, ${this.field('master_host')}:${this.field('master_port')}.`,
      );
  }

  /** A field of INFO, as it was when the connection was opened. */
  field(name: string): string | undefined {
    return infoField(this.info, name);
  }

  /** 0 for a field that the server lacks. */
  number(name: string): number {
    return Number(this.field(name) ?? 0);
  }

  get keyCount(): number {
    const lines = [...(this.info.get('keyspace')?.values() ?? [])];
    return lines.reduce((sum, line) => sum + Number(/^keys=(\d+)/.exec(line)?.[1] ?? 0), 0);
  }

  /** Those that follow the replication stream. The download of a backup does not. */
  get replicaCount(): number {
    const lines = [...(this.info.get('replication')?.values() ?? [])];
    return lines.filter((line) => /port=[1-9]\d*,state=online/.test(line)).length;
  }

  /** Whether it reads only streams in the form of `rdb-stream-backlen narrow`. respd reads both forms. */
  get hasNarrowStreams(): boolean {
    // respd reports the version of Redis too, but only it has this field.
    if (this.field('js_heap_limit') !== undefined) return false;
    return (
      /^8\.8\./.test(this.field('redis_version')!) ||
      /^9\.1\./.test(this.field('valkey_version') ?? '')
    );
  }

  /** @returns undefined if the user may not ask */
  async directive(name: string): Promise<string | undefined> {
    const reply = await optional(this.command('CONFIG', 'GET', name));
    return (reply as Buffer[] | null)?.[1]?.toString();
  }

  /** @returns the reply, even if it is an error */
  request(request: Request): Promise<TypedReply> {
    return this.watch(this.link.request(request));
  }

  async command(...args: Argument[]): Promise<Reply> {
    return replyOf(await this.request(args));
  }

  /** Tells the user if the answer takes long. */
  private watch<T>(answer: Promise<T>): Promise<T> {
    return this.silence.watch(this.address, answer);
  }

  /**
   * Sends a request for each item, in batches. One is prepared while the server runs the last, and is
   * not sent if `onReply` has thrown.
   */
  async pipeline<Item>(
    items: Iterable<Item>,
    requestOf: (item: Item) => Request,
    onReply: (reply: TypedReply, item: Item) => void,
  ): Promise<void> {
    let running: Promise<void> | undefined;
    for (const batch of batchesOf(items, requestOf)) {
      await running;
      this.socket.cork();
      const replies = Promise.all(batch.map(({ request }) => this.link.request(request)));
      this.socket.uncork();
      running = this.watch(replies).then((all) => {
        for (const [i, reply] of all.entries()) onReply(reply, batch[i]!.item);
      });
    }
    await running;
  }

  [Symbol.dispose](): void {
    this.silence.close();
    this.link?.close();
  }
}

function* batchesOf<Item>(
  items: Iterable<Item>,
  requestOf: (item: Item) => Request,
): Generator<{ item: Item; request: Request }[]> {
  let batch = [];
  let bytes = 0;
  for (const item of items) {
    const request = requestOf(item);
    for (const word of request) if (typeof word === 'object') bytes += word.length;
    if (batch.push({ item, request }) < BATCH_REQUESTS && bytes < BATCH_BYTES) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  yield batch;
}

/** The text of an error reply, or else undefined. */
export function errorOf(reply: TypedReply): string | undefined {
  return reply.type === 'error' ? String(reply.bytes) : undefined;
}
