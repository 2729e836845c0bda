/**
 * A connection to the master that is restored. Each stage opens its own, because a server may close
 * one that is idle while a large source loads. It does not use Link, whose typed replies and promise
 * for each request would take most of a restore's time.
 */
import type { Socket } from 'node:net';
import { CommandWriter } from '../../formats/aof/command-writer.js';
import { ChunkWriter } from '../../formats/rdb/chunk-writer.js';
import {
  type Argument,
  argumentBytes,
  CommandError,
  optional,
  type Reply,
} from '../../server/network/link.js';
import { RespClient } from '../../server/network/resp-client.js';
import { type InfoFields, infoField, parseInfo } from '../../text/info-text.js';
import { BATCH_BYTES } from '../../transfer/peer.js';
import type { ClientOptions } from '../client/client-options.js';
import { addressOf, dial, handshakeOf, shakeHands } from '../client/connection.js';
import { SilenceWatch } from '../client/transfer/silence.js';
import { UsageError } from '../usage-error.js';
import type { Report } from './report.js';

/** A batch costs a durable server an fsync, so it is large. BATCH_BYTES limits it too. */
const BATCH_REQUESTS = 2000;
const CRLF = Buffer.from('\r\n');

export type Request = readonly Argument[];

/** The requests that have been sent together, and their replies so far. */
interface Exchange {
  readonly count: number;
  readonly replies: Reply[];
  resolve(replies: Reply[]): void;
  reject(error: CommandError): void;
}

/** Its methods must be awaited one at a time. They throw a CommandError if the connection ends. */
export class Target implements Disposable {
  readonly address: string;
  socket: Socket = undefined!;
  private client: RespClient | undefined = undefined;
  private exchange: Exchange | undefined = undefined;
  private end: CommandError | undefined = undefined;
  /** What is encoded before the bytes in `writer`. A large argument is a piece, so that it is not copied. */
  private readonly pieces: Uint8Array[] = [];
  private readonly writer = new CommandWriter(new ChunkWriter());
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
      await target.connect(options);
      target.expectMaster();
      return target;
    } catch (error) {
      target.close();
      throw error;
    }
  }

  private async connect(options: ClientOptions): Promise<void> {
    await dial(options, (socket) => {
      this.socket = socket;
      this.client = new RespClient(() => socket, {
        onReply: (reply) => this.onReply(reply),
        onClose: (error) => this.close(error?.message),
      });
    });
    await shakeHands(this, handshakeOf(options));
    this.info = parseInfo(String(await this.command('INFO')));
  }

  private expectMaster(): void {
    const { address } = this;
    if (this.field('cluster_enabled') === '1')
      throw new UsageError(
        `${address} is a cluster node. For a cluster, see "Restore from files" in docs/backups.md.`,
      );
    if (this.info.has('sentinel'))
      throw new UsageError(`${address} is a Sentinel. Connect to the master.`);
    if (this.field('role') !== 'master' && this.field('group_master_seat') !== undefined)
      throw new UsageError(
        `${address} is not the master of its group. Connect to its synchronous-port instead: -p ${this.field('group_port')}`,
      );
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

  get isOpen(): boolean {
    return this.end === undefined;
  }

  /** @returns the reply, even if it is an error */
  async request(request: Request): Promise<Reply> {
    this.encode(request);
    return (await this.sendEncoded(1))[0]!;
  }

  /** @throws CommandError for an error reply */
  async command(...args: Argument[]): Promise<Reply> {
    const reply = await this.request(args);
    if (reply instanceof Error) throw new CommandError(reply.message);
    return reply;
  }

  /**
   * Sends a request for each item, in batches. The next batch is prepared while the server runs one, and
   * is not sent if `onReply` has thrown.
   */
  async pipeline<Item>(
    items: Iterable<Item>,
    requestOf: (item: Item) => Request,
    onReply: (reply: Reply, item: Item) => void,
  ): Promise<void> {
    let running: Promise<void> | undefined;
    let batch: Item[] = [];
    const sendBatch = async () => {
      const sent = batch;
      batch = [];
      await running;
      running = this.sendEncoded(sent.length).then((replies) => {
        for (const [i, reply] of replies.entries()) onReply(reply, sent[i]!);
      });
    };
    for (const item of items) {
      this.encode(requestOf(item));
      const isLarge = this.pieces.length > 0 || this.writer.out.length >= BATCH_BYTES;
      if (batch.push(item) === BATCH_REQUESTS || isLarge) await sendBatch();
    }
    if (batch.length > 0) await sendBatch();
    await running;
  }

  private encode(request: Request): void {
    const { writer } = this;
    writer.count(request.length);
    for (const word of request) {
      const bytes = argumentBytes(word);
      if (bytes.length < BATCH_BYTES) writer.bulk(bytes, 0, bytes.length);
      else this.pieces.push(writer.out.take(), Buffer.from(`$${bytes.length}\r\n`), bytes, CRLF);
    }
  }

  private sendEncoded(count: number): Promise<Reply[]> {
    if (this.end !== undefined) return Promise.reject(this.end);
    const { promise, reject, resolve } = Promise.withResolvers<Reply[]>();
    this.exchange = { count, replies: [], resolve, reject };
    for (const piece of [...this.pieces.splice(0), this.writer.out.take()])
      this.client!.write(piece);
    return this.silence.watch(this.address, promise);
  }

  private onReply(reply: Reply): void {
    const { exchange } = this;
    if (exchange !== undefined && exchange.replies.push(reply) === exchange.count)
      exchange.resolve(exchange.replies);
  }

  close(reason = 'the connection has ended'): void {
    this.end ??= new CommandError(`CLOSED ${reason}`);
    this.silence.close();
    this.client?.close();
    this.exchange?.reject(this.end);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
