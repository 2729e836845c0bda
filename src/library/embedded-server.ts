/**
 * The implementation of `RespdServer`, whose members server-types.ts documents. Each restart boots a new
 * `Server` on the ports of the first. A server with files loads them. Without files, the state that they
 * would hold (data, nodes.conf, sentinel.conf, group.conf) is taken from the killed server, which stays in
 * memory.
 *
 * Outages and shutdowns run one after another, in the order of their calls.
 */

import { resolve } from 'node:path';
import { performance } from 'node:perf_hooks';
import type { Duplex } from 'node:stream';
import { connectInProcess } from '../app/own-connection.js';
import type { Server } from '../app/server.js';
import { onDemand } from '../platform/on-demand.js';
import { readDirectives, writeDirectives } from '../sentinel/directives.js';
import { isWebUi } from '../server/api/emulation.js';
import type { StreamReadersApi } from '../server/api/stream-readers.js';
import type { MovableClock } from '../server/clock/clock.js';
import { JumpingClock } from '../server/clock/jumping-clock.js';
import { elects } from '../server/config/types/group.js';
import type { HttpPort } from '../web/http-port.js';
import { type Addresses, addressesOf, groupUrlOf, urlHost } from './addresses.js';
import { advance, periodOf } from './advance.js';
import { countClients, isPeer } from './client-counts.js';
import { DataFolder } from './data-folder.js';
import { bootEmbedded, type ServerContext } from './embedded-boot.js';
import { ForeignFiles } from './foreign-files.js';
import { checkedCall } from './helpers/checked-call.js';
import { connectorTo } from './helpers/connector.js';
import { clear, DataCopy, flush } from './helpers/data-copy.js';
import { DirectCommands } from './helpers/direct-commands.js';
import { CLIENT_KINDS, expectCounts, keepsData } from './helpers/helper-arguments.js';
import { heldCommandsRun, Interception } from './helpers/interception.js';
import { moveDate, movesDate, takeDateBack } from './helpers/moved-date.js';
import { StreamReaders } from './helpers/stream-readers.js';
import { keepAwake } from './keep-awake.js';
import { hasFiles, isOn, PORTS, type StartOptions, writerOf } from './own-options.js';
import { temporaryCertificateOf } from './preparation.js';
import type {
  AdvanceOptions,
  CallOptions,
  CallReply,
  ClientCounts,
  DuplexStream,
  ExactReply,
  Fault,
  FaultOptions,
  RespdServer,
  Snapshot,
  Word,
} from './server-types.js';
import { shownAddresses, summarizeAs } from './summaries.js';
import type { TemporaryCertificate } from './temporary-certificate.js';
import { nextTurn, until } from './until.js';

const SCRIPT_GRACE_MS = 5000;
/** It is below the usual test timeout, so that the more specific error is reported. */
const WAIT_TIMEOUT_MS = 4000;
const NOT_SAVED = 'The server has stopped, but its data could not be saved. Check server logs.';
const HALF_DONE =
  'The server was killed during a script that had already written, and has no files to recover from. ' +
  'Use restart({ data: false }).';
const HAS_FILES =
  'A server with files loads them when it restarts. For an empty one, delete them after kill().';

export class EmbeddedServer implements RespdServer {
  core: Server = undefined!;
  /** A `Connector` follows the server through its restarts. */
  readonly Connector = connectorTo(() => {
    if (this.awaitsRestart) return 'refused';
    return this.core.isStopped ? 'closed' : connectInProcess(this.core).near;
  }) as new () => never;
  /** Returns the data that `reset` restores, if there is any. */
  initialData: (() => Promise<DataCopy>) | undefined = undefined;
  private web: HttpPort = undefined!;
  /** The Unix time of the first start. */
  private startMs = 0;
  private readonly streamReaders: StreamReadersApi;
  private isKilled = false;
  private earlierConnections = 0;
  private readonly interception = new Interception();
  /** Set with `tls: true`. */
  private readonly certificate: TemporaryCertificate | undefined;
  /** Set if the server has a fixture, or no files. */
  private readonly foreignFiles: ForeignFiles | undefined;
  private isClosed = false;
  /** Whether the stopped server still stands for the files of a master or a group's member. Other replicas sync. */
  private holdsData = false;
  private ownDirect: DirectCommands | undefined = undefined;
  private lastAddresses: Addresses = undefined!;
  /** The end of the last operation, while any is running. */
  private pending: Promise<unknown> | undefined = undefined;

  constructor(
    private options: StartOptions,
    private readonly context: ServerContext = {},
  ) {
    this.certificate = temporaryCertificateOf(options);
    const hasFixture = hasFiles(options) && !writerOf(options) && new DataFolder(options).hasRdb;
    if (hasFixture || !hasFiles(options))
      this.foreignFiles = new ForeignFiles(hasFixture, (...paths) => this.warnOfWrite(...paths));
    this.streamReaders = context.node?.streamReaders ?? new StreamReaders();
    summarizeAs(this, 'RespdServer', () => ({
      ...shownAddresses(this),
      state: this.isClosed ? 'closed' : this.state,
    }));
  }

  get state(): 'running' | 'paused' | 'killed' {
    if (this.core.isStopped) return 'killed';
    return this.interception.isPaused ? 'paused' : 'running';
  }

  /** Whether the server is down, but can be restarted. */
  private get awaitsRestart(): boolean {
    return this.core.isStopped && !this.isClosed;
  }

  /** While the server is down, these are the addresses that it will come back on. */
  private get addresses(): Addresses {
    if (this.core.isStopped) return this.lastAddresses;
    return addressesOf(this.core, this.web, this.certificate !== undefined);
  }

  get port(): number {
    return this.addresses.port;
  }

  get tlsPort(): number {
    return this.addresses.tlsPort;
  }

  get httpPort(): number {
    return this.addresses.httpPort;
  }

  get url(): string {
    return this.addresses.url;
  }

  get groupUrl(): string {
    return groupUrlOf(this.core);
  }

  /** The URL of the web UI, or ''. */
  get webUrl(): string {
    const { core, httpPort } = this;
    return httpPort === 0 ? '' : `http://${urlHost(core.config.values['http-bind'])}:${httpPort}/`;
  }

  get caFile(): string {
    const { dir, 'tls-ca-cert-file': file } = this.core.config.values;
    return file ? resolve(dir, file) : '';
  }

  get clock(): MovableClock {
    return this.core.clock as MovableClock;
  }

  /** Whether any connection is from neither another node nor the web UI. */
  get hasClients(): boolean {
    const all = [...this.core.clients.all()];
    return all.some((client) => !isPeer(client) && !isWebUi(client));
  }

  /**
   * Whether it is the running master of a synchronous group. `call`, `flush` and `restore` cannot wait for the
   * other members, so an outage or a partition first lets their writes arrive.
   */
  get leadsGroup(): boolean {
    return this.state === 'running' && this.core.replication.member?.asMaster !== undefined;
  }

  /** The connections accepted so far. Neither a restart nor CONFIG RESETSTAT lowers it. */
  get connections(): number {
    return this.earlierConnections + this.core.clients.nextId - 1;
  }

  get direct(): DirectCommands {
    if (this.awaitsRestart) throw new Error('The server is closed until restart() is called.');
    this.expectOpen();
    if (this.ownDirect?.server !== this.core) this.ownDirect = new DirectCommands(this.core);
    return this.ownDirect;
  }

  private expectOpen(): void {
    if (this.isClosed) throw new Error('The server is closed.');
  }

  // ---- startup

  /** Listens and loads the data. @throws the errors of `createServer`, leaving nothing open */
  async boot(): Promise<void> {
    this.certificate?.retain(this);
    const isFirst = this.core === undefined;
    let created: [Server, HttpPort] | undefined;
    try {
      const lasting = {
        lastClock: isFirst ? undefined : this.clock,
        streamReaders: this.streamReaders,
      };
      const options = { ...this.options, ...this.foreignFiles?.restartOptions };
      await bootEmbedded(options, this.context, lasting, {
        onCreated: (...parts) => {
          created = parts;
        },
        // Until now, the killed server has stood for this one.
        onListening: () => {
          [this.core, this.web] = created!;
          if (isFirst) this.startMs = this.clock.now();
          this.interception.attach(this.core);
          this.keepAddresses();
          this.context.node?.onListening();
        },
      });
      this.foreignFiles?.guard(this.core.config);
    } catch (error) {
      await Promise.all(created?.map((part) => part.stop()) ?? []);
      // After a failed first start, nobody calls `close`.
      if (isFirst) this.certificate?.release(this);
      throw error;
    }
  }

  private warnOfWrite(kept: string, temporary: string): void {
    const fact = `${kept} stays as it is, and the server writes to ${temporary} until it closes.`;
    const loadsFiles = hasFiles(this.options);
    const message = loadsFiles ? `${fact} To update the fixture, set the option save.` : fact;
    this.core.log.warning(message);
    if (loadsFiles && !this.context.writesLog)
      process.emitWarning(message, { code: 'RESPD_NOT_SAVED' });
  }

  private keepAddresses(): void {
    const { values } = this.core.config;
    this.lastAddresses = this.addresses;
    this.options = { ...this.options };
    for (const name of [...PORTS, 'cluster-port'] as const)
      this.options[name] = values[name] || undefined;
    // Its default follows `port`, which is fixed from here on.
    if (elects(values)) this.options['synchronous-port'] ??= 0;
  }

  /** Changes the options from the next restart on. */
  amend(options: StartOptions): void {
    this.options = { ...this.options, ...options };
  }

  begin(): void {
    this.core.begin();
    // Connect to the master now: with a manual clock, the cron does not run until time is advanced.
    this.core.replication.link.cron();
  }

  /** Opens the web UI on a free port, unless it has one. */
  openWebUi(): Promise<void> {
    return this.inOrder(async () => {
      if (this.httpPort !== 0 || this.core.isStopped) return;
      await this.web.start(true);
      this.keepAddresses();
    });
  }

  // ---- test helpers

  advance(ms: number, options?: AdvanceOptions): void {
    advance(this.core, this.clock, this.beginJump(ms, options));
  }

  /** Moves `Date` first, because a client that the jump wakes will read it. @returns how far the clock is to move */
  beginJump(ms: number, options: AdvanceOptions | undefined): number {
    const periodMs = periodOf(this.clock, ms);
    if (movesDate(options, this.options.clock) && !this.isClosed) moveDate(this, periodMs);
    return periodMs;
  }

  /** Makes `reset` return to the present data. */
  keepAsInitialData(): void {
    const initial = this.snapshot();
    this.initialData = async () => initial;
  }

  async reset(): Promise<void> {
    if (this.context.node !== undefined) return this.context.node.reset();
    const initial = await this.initialData?.();
    await this.revive();
    await heldCommandsRun();
    if (this.foreignFiles?.hasFixture) {
      // The next restart must load the fixture.
      this.core.persistence.cancelSave();
      this.foreignFiles.forget('dbfilename');
    }
    this.rewind(this.core.config.values['test-reset-rewinds-clock']);
    if (initial === undefined) clear(this.direct);
    else this.restore(initial);
  }

  /** Ends all faults and outages. */
  async revive(): Promise<void> {
    this.interception.endFaults();
    await this.resume();
    try {
      this.call('PING');
    } catch {
      // The server was killed or shut down, or is stuck in a script. Its data need not survive a script
      // that has written half of it.
      await this.restart().catch((error) =>
        this.restart({ data: false }).catch(() => Promise.reject(error)),
      );
    }
  }

  /** Takes back the jumps of `Date` and of a running clock. @param evenManual whether a manual clock returns to its start */
  rewind(evenManual: boolean): void {
    takeDateBack(this);
    const { clock } = this;
    if (clock instanceof JumpingClock) clock.rewind();
    else if (evenManual && this.options.clock === 'manual') clock.ms = this.startMs;
  }

  attach(stream: DuplexStream): void {
    if (this.core.isStopped) stream.destroy();
    else this.core.attach(stream as Duplex);
  }

  flush(): void {
    flush(this.direct);
  }

  keys(pattern = '*', db = 0): string[] {
    const names = checkedCall(this.direct, { db }, ['KEYS', pattern]) as string[];
    return names.sort();
  }

  call(command: string, ...args: Word[]): CallReply {
    return checkedCall(this.direct, {}, [command, ...args]) as CallReply;
  }

  callWith(options: CallOptions, command: string, ...args: Word[]): ExactReply {
    return checkedCall(this.direct, options, [command, ...args]);
  }

  snapshot(): DataCopy {
    return new DataCopy(this.direct.idleServer);
  }

  restore(snapshot: Snapshot): void {
    if (!(snapshot instanceof DataCopy))
      throw new TypeError('restore() requires a value returned by snapshot().');
    snapshot.expectOwnKeys(this.direct);
    snapshot.restoreInto(this.direct, Math.floor(this.core.clock.now()) - snapshot.takenMs);
  }

  record(): string[][] {
    return this.interception.record();
  }

  fail(options: FaultOptions & { error?: string } = {}): Fault {
    return this.interception.add('fail', options);
  }

  hang(options: FaultOptions = {}): Fault {
    return this.interception.add('hang', options);
  }

  delay(options: FaultOptions & { ms: number }): Fault {
    return this.interception.add('delay', options);
  }

  async waitFor(counts: ClientCounts & { timeoutMs?: number }): Promise<void> {
    expectCounts(counts);
    await until(() => {
      const found = countClients(this.core, this.interception.held);
      const kind = CLIENT_KINDS.find((name) => found[name] < (counts[name] ?? 0));
      return kind && `${found[kind]} of ${counts[kind]} clients are ${kind}`;
    }, counts.timeoutMs ?? WAIT_TIMEOUT_MS);
  }

  // ---- outages

  kill(): Promise<void> {
    return this.inOrder(() => this.crash());
  }

  async restart(options: { data?: boolean } = {}): Promise<void> {
    const isKept = keepsData(options);
    await this.inOrder(() => this.reboot(isKept));
  }

  /** Restarts the server if a client has shut it down. */
  undoShutdown(): Promise<void> {
    return this.inOrder(async () => {
      if (this.awaitsRestart && !this.isKilled) await this.reboot(true);
    });
  }

  private async reboot(isKept: boolean): Promise<void> {
    this.expectOpen();
    if (!isKept && hasFiles(this.options)) throw new Error(HAS_FILES);
    await this.crash();
    const killed = this.core;
    const { cluster, config } = killed;
    const carriesData = isKept && this.holdsData;
    if (carriesData && isHalfDone(killed)) throw new Error(HALF_DONE);
    const isElecting = elects(config.values) || isOn(this.options['synchronous-members']);
    this.amend({ replicaof: cluster !== undefined || isElecting ? null : config.values.replicaof });
    try {
      await this.boot();
      if (!hasFiles(this.options)) carryConfiguration(killed, this.core);
      if (carriesData) carryData(killed, this.direct);
    } catch (error) {
      await this.stop();
      this.core = killed;
      throw error;
    }
    this.holdsData = false;
    this.isKilled = false;
    this.earlierConnections += killed.clients.nextId - 1;
    this.begin();
  }

  pause(): Promise<void> {
    return this.inOrder(async () => {
      if (this.leadsGroup) await this.context.node?.deliver();
      if (this.state !== 'running') return;
      this.interception.pause();
      this.core.cron.paused = true;
    });
  }

  resume(): Promise<void> {
    return this.inOrder(async () => {
      if (this.state !== 'paused') return;
      const { clock, cluster, cron } = this.core;
      cron.paused = false;
      // A cluster node must notice how much time has passed before it serves clients again.
      cluster?.state.tick(clock.monotonicNow());
      this.interception.resume();
      this.web.serveHeld();
      this.context.node?.onStateChanged();
    });
  }

  dropConnections(): Promise<void> {
    return this.inOrder(async () => {
      this.web.dropConnections();
      for (const client of [...this.core.clients.all()]) client.close(false);
      await nextTurn();
    });
  }

  /**
   * Stops the server as SHUTDOWN does. A node can be restarted until its deployment closes.
   * @throws Error if saving fails
   */
  close(): Promise<void> {
    return this.inOrder(async () => {
      this.isClosed ||= this.context.node === undefined;
      const { core } = this;
      await this.web.stop();
      const isSafe = core.isStopped || (await core.lifecycle.end({ now: true, force: false }));
      await this.stop();
      if (!isSafe) throw new Error(NOT_SAVED);
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Stops the server for good, without saving. */
  destroy(): Promise<void> {
    return this.inOrder(() => {
      this.isClosed = true;
      return this.stop();
    });
  }

  private async crash(): Promise<void> {
    if (this.leadsGroup) await this.context.node?.deliver();
    const { config, isStopped, replication, scripting, sentinel } = this.core;
    const isMaster = sentinel === undefined && config.values.replicaof === null;
    const isMember = replication.member !== undefined;
    if (!isStopped) this.holdsData = (isMaster || isMember) && !hasFiles(this.options);
    this.isKilled = true;
    // Without files, a script's writes cannot be undone, so it gets some time to finish.
    const endMs = performance.now() + SCRIPT_GRACE_MS;
    const waits = () => !isStopped && this.holdsData && !scripting.isAnswering;
    while (waits() && isHalfDone(this.core) && performance.now() < endMs) await nextTurn();
    await this.stop();
    this.context.node?.onStateChanged();
  }

  private async stop(): Promise<void> {
    if (this.isClosed) {
      this.certificate?.release(this);
      takeDateBack(this);
    }
    this.interception.held.stop();
    await Promise.all([this.web.stop(), this.core.stop()]);
    if (this.isClosed || !hasFiles(this.options)) this.foreignFiles?.forgetAll();
    else this.foreignFiles?.forget('appenddirname');
  }

  /** Runs `work` after the operations before it; at once if there are none. */
  private inOrder(work: () => Promise<void>): Promise<void> {
    const result = keepAwake(() => this.pending?.then(work) ?? work());
    const forget = () => {
      if (this.pending === ended) this.pending = undefined;
    };
    const ended = result.then(forget, forget);
    this.pending = ended;
    return result;
  }
}

/** Whether the data holds some, but not all, of a script's writes. */
function isHalfDone({ scripting }: Server): boolean {
  return scripting.isSuspended && scripting.calls.hasWritten;
}

/** Gives a restarted server what it would read from its RDB file and group.conf. */
function carryData(killed: Server, to: DirectCommands): void {
  to.load(() => new DataCopy(killed).restoreInto(to, 0));
  const { history, member, restart } = to.server.replication;
  const before = killed.replication.member;
  if (member === undefined || before?.group.name !== member.group.name) return;
  const { id, isIntact, position, promise } = before.own;
  member.group = before.group;
  Object.assign(member.own, {
    id,
    promise,
    mark: isIntact ? { file: 'rdb', position } : undefined,
  });
  restart.group = before.record;
  // The copy lacks expired keys, which the stream may still need. The new ID forces a full sync.
  if (restart.group)
    restart.isAt({ db: 0, id: history.id, offset: restart.group.position?.offset ?? 0 });
}

/** Gives a restarted server what it would read from nodes.conf or sentinel.conf. */
function carryConfiguration({ cluster, sentinel }: Server, to: Server): void {
  if (cluster !== undefined) to.cluster!.restore(cluster.configuration);
  if (sentinel === undefined) return;
  const { state } = to.sentinel!;
  Object.assign(state.view.periods, sentinel.state.view.periods);
  onDemand(readDirectives)(
    state,
    onDemand(writeDirectives)(sentinel.state.view).map(({ words }) => words),
  );
}
