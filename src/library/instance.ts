/**
 * A library server across its restarts: a single server, or a node of a deployment. Each start creates a new
 * `Server` on the ports of the first. A server with files loads them. Without files, the state that they
 * would hold (data, nodes.conf, sentinel.conf) is taken from the killed server, which stays in memory.
 *
 * The operations run one after another, in the order of their calls.
 */
import { performance } from 'node:perf_hooks';
import type { Server } from '../app/server.js';
import { readDirectives, writeDirectives } from '../sentinel/directives.js';
import { LoadError } from '../server/persistence/loading/data-loader.js';
import { type Addresses, addressesOf } from './addresses.js';
import { keepAwake } from './keep-awake.js';
import { abandon, type OpenServer, openServer, type Surroundings } from './open-server.js';
import type { StartOptions } from './own-options.js';
import { temporaryCertificateOf } from './preparation.js';
import type { TemporaryCertificate } from './temporary-certificate.js';
import { DataCopy } from './testing/data-copy.js';
import { DirectCommands } from './testing/direct-commands.js';
import { Interception } from './testing/interception.js';
import { nextTurn } from './until.js';

const SCRIPT_GRACE_MS = 5000;
const STOPPED = 'a client shut the server down while it was loading';
const NOT_SAVED = 'The server has stopped, but its data could not be saved. Check server logs.';
const HALF_DONE =
  'The server was killed during a script that had already written, and has no files to recover from. ' +
  'Use restart({ data: false }).';
const HAS_FILES =
  'A server with files loads them when it restarts. For an empty one, delete them after kill().';

export class Instance {
  open: OpenServer = undefined!;
  readonly interception = new Interception();
  /** Set with `tls: true`. */
  private readonly certificate: TemporaryCertificate | undefined;
  private isClosed = false;
  /** Whether the stopped server still stands for the files of a killed master. A replica syncs instead. */
  private holdsData = false;
  private ownDirect: DirectCommands | undefined = undefined;
  private lastAddresses: Addresses = undefined!;
  /** The end of the last operation, while any is running. */
  private pending: Promise<unknown> | undefined = undefined;

  constructor(
    private options: StartOptions,
    private readonly among?: Surroundings,
  ) {
    this.certificate = temporaryCertificateOf(options);
  }

  get inside(): Server {
    return this.open.server;
  }

  get state(): 'running' | 'paused' | 'killed' {
    if (this.inside.isStopped) return 'killed';
    return this.interception.isPaused ? 'paused' : 'running';
  }

  /** Whether the server is down, but can be restarted. */
  get awaitsRestart(): boolean {
    return this.inside.isStopped && !this.isClosed;
  }

  /** While the server is down, these are the addresses that it will come back on. */
  get addresses(): Addresses {
    return this.inside.isStopped ? this.lastAddresses : this.currentAddresses;
  }

  private get currentAddresses(): Addresses {
    return addressesOf(this.open, this.certificate !== undefined);
  }

  get direct(): DirectCommands {
    if (this.awaitsRestart) throw new Error('The server is closed until restart() is called.');
    this.expectOpen();
    if (this.ownDirect?.server !== this.inside) this.ownDirect = new DirectCommands(this.inside);
    return this.ownDirect;
  }

  private expectOpen(): void {
    if (this.isClosed) throw new Error('The server is closed.');
  }

  // ---- startup

  /** @throws the errors of `openServer` */
  async listen(): Promise<void> {
    this.certificate?.retain(this);
    try {
      this.open = await openServer(this.options, this.among);
    } catch (error) {
      // After a failed first start, nobody calls `close`.
      if (this.open === undefined) this.certificate?.release(this);
      throw error;
    }
    this.interception.attach(this.inside);
    this.lastAddresses = this.currentAddresses;
    const { port, tlsPort } = this.inside;
    const ports = { port: port || undefined, 'tls-port': tlsPort, 'cluster-port': this.busPort };
    this.options = { ...this.options, ...ports, 'http-port': this.open.web.port };
  }

  /** The port of the cluster bus, or 0. */
  protected get busPort(): number {
    return this.inside.cluster?.state.view.settings.announced.busPort ?? 0;
  }

  /** Loads the RDB file or the AOF, if the server has files. @throws LoadError */
  async load(): Promise<void> {
    if (this.open.hasFiles && !(await this.inside.load())) throw new LoadError(STOPPED, undefined);
  }

  begin(): void {
    this.inside.begin();
    // Connect to the master now: with a manual clock, the cron does not run until time is advanced.
    this.inside.replication.link.cron();
  }

  // ---- outages

  kill(): Promise<void> {
    return this.inOrder(() => this.crash());
  }

  /** @param keepsData false for an empty server */
  restart(keepsData = true): Promise<void> {
    return this.inOrder(async () => {
      this.expectOpen();
      if (!keepsData && this.open.hasFiles) throw new Error(HAS_FILES);
      await this.crash();
      const killed = this.open;
      const { clock, cluster, config } = killed.server;
      const carriesData = keepsData && this.holdsData;
      if (carriesData && isHalfDone(killed.server)) throw new Error(HALF_DONE);
      const replicaof = cluster === undefined ? config.values.replicaof : null;
      this.options = { ...this.options, replicaof, startMs: clock.now() };
      await this.listen();
      try {
        if (killed.hasFiles) await this.load();
        else carryConfiguration(killed.server, this.inside);
        if (carriesData) new DataCopy(killed.server).putBack(this.direct, 0);
      } catch (error) {
        await this.stop();
        this.open = killed;
        throw error;
      }
      this.holdsData = false;
      this.begin();
    });
  }

  pause(): Promise<void> {
    return this.inOrder(async () => {
      if (this.state !== 'running') return;
      this.interception.pause();
      this.inside.cron.paused = true;
    });
  }

  resume(): Promise<void> {
    return this.inOrder(async () => {
      if (this.state !== 'paused') return;
      const { clock, cluster, cron } = this.inside;
      cron.paused = false;
      // A cluster node must notice how much time has passed before it serves clients again.
      cluster?.state.tick(clock.monotonicNow());
      this.interception.resume();
      this.open.web.serveHeld();
      this.among?.onStateChanged();
    });
  }

  dropConnections(): Promise<void> {
    return this.inOrder(async () => {
      this.open.web.dropConnections();
      for (const client of [...this.inside.clients.all()]) client.close(false);
      await nextTurn();
    });
  }

  /**
   * Stops the server as SHUTDOWN does. A node can be restarted until its deployment closes.
   * @throws Error if saving fails
   */
  shutDown(): Promise<void> {
    return this.inOrder(async () => {
      this.isClosed ||= this.among === undefined;
      const { inside } = this;
      await this.open.web.stop();
      const isSafe = inside.isStopped || (await inside.lifecycle.end({ now: true, force: false }));
      await this.stop();
      if (!isSafe) throw new Error(NOT_SAVED);
    });
  }

  /** Stops the server for good, without saving. */
  close(): Promise<void> {
    return this.inOrder(() => {
      this.isClosed = true;
      return this.stop();
    });
  }

  private async crash(): Promise<void> {
    const { config, isStopped, scripting, sentinel } = this.inside;
    const isMaster = sentinel === undefined && config.values.replicaof === null;
    if (!isStopped) this.holdsData = isMaster && !this.open.hasFiles;
    // Without files, a script's writes cannot be undone, so it gets some time to finish.
    const endMs = performance.now() + SCRIPT_GRACE_MS;
    const waits = () => !isStopped && this.holdsData && !scripting.isAnswering;
    while (waits() && isHalfDone(this.inside) && performance.now() < endMs) await nextTurn();
    await this.stop();
    this.among?.onStateChanged();
  }

  private stop(): Promise<void> {
    this.interception.held.stop();
    if (this.isClosed) this.certificate?.release(this);
    return abandon(this.open);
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

/** Gives a restarted server what it would read from nodes.conf or sentinel.conf. */
function carryConfiguration({ cluster, sentinel }: Server, to: Server): void {
  if (cluster !== undefined) to.cluster!.restore(cluster.configuration);
  if (sentinel === undefined) return;
  const { state } = to.sentinel!;
  Object.assign(state.view.periods, sentinel.state.view.periods);
  readDirectives(
    state,
    writeDirectives(sentinel.state.view).map(({ words }) => words),
  );
}
