/**
 * The registry of a server's clients: accepts connections, dispatches their input, resumes them
 * after blocking, and cleans up when they close. Covers Redis's readQueryFromClient,
 * processUnblockedClients, clientsCron and freeClient.
 *
 *     transport ──read──> receiveOrGather ──> take ──> RequestRunner.run (execution/executor.ts)
 *                               └─short reads─> GatheredReads ──> take
 *
 * Input that cannot run yet goes to the client's query buffer, limited by
 * `client-query-buffer-limit`. An internal error while processing a client's input closes only that
 * client.
 *
 * Requests that wait for a time slice, a snapshot or a script would already have run in Redis, or
 * would run before it noticed a disconnect. They therefore outlive their connection.
 */

import { Duplex } from 'node:stream';
import type { Database } from '../../keyspace/database.js';
import { stackOf } from '../../platform/stack-trace.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Acl } from '../acl/acl.js';
import type { BlockReason, ClientApi, ClientRegistry } from '../api/client.js';
import { ClientFlag, isObeyed } from '../api/client.js';
import type { Log } from '../api/log.js';
import type { ServerClock } from '../clock/clock.js';
import type { Config } from '../config/config.js';
import type { Cron } from '../cron.js';
import type { Stats } from '../stats.js';
import { CLOSING, Client, type ClientOwner, HELD, type RequestRunner } from './client.js';
import { ClientEviction, clientMemoryLimit } from './client-eviction.js';
import { ClientTotals } from './client-totals.js';
import { Deadlines } from './deadlines.js';
import { GATHERED_READ_MAX, GatheredReads, type GatheredReadsHost } from './gathered-reads.js';
import type { OutputBudget } from './output-budget.js';
import { OutputControl, READ_BYTES } from './output-control.js';
import type { OutputLimitValues } from './output-limits.js';
import type { Parked } from './parked.js';
import { NO_PEER, type Peer } from './peers.js';
import { describeQueryBufferLimit } from './protocol-error.js';
import { StreamTransport } from './stream-transport.js';
import type { TimeSlices } from './time-slices.js';
import type { Transport } from './transport.js';
import type { Turn } from './turn.js';

export interface ClientsParts {
  readonly acl: Acl;
  readonly budget: OutputBudget<Client>;
  readonly clock: ServerClock;
  /** Runs the clients' requests. */
  readonly executor: RequestRunner & { lookAhead(db: Database, buf: Buffer, end: number): void };
  /** The writer for replies made outside a client's own requests. */
  readonly outOfBandReply: ReplyWriter;
  readonly slices: TimeSlices<Client>;
  readonly turn: Turn;
  readonly stats: Stats;
  readonly log: Log;
  /** Called when a client has disconnected, so that other components drop their state for it. */
  onGone(client: Client): void;
  firstDatabase(): Database;
  /** The error with which to reject a new connection, or undefined to accept it. */
  refusal(peer: Peer, descriptor: number): Buffer | undefined;
  /** `client-query-buffer-limit`, bytes. */
  queryBufferLimit(): number;
  /** `client-output-buffer-limit` */
  outputLimits(): OutputLimitValues;
  readonly config: Config;
  /** `repl-backlog-size`, bytes. */
  backlogBytes(): number;
  /** The heap guard, which needs to know how much input is about to run. */
  heap(): { noteInput(bytes: number): void; readonly hasGivenUp: boolean };
  /** Reports a new query buffer of this size, allocated for an incomplete request; 0 for none. */
  onInputGrew(bytes: number): void;
  /** Memory that other components hold for a client, in bytes. */
  stateBytes(client: Client): number;
  watchedKeys(client: Client): number;
}

/** Flags that keep buffered requests from running. */
const NOT_RUN = CLOSING | HELD;
/** Flags that delay buffered requests. */
const WAITING = ClientFlag.Blocked | HELD;
/**
 * The size limit of a small read, in bytes. While `maxmemory-clients` is set, small reads wait
 * until the larger ones have been counted. In a busy turn, they run without waiting for a time
 * slice.
 */
const SMALL_READ = 1024;
/** The minimum number of clients that one cron run visits. */
const CRON_MIN_CLIENTS = 5;

type OnData = (this: { readonly client: Client }, buf: Buffer, length: number) => void;

export class Clients implements ClientRegistry, ClientOwner, GatheredReadsHost<Client> {
  /** The number of blocked clients, for any reason. */
  blockedCount = 0;
  private readonly clients = new Map<number, Client>();
  nextId = 1;
  private isStopped = false;
  /** The cron's position in the client list. */
  private cronCursor: Iterator<Client> = this.clients.values();
  /** Unblocked clients whose buffered requests run at the end of the turn. */
  private ready: Client[] = [];
  /** Whether client memory is being counted, or deferred small reads remain from when it was. */
  private isCounting = false;
  /** Small reads deferred to the end of this turn. */
  private smallReads = new Map<Client, Buffer>();
  private readonly gathered = new GatheredReads<Client>(this);
  /** Shared by all clients: a closure for each would cost two more cache misses per read. */
  private readonly onClientData: OnData;
  readonly deadlines: Deadlines;
  readonly eviction: ClientEviction;
  readonly output: OutputControl;
  readonly totals: ClientTotals;

  constructor(private readonly parts: ClientsParts) {
    const { backlogBytes, budget, clock, log, outputLimits, queryBufferLimit, stats } = parts;
    const all = () => this.all();
    parts.turn.afterReads = () => this.gathered.run();
    const receive = this.receiveOrGather.bind(this);
    this.onClientData = function (buf, length) {
      receive(this.client, buf, length);
    };
    this.totals = new ClientTotals(this.clients, clock);
    this.deadlines = new Deadlines(clock);
    this.eviction = new ClientEviction({
      log,
      now: () => clock.monotonicNow(),
      all,
    });
    this.output = new OutputControl(budget, {
      all,
      backlogBytes,
      clock,
      limits: outputLimits,
      log,
      queryBufferLimit,
      stats,
    });
  }

  get count(): number {
    return this.clients.size;
  }

  /** The number of blocked clients that have a timeout. */
  get deadlineCount(): number {
    return this.deadlines.size;
  }

  get evictedCount(): number {
    return this.eviction.evicted;
  }

  byId(id: number): Client | undefined {
    return this.clients.get(id);
  }

  all(): IterableIterator<Client> {
    return this.clients.values();
  }

  /**
   * Accepts or rejects a connection.
   * @param parked has what has arrived on it so far
   * @returns undefined if it was rejected
   */
  add(transport: Transport, peer: Peer, parked?: Parked): Client | undefined {
    const { executor, stats, log } = this.parts;
    const refusal = this.parts.refusal(peer, transport.descriptor);
    if (refusal !== undefined) {
      this.reject(transport, refusal);
      return undefined;
    }
    stats.connectionsReceived++;
    const client = this.create(transport, peer, this.nextId++, executor);
    this.parts.acl.resetClient(client);
    if (peer.userNames?.length) this.parts.acl.authenticateByCertificate(client, peer.userNames);
    log.verbose(`Accepted ${client.addr}`);
    this.register(client, this.onClientData, parked);
    return client;
  }

  /** Sends a connection that is no client an error reply, and closes it. */
  reject(transport: Transport, refusal: Buffer): void {
    this.parts.stats.connectionsRejected++;
    transport.writeOwned(refusal);
    transport.end();
  }

  /**
   * Ends a client after its running command, but keeps the connection open. The peer must send nothing until it
   * gets an answer.
   * @param take is given the connection, unless it closes first
   */
  detach(client: Client, take: (transport: Transport) => void): void {
    client.block({ kind: 'async' });
    this.parts.clock.defer(() => {
      client.flush();
      if (client.closed || this.isStopped) return;
      this.gone(client);
      if (client.hasEnded) client.transport.destroy();
      else take(client.transport);
    });
  }

  /** Registers the link to this server's master as a client whose commands are always applied. */
  addMaster(transport: Transport, peer: Peer, runner: RequestRunner): Client {
    const client = this.create(transport, peer, this.nextId++, runner);
    client.user = this.parts.acl.superuser;
    client.flags |= ClientFlag.Master;
    this.register(client, (buf, length) => this.receiveFromMaster(client, buf, length));
    return client;
  }

  /** Handles input from the master. Every byte counts as activity, even while its commands wait. */
  receiveFromMaster(client: Client, buf: Buffer, length: number): void {
    client.lastInteractionMs = this.parts.clock.monotonicNow();
    this.received(client, buf, length);
  }

  private create(transport: Transport, peer: Peer, id: number, runner: RequestRunner): Client {
    const { acl, budget, clock, firstDatabase } = this.parts;
    const [createdMs, db, user] = [clock.monotonicNow(), firstDatabase(), acl.defaultUser];
    return new Client(transport, this, { peer, id, createdMs, db, budget, user, runner });
  }

  private register(client: Client, onData: OnData, parked?: Parked): void {
    this.clients.set(client.id, client);
    const events = {
      client,
      onData,
      onEnd: () => this.ended(client),
      onDrain: () => client.drained(),
      onClose: () => this.connectionClosed(client),
    };
    (parked ?? client.transport).listen(events);
  }

  /** Creates a client without a connection, for commands that the server runs itself. */
  makeInternal(peer = NO_PEER): Client {
    const nowhere = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
    return this.create(new StreamTransport(nowhere), peer, 0, this.parts.executor);
  }

  /** Closes all connections immediately. */
  closeAll(): void {
    this.deadlines.stop();
    this.gathered.clear();
    this.isStopped = true;
    for (const client of this.clients.values()) {
      if (client.isLingering) this.gone(client);
      else client.transport.destroy();
    }
  }

  applyConfig(config: Config): void {
    config.follow(['maxmemory', 'maxmemory-clients'], (values) => {
      const { maxmemory } = values;
      this.limitMemory(clientMemoryLimit(values['maxmemory-clients'], maxmemory));
      this.output.setMaxMemory(maxmemory);
    });
  }

  /** @param config provides `timeout` and `hz` */
  schedule(cron: Cron, { values }: Config): void {
    cron.every(1000, () => this.closeIdle(values.timeout));
    cron.every(0, () => this.cron(values.hz));
    cron.every(0, () => this.output.checkAll());
  }

  resetStats(): void {
    this.eviction.evicted = 0;
  }

  /** Closes connections that have neither sent nor read anything for `timeoutSeconds`. */
  closeIdle(timeoutSeconds: number): void {
    if (timeoutSeconds === 0) return;
    const { clock, log } = this.parts;
    const exempt = ClientFlag.Blocked | ClientFlag.Pubsub | ClientFlag.Replica | ClientFlag.Master;
    for (const client of this.clients.values()) {
      if ((client.flags & exempt) !== 0) continue;
      if (clock.monotonicNow() - client.lastInteractionMs <= timeoutSeconds * 1000) continue;
      log.verbose('Closing idle client');
      client.close(false);
    }
  }

  /** Maintains the buffers of some clients, so that each is visited about once a second. */
  cron(runsPerSecond: number): void {
    const { clock } = this.parts;
    const now = clock.monotonicNow();
    const share = Math.max(CRON_MIN_CLIENTS, Math.ceil(this.clients.size / runsPerSecond));
    for (let i = 0; i < share; i++) {
      const { value: client } = this.cronCursor.next();
      if (client === undefined) {
        this.cronCursor = this.clients.values();
        return;
      }
      client.input.trim(now - client.lastInteractionMs);
      client.output.trimPeak(now);
      this.output.check(client);
      if (this.eviction.isOn) this.touch(client);
    }
  }

  // ---- ClientOwner

  flushLater(client: Client): void {
    this.parts.turn.add(client);
  }

  flushMessagesLater(client: Client): void {
    this.parts.turn.addListener(client);
  }

  /**
   * Deferred to the end of the turn, because the command that unblocked the client may still be
   * running.
   */
  resume(client: Client): void {
    if (client.input.bytes === 0 && !client.hasEnded) {
      this.output.followInput(client);
      return;
    }
    this.ready.push(client);
    this.parts.turn.schedule();
  }

  resumeLater(client: Client): void {
    this.parts.slices.add(client);
  }

  /** Gives a client that yielded its next time slice. */
  runSlice(client: Client): void {
    client.flags &= ~ClientFlag.SliceOver;
    this.runBuffered(client);
  }

  /** Runs the buffered requests of unblocked clients. Called at the end of a turn. */
  runReady(): void {
    if (this.isCounting) this.takeSmallReads();
    if (this.ready.length === 0) return;
    const { ready } = this;
    this.ready = [];
    for (const client of ready) this.runBuffered(client);
  }

  /** Runs a client's buffered requests, unless it is blocked, held or closing. */
  private runBuffered(client: Client): void {
    this.eviction.evictClients();
    if (client.closed) return;
    try {
      if (client.blockedBy === undefined && (client.flags & NOT_RUN) === 0) {
        if (client.input.bytes > 0) this.runWaiting(client);
        if (client.hasEnded) this.closeEnded(client);
      }
      this.output.followInput(client);
      if (this.eviction.isOn) this.touch(client);
    } catch (error) {
      this.failed(client, error);
    }
  }

  /** Uses a separate writer, because another client's command may be writing its reply. */
  reply(client: Client, write: (reply: ReplyWriter) => void): boolean {
    const { outOfBandReply } = this.parts;
    const { errors } = outOfBandReply;
    outOfBandReply.open(client.resp === 3);
    write(outOfBandReply);
    const chunks = outOfBandReply.take();
    const isSilent = (client.flags & (ClientFlag.ReplyOff | ClientFlag.ReplySkip)) !== 0;
    if (!isSilent) client.queueReply(chunks);
    return outOfBandReply.errors !== errors;
  }

  blockedChanged(client: Client, before: BlockReason | undefined): void {
    const kind = (before ?? client.blockedBy)?.kind;
    const step = before === undefined ? 1 : -1;
    if (kind === 'script') return; // a suspended script counts as running, not blocked
    this.blockedCount += step;
    // Time spent blocked does not count as idle time.
    if (before !== undefined) client.lastInteractionMs = this.parts.clock.monotonicNow();
  }

  // ---- input

  /** Gathers short reads. The first read of a turn runs immediately, as it may be the only one. */
  private receiveOrGather(client: Client, buf: Buffer, length: number): void {
    const { turn } = this.parts;
    turn.reads++;
    if (length <= GATHERED_READ_MAX && turn.isScheduled && !this.isCounting) {
      this.gathered.add(client, buf, length);
      return;
    }
    // An in-process stream (no descriptor) may deliver data synchronously, inside its writer's
    // call.
    const isAlone =
      length <= SMALL_READ &&
      client.transport.descriptor >= 0 &&
      !this.isCounting &&
      turn.beginAlone();
    this.received(client, buf, length);
    if (isAlone) turn.endReads();
  }

  lookAhead(first: Client, buf: Buffer, end: number): void {
    this.parts.executor.lookAhead(first.db, buf, end);
  }

  takeGathered(client: Client, buf: Buffer, start: number, end: number): void {
    if (client.closed) return;
    try {
      this.take(client, buf, start, end);
    } catch (error) {
      this.failed(client, error);
    }
  }

  private received(client: Client, buf: Buffer, length: number): void {
    this.gathered.run();
    if (client.closed) return;
    try {
      if (this.isCounting) this.receiveCounted(client, buf, length);
      else if (length < READ_BYTES) this.take(client, buf, 0, length);
      else this.takeFull(client, buf, length);
    } catch (error) {
      this.failed(client, error);
    }
  }

  /**
   * After a full read, Node.js reads again at once unless the client yields. The master never
   * yields, because the replica would fall behind.
   */
  private takeFull(client: Client, buf: Buffer, length: number): void {
    const { clock, slices } = this.parts;
    const begin = clock.micros();
    this.take(client, buf, 0, length);
    if (!isStreaming(client)) return;
    const rest = client.input.readRest(client.transport, this.parts.queryBufferLimit());
    if (rest > 0) this.take(client, buf, 0, 0, rest);
    if (isStreaming(client) && slices.isFlooding(client.id, clock.micros() - begin))
      client.endSlice();
  }

  /** An internal error while handling a client's input closes that client, not the server. */
  failed(client: Client, error: unknown): void {
    const what = stackOf(error);
    this.parts.log.warning(`Internal error with client ${client.addr}, closing it: ${what}`);
    client.close(false);
  }

  /**
   * Used while `maxmemory-clients` is set. Within a turn, the kernel may report a small request
   * before another client's earlier large one, so small reads wait until the large ones are
   * counted.
   */
  private receiveCounted(client: Client, buf: Buffer, length: number): void {
    this.takeSmallRead(client);
    if (length > SMALL_READ) {
      this.takeCounted(client, buf, length);
      return;
    }
    this.smallReads.set(client, Buffer.from(buf.subarray(0, length)));
    this.parts.turn.schedule();
  }

  private takeSmallReads(): void {
    for (const client of [...this.smallReads.keys()]) {
      try {
        this.takeSmallRead(client);
      } catch (error) {
        this.failed(client, error);
      }
    }
    this.isCounting = this.eviction.isOn;
  }

  private takeSmallRead(client: Client): void {
    const bytes = this.smallReads.get(client);
    if (bytes === undefined) return;
    this.smallReads.delete(client);
    this.takeCounted(client, bytes, bytes.length);
  }

  /** Evicts clients over `maxmemory-clients` first, then processes the read. */
  private takeCounted(client: Client, buf: Buffer, length: number): void {
    this.eviction.evictClients();
    if (client.closed) return;
    // First, because a large reply ends the turn within `take`, and other clients run then.
    this.touch(client);
    this.take(client, buf, 0, length);
  }

  /** @param length the size of the read. If it went into the query buffer, the range is empty. */
  private take(
    client: Client,
    buf: Buffer,
    start: number,
    end: number,
    length = end - start,
  ): void {
    const { clock, slices, stats, turn } = this.parts;
    if (client.runner.onRead === undefined) stats.netInputBytes += length;
    else client.runner.onRead(length);
    client.totalBytesIn += length;
    client.totalReads++;
    stats.readsProcessed++;
    if ((client.flags & CLOSING) !== 0) return;
    const { input } = client;
    const heap = this.parts.heap();
    heap.noteInput(end - start + input.end - input.start);
    if (heap.hasGivenUp) return;
    const { totalRequests } = client;
    if (length > SMALL_READ && slices.isCrowded) client.endSlice();
    if (input.end === input.start && (client.flags & WAITING) === 0) {
      input.beginReading(length);
      const at = client.runner.run(client, buf, start, end);
      input.endReading();
      if (at < end) this.parts.onInputGrew(input.append(buf, at, end));
    } else if (client.blockedBy?.onInput !== undefined) {
      client.blockedBy.onInput(buf.subarray(start, end));
    } else {
      this.parts.onInputGrew(input.append(buf, start, end));
      const isHeld = client.blockedBy !== undefined || (client.flags & NOT_RUN) !== 0;
      const isComplete = input.bytes >= input.needed;
      if (!isHeld && isComplete && !this.exceedsQueryBuffer(client)) this.runWaiting(client);
    }
    // A partial request or a replica's keepalive newline is activity too. Commands record their
    // own.
    if (client.totalRequests === totalRequests) {
      client.lastInteractionMs = clock.monotonicNow();
      client.idleReads++;
      stats.idleReads++;
    } else stats.readRequests += client.totalRequests - totalRequests;
    if (input.end !== input.start || client.transaction !== undefined)
      this.checkQueryBuffer(client);
    if ((client.flags & ClientFlag.Behind) !== 0) this.output.followInput(client);
    turn.flushIfLarge();
  }

  private runWaiting(client: Client): void {
    const { input, runner } = client;
    input.consume(runner.run(client, input.buf, input.start, input.end));
  }

  /** The master and the source of a slot migration enforce their own limits. */
  private exceedsQueryBuffer(client: Client): boolean {
    const bytes = client.input.bytes + (client.transaction?.bytes ?? 0);
    return bytes > this.parts.queryBufferLimit() && !isObeyed(client);
  }

  private checkQueryBuffer(client: Client): void {
    const { clock, config, stats, log } = this.parts;
    if ((client.flags & ClientFlag.SliceOver) !== 0 && !client.canReadAhead)
      client.transport.pauseReading();
    if (!this.exceedsQueryBuffer(client)) return;
    stats.queryBufferLimitDisconnections++;
    const input = client.input.buf.subarray(client.input.start, client.input.end);
    log.warning(describeQueryBufferLimit(config, client, input, clock.monotonicNow()));
    client.close(false);
  }

  // ---- output

  /** Schedules a recount of the client's memory at the end of the turn. */
  private touch(client: Client): void {
    this.eviction.touch(client);
    this.parts.turn.schedule();
  }

  /** Applies `maxmemory-clients`. @param bytes 0 for no limit */
  limitMemory(bytes: number): void {
    const { eviction } = this;
    eviction.setLimit(bytes);
    const { turn } = this.parts;
    turn.onSent = eviction.isOn ? (client) => eviction.touch(client) : undefined;
    if (eviction.isOn) this.isCounting = true;
    turn.schedule();
  }

  /** Called at the end of a turn, after all output has been sent. */
  endTurn(): void {
    this.eviction.evictClients();
  }

  stateBytes(client: Client): number {
    return this.parts.stateBytes(client);
  }

  watchedKeys(client: Client): number {
    return this.parts.watchedKeys(client);
  }

  /**
   * Called when the reply being written has outgrown the shared reply buffer.
   * @param bytes the size of the reply so far
   * @returns false if the client is being closed, so the rest of the reply can be skipped
   */
  replyGrows({ id }: ClientApi, bytes: number): boolean {
    const client = this.clients.get(id);
    if (client === undefined) return true;
    if ((client.flags & ClientFlag.CloseAsap) !== 0) return false;
    this.output.grew(client, bytes);
    const { clock, slices } = this.parts;
    if (slices.isOver(clock.us, clock.micros())) client.endSlice();
    return (client.flags & ClientFlag.CloseAsap) === 0;
  }

  outputGrew(client: Client): void {
    this.output.grew(client, 0);
  }

  /**
   * Reading a large reply counts as activity, except on replication links, which time out on input.
   */
  outputTaken(client: Client): void {
    if ((client.flags & (ClientFlag.Master | ClientFlag.Replica)) !== 0) return;
    client.lastInteractionMs = this.parts.clock.monotonicNow();
  }

  outputShrank(client: Client): void {
    this.output.shrank(client);
  }

  private ended(client: Client): void {
    this.gathered.run();
    this.takeSmallRead(client);
    client.hasEnded = true;
    client.hasEndedFirst = (client.flags & CLOSING) === 0;
    this.closeEnded(client);
  }

  private connectionClosed(client: Client): void {
    this.gathered.run();
    if (!this.isStopped && this.hasDelayedInput(client)) client.linger();
    else this.gone(client);
  }

  /** Whether the client has requests that wait only for the server's own work. */
  private hasDelayedInput({ blockedBy, closed, flags, input }: Client): boolean {
    if (closed || input.bytes === 0 || (flags & (CLOSING | ClientFlag.Behind)) !== 0) return false;
    if (blockedBy === undefined) return (flags & ClientFlag.SliceOver) !== 0;
    return blockedBy.kind === 'pause' && this.isAnsweredFirst(blockedBy);
  }

  /** Closes a half-closed connection, unless the client still has requests to be answered. */
  private closeEnded(client: Client): void {
    if ((client.flags & HELD) !== 0) return;
    if (client.blockedBy !== undefined && this.isAnsweredFirst(client.blockedBy)) return;
    client.close(!client.isLingering && client.output.bytes > 0);
  }

  /**
   * Whether the client is blocked on a command that Redis runs synchronously. Redis would notice
   * the half-close only after replying to everything sent before it.
   */
  private isAnsweredFirst({ isAnsweredFirst, kind, onInput }: BlockReason): boolean {
    if (isAnsweredFirst !== undefined) return isAnsweredFirst;
    return onInput === undefined && (kind === 'async' || kind === 'script');
  }

  gone(client: Client): void {
    if (!this.clients.delete(client.id)) return;
    this.parts.onGone(client);
    client.disconnected();
    this.eviction.forget(client);
    this.smallReads.delete(client);
    this.output.forget(client);
    client.runner.onGone?.(client);
  }
}

/** Whether a client other than the master can run further input at once. */
function isStreaming({ closed, flags }: Client): boolean {
  return !closed && (flags & (ClientFlag.Master | CLOSING | WAITING)) === 0;
}
