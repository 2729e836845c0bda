/**
 * A complete respd on a simulated machine. It can be killed and restarted from what its disk has
 * kept.
 */
import { Server } from '../../src/app/server.js';
import { datasetDigest } from '../../src/commands/server/debug/digest-commands.js';
import { Config } from '../../src/server/config/config.js';
import type { DirectiveOptions } from '../../src/server/config/directives/index.js';
import type { ConfigFiles } from '../../src/server/config/host.js';
import { FileFailure } from '../../src/server/config/host.js';
import type { ServerLog } from '../../src/server/log/log.js';
import { silentLog } from '../../src/server/log/silent-log.js';
import { InProcessLauncher } from '../support/in-process-worker.js';
import { setDirective } from '../support/set-directive.js';
import { SimulatedClock } from './clock.js';
import { SimulatedDisk } from './disk.js';
import type { Fault } from './faults.js';
import type { Network } from './network.js';
import { BUS_PORT, GROUP_PORT, SERVER_PORT } from './ports.js';
import type { SimulatedSocket } from './socket.js';
import { type Host, Violation } from './world.js';

export { SERVER_PORT };

/** The delay before a supervisor restarts a server that has exited, in ms. */
const SUPERVISOR_MS = 500;
/** A snapshot worker's time per chunk, in ms. */
const WORKER_MS = 1;
const OUTPUT_BUDGET_BYTES = 1 << 28;

/** There are no configuration files. */
const NOT_THERE = new FileFailure('ENOENT', 'No such file or directory');
const noFiles: ConfigFiles = {
  read: () => NOT_THERE,
  list: () => [],
  exists: () => false,
  tryAppend: () => NOT_THERE,
  replace: () => NOT_THERE,
  resolveDirectory: (_base, path) => path,
};

export class WholeServer {
  readonly disk: SimulatedDisk;
  server!: Server;
  /** Whether it has loaded its data and serves. */
  isReady = false;
  /** Set if it has exited by itself. */
  exitCode: number | undefined = undefined;
  /** The master that it replicates from startup. */
  master: Host | undefined = undefined;
  /** Called when it is to be the master. */
  leads: () => void = () => {};
  /** Called with each fault that only the scenario knows. */
  undergoes: (fault: Fault) => void = () => {};
  /** Called with each new `server`, before anything has happened to it. */
  onMade: () => void = () => {};
  /** Called each time it becomes ready. */
  onReady: () => void = () => {};
  /** Called with each notice and warning. */
  onLog: (line: string) => void = () => {};
  /** Called just before it dies. */
  onDeath: (isPowerFailure: boolean) => void = () => {};

  constructor(
    readonly network: Network,
    readonly host: Host,
    readonly directives: DirectiveOptions,
    private readonly isSentinel = false,
  ) {
    this.disk = new SimulatedDisk(host, host.world.draws(`disk ${host.name}`));
  }

  get isUp(): boolean {
    return this.host.isUp;
  }

  /** The dataset digest, including expiry times. */
  get digest(): string {
    return datasetDigest(this.server.keyspace.databases);
  }

  start(): void {
    const { host, network } = this;
    const { world } = host;
    host.starts();
    this.exitCode = undefined;
    const server = this.makeServer();
    this.server = server;
    const stop = server.stop.bind(server);
    server.stop = (code) => {
      const stopped = stop(code);
      // If the power has failed during the shutdown, its remaining steps fail on the closed files.
      return host.isUp ? stopped : stopped.catch(() => {});
    };
    server.replication.groupDirective.open();
    server.replication.groupDirective.listening();
    this.onMade();
    network.listen(host, SERVER_PORT, (socket) => server.attach(socket, peerOf(socket)));
    network.listen(host, GROUP_PORT, (socket) => {
      if (server.replication.election?.port.isShut) socket.destroy();
      else server.attach(socket, { ...peerOf(socket), isOnGroupPort: true });
    });
    const { cluster } = server;
    if (cluster !== undefined) {
      cluster.restore();
      network.listen(host, BUS_PORT, (socket) => cluster.attach(socket, peerOf(socket)));
    }
    const isCurrent = () => this.server === server && host.isUp;
    server.load().then(
      () => isCurrent() && world.attempt(() => this.begin()),
      (error: Error) => {
        if (isCurrent())
          world.fail(new Violation(`W0: ${host.name} can't start: ${error.message}`));
      },
    );
  }

  startsAfter(ms: number): void {
    this.host.world.after(ms * 1000, undefined, 'start', () => {
      if (!this.host.isUp) this.start();
    });
  }

  private begin(): void {
    const { host, server } = this;
    server.begin();
    if (!host.isUp) return;
    this.isReady = true;
    host.world.milestone(host, `is ready, with ${server.keyspace.databases[0]!.size} keys`);
    this.onReady();
  }

  /** Runs a check after each turn of the current `server`. */
  afterEachTurn(check: () => void): void {
    const { turn } = this.server;
    const { beforeSleep } = turn;
    turn.beforeSleep = () => {
      beforeSleep();
      this.host.world.attempt(check);
    };
  }

  /** The process is killed, or the machine loses its power. */
  dies(isPowerFailure: boolean): void {
    const { disk, host, network } = this;
    if (!host.isUp) return;
    this.onDeath(isPowerFailure);
    host.dies(isPowerFailure, () => network.processEnds(host));
    this.isReady = false;
    if (isPowerFailure) disk.powerFails();
    else disk.closeAll();
  }

  /** The server exited by itself, for example after an AOF write error. */
  private ended(code: number): void {
    const { world } = this.host;
    this.exitCode = code;
    this.dies(false);
    world.after(SUPERVISOR_MS * 1000, undefined, 'supervisor', () => {
      if (!this.host.isUp && this.host.hasPower) this.start();
    });
  }

  /** The number stored in a client's key; 0 if the key does not exist. */
  stored(name: string): number {
    return Number.parseInt(this.text(name) || '0', 10);
  }

  /** The string that a key holds; empty: it is not there. */
  text(name: string): string {
    const db = this.server.keyspace.databases[0]!;
    const key = Buffer.from(name);
    const e = db.find(key, 0, key.length, 0);
    return e === 0 ? '' : db.rawValue(e).toString('latin1');
  }

  private makeServer(): Server {
    const { directives, disk, host, network } = this;
    const { world } = host;
    const life = `${host.name} ${host.life}`;
    const clock = new SimulatedClock(host, world.draws(`turns of ${life}`));
    const draws = world.draws(`server ${life}`);
    const config = new Config({ workingDirectory: '/', directories: noFiles });
    for (const [name, value] of Object.entries({ save: [], ...directives })) {
      setDirective(config, name, value);
    }
    config.loadImplied();
    const { master } = this;
    if (master !== undefined) {
      setDirective(config, 'replicaof', { host: master.address, port: SERVER_PORT });
    }
    return new Server({
      config,
      clock,
      isSentinel: this.isSentinel,
      log: this.log(),
      random: () => draws.fraction(),
      randomBytes: (count) => Buffer.from(Array.from({ length: count }, () => draws.below(256))),
      disk,
      files: noFiles,
      dial: network.dialFrom(host),
      workers: new InProcessLauncher({
        disk,
        defer: (run) => void clock.setTimer(run, WORKER_MS),
      }),
      outputBudgetBytes: OUTPUT_BUDGET_BYTES,
      onStopped: (code) => clock.defer(() => this.ended(code)),
    });
  }

  /** Log lines go to the trace but not into the hash, because they may contain the PID. */
  private log(): ServerLog {
    const { host } = this;
    const note = (mark: string) => (line: string) => {
      host.world.note(host, 0, () => `${mark} ${line}`);
      this.onLog(line);
    };
    return { ...silentLog, notice: note('*'), warning: note('#') };
  }
}

/** All peers count as local. */
function peerOf({ host, peer, port }: SimulatedSocket) {
  const addr = `${peer.host.address}:${peer.port}`;
  return {
    addr,
    laddr: `${host.address}:${port}`,
    isLocal: true,
    isUnixSocket: false,
    isTls: false,
  };
}
