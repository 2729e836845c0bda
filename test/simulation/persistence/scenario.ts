/**
 * Standalone servers with an AOF, and clients that write to them. Acknowledged writes must survive
 * a restart:
 *
 *     W0  A server can load the files that it left.
 *     W1  Everything stored was sent.
 *     W2  No acknowledged write is lost by a kill, or by a power failure with `always`.
 *     W3  With `everysec`, a power failure loses at most two seconds, plus any fsync delay.
 *     W4  After the faults end, all servers serve again, with a healthy AOF.
 *     W5  No write that WAITAOF has confirmed is lost.
 *     W6  After an exit with status 0, a power failure loses nothing.
 *
 * Clients learn of a full disk only with their next request, so with `everysec` the writes of the
 * moment when it filled up may be lost. W3 counts from a failed fsync, and nothing is promised for a
 * deleted AOF, until the server has had the time to rebuild it. The operator restores a rescued AOF.
 */
import { basename } from 'node:path';
import type { DirectiveOptions } from '../../../src/server/config/directives/index.js';
import { AccountingClient } from '../client.js';
import { type Fault, type FaultKind, Faults, machineNames } from '../faults.js';
import { Network } from '../network.js';
import type { Bug, Counts, RunOptions, Scenario } from '../scenario.js';
import { WholeServer } from '../whole-server.js';
import { Violation, type World } from '../world.js';
import { persistenceBugs } from './bugs.js';

const SERVERS = 2;
const CLIENTS = 4;
const LENGTH_MS = 20_000;
const FAULT_KINDS: readonly FaultKind[] = [
  'cut',
  'slow',
  'reset',
  'kill',
  'power',
  'sleep',
  'jump',
  'full',
  'lag',
  'unsynced',
  'eio',
  'delete',
  'stop',
  'confirmed',
];
const OTHER_OPERATIONS = /^(write|open|rename|truncate|stat|mkdir)$/;
/** Values for auto-aof-rewrite-min-size. */
const REWRITE_BYTES = [10_000, 64 * 1024 * 1024];
/** The start time of clients and faults, in µs. */
const BEGIN_US = 5000;
/** The recovery time allowed after the faults end, in ms. */
const HEALED_MS = 3000;
const REBUILT_MS = 8000;
/**
 * `everysec` may lose this much plus two fsyncs, in µs: it syncs every second, once the previous
 * fsync has finished.
 */
const LOSS_US = 2_000_000;
const SLOW_SYNC_US = 500_000;
const LONGEST_SYNCS_US = 2 * 3 * SLOW_SYNC_US;

export const persistence: Scenario = {
  name: 'persistence',
  bugs: persistenceBugs,
  servers: SERVERS,
  clients: CLIENTS,
  faultKinds: FAULT_KINDS,
  lengthMs: LENGTH_MS,
  async run(world: World, faults: readonly Fault[], { bug, untilMs = LENGTH_MS }: RunOptions) {
    const run = new PersistenceRun(world, bug);
    await run.begin(faults);
    await world.run(untilMs * 1000);
    if (untilMs === LENGTH_MS) await run.heal();
    return run.counts;
  },
};

class PersistenceRun {
  private readonly network: Network;
  private readonly pairs: ServedClients[] = [];
  private readonly faults: Faults;

  constructor(
    private readonly world: World,
    plant: Bug = () => {},
  ) {
    this.network = new Network(world);
    const hosts = machineNames(persistence).map((name) => world.host(name));
    const servers = hosts.slice(0, SERVERS);
    const clients = hosts.slice(SERVERS);
    const setup = world.draws('setup');
    for (const host of servers) {
      const appendfsync = setup.pick(['always', 'everysec'] as const);
      const directives: DirectiveOptions = {
        appendonly: true,
        appendfsync,
        'aof-use-rdb-preamble': setup.chance(0.5),
        'auto-aof-rewrite-min-size': setup.pick(REWRITE_BYTES),
      };
      const server = new WholeServer(this.network, host, directives);
      server.onMade = () => plant(server);
      const own = clients.splice(0, CLIENTS / SERVERS).map((client) => {
        const habits = {
          gapUs: setup.pick([2000, 10_000, 50_000]),
          valueBytes: setup.pick([4, 300]),
          waitsForAof: setup.pick([0, 0.01, 0.3]),
        };
        const draws = world.draws(client.name);
        return new AccountingClient(this.network, client, host.address, habits, draws);
      });
      this.pairs.push(new ServedClients(server, own, appendfsync === 'always'));
    }
    const targets = this.pairs.map((pair) =>
      Object.assign(pair.server, { undergoes: (fault: Fault) => pair.undergoes(fault) }),
    );
    this.faults = new Faults(this.network, targets, world.hosts);
  }

  get counts(): Counts {
    const { pairs } = this;
    const sum = (of: (pair: ServedClients) => number) => pairs.reduce((n, pair) => n + of(pair), 0);
    return {
      acknowledged: sum(({ clients }) => clients.reduce((n, each) => n + each.acknowledged, 0)),
      lost: sum(({ lost }) => lost),
      restarts: sum(({ restarts }) => restarts),
      rebuilds: sum(({ rebuilds }) => rebuilds),
      rewrites: sum(({ rewrites }) => rewrites),
    };
  }

  async begin(faults: readonly Fault[]): Promise<void> {
    const { pairs, world } = this;
    for (const { server } of pairs) world.at(0, undefined, 'start', () => server.start());
    await world.run(BEGIN_US);
    for (const { clients } of pairs) for (const client of clients) client.connect();
    this.faults.schedule(faults, BEGIN_US);
  }

  async heal(): Promise<void> {
    const { pairs, world } = this;
    if (world.failure !== undefined) return;
    for (const pair of pairs) pair.disarm();
    this.faults.heal();
    world.milestone(undefined, '=== all is well from here on');
    const awakeUs = Math.max(...pairs.map(({ server }) => server.host.busyUntilUs));
    const fromUs = Math.max(awakeUs, world.nowUs);
    await world.run(fromUs + HEALED_MS * 1000);
    for (const { server } of pairs) {
      if (!server.isReady) world.fail(new Violation(`W4: ${server.host.name} does not serve`));
    }
    if (pairs.every(({ isHealthy }) => isHealthy)) return;
    await world.run(fromUs + REBUILT_MS * 1000);
    for (const { isHealthy, server } of pairs) {
      if (!isHealthy) world.fail(new Violation(`W4: ${server.host.name} has no healthy AOF`));
    }
  }
}

/** A server and its clients. */
class ServedClients {
  restarts = -1;
  /** The number of AOF rewrites. */
  rewrites = 0;
  rebuilds = 0;
  /** Acknowledged writes whose loss was allowed. */
  lost = 0;
  /** Until when acknowledged writes can't be lost. */
  private safeUntilUs = Number.POSITIVE_INFINITY;
  /** Since when the AOF has been distrusted, also across restarts. */
  private distrustedUs = Number.POSITIVE_INFINITY;
  /** Whether files have been deleted, and not been replaced since. */
  private isDeleted = false;
  private readonly deletedKeys = new Set<string>();
  private hasStoppedWell = false;

  constructor(
    readonly server: WholeServer,
    readonly clients: readonly AccountingClient[],
    private readonly syncsAlways: boolean,
  ) {
    server.onDeath = (isPowerFailure) => this.died(isPowerFailure);
    server.onReady = () => this.check();
    server.onLog = (line) => {
      if (line.includes("is 'distrusted'"))
        this.distrustedUs = Math.min(this.distrustedUs, this.syncedUntilUs);
      if (line.includes('rewrite finished successfully') && this.hasAllFiles && this.health.isOk) {
        this.distrustedUs = Number.POSITIVE_INFINITY;
        this.isDeleted = false;
      }
    };
  }

  get isHealthy(): boolean {
    return this.health.isOk && this.hasAllFiles;
  }

  private get health() {
    return this.server.server.appendOnly.file.writer.health;
  }

  private get hasAllFiles(): boolean {
    const { manifest, store } = this.server.server.appendOnly.file.folder;
    const names = ['appendonly.aof.manifest', ...manifest.parts.map(({ name }) => name)];
    return names.every((name) => this.server.disk.isFile(store.path(name)));
  }

  /** Until when `everysec` has fsynced all writes, if no fsync has failed. */
  private get syncedUntilUs(): number {
    const { host } = this.server;
    return host.awakeSince(host.world.nowUs, LOSS_US + LONGEST_SYNCS_US);
  }

  undergoes({ atMs, kind, size }: Fault): void {
    const { disk, host, isReady, server } = this.server;
    if (!isReady || server.isStopped) return;
    if (kind === 'stop') {
      host.world.after(
        0,
        host,
        'stop',
        () => void server.lifecycle.end({ now: true, force: false }),
      );
    } else if (kind === 'confirmed') {
      disk.syncUs = size * SLOW_SYNC_US;
      for (const client of this.clients) client.onConfirmed = () => this.cutPower();
    } else if (kind === 'delete') {
      const paths = disk.paths().filter((path) => !/temp-|distrusted|sums$/.test(path));
      for (const path of size < 0.5 ? paths : [paths[atMs % paths.length]]) disk.delete(path);
      this.isDeleted = true;
    } else disk.errors = { operations: kind === 'eio' ? OTHER_OPERATIONS : /^sync/, chance: size };
  }

  /** Ends the fault 'confirmed'. */
  disarm(): void {
    for (const client of this.clients) client.onConfirmed = undefined;
    this.server.disk.heal();
  }

  private cutPower(): void {
    const { server } = this;
    this.disarm();
    server.host.world.after(0, undefined, 'power', () => {
      if (!server.host.isUp) return;
      server.dies(true);
      server.start();
    });
  }

  private died(isPowerFailure: boolean): void {
    const { disk, exitCode, server } = this.server;
    this.rewrites += server.persistence.snapshots.started;
    this.rebuilds += this.health.rebuilds;
    // A server does not start on a disk with errors.
    disk.errors = undefined;
    this.hasStoppedWell = exitCode === 0;
    if (this.hasStoppedWell) {
      this.isDeleted = false;
      disk.powerFails();
    }
    this.restoreRescue();
    if (this.hasStoppedWell) return;
    if (this.isDeleted) {
      // The operator starts over.
      for (const { accounts } of this.clients)
        for (const { key } of accounts) this.deletedKeys.add(key);
      for (const path of disk.paths()) disk.delete(path);
      disk.heal();
      disk.crash((count) => count);
      disk.put('/appendonlydir/appendonly.aof.manifest', 'file empty seq 1 type i\n');
      disk.put('/appendonlydir/empty', '');
    }
    if (this.syncsAlways) return;
    this.safeUntilUs = Math.min(this.safeUntilUs, disk.fullAtUs);
    if (!isPowerFailure) return;
    this.safeUntilUs = Math.min(this.safeUntilUs, this.syncedUntilUs, this.distrustedUs);
  }

  private restoreRescue(): void {
    const { disk, server } = this.server;
    const { rescueName } = server.appendOnly.file.folder;
    // A rewrite that was returning to appendonlydir has left the later files there.
    const rescued = disk.paths().filter((path) => path.startsWith(`/${rescueName ?? 'rescue-'}`));
    if (rescued.length === 0) return;
    disk.heal();
    for (const path of rescued) {
      const home = `/appendonlydir/${basename(path)}`;
      if (rescueName !== undefined || !disk.isFile(home)) disk.rename(path, home);
    }
    for (const path of disk.paths()) if (path.startsWith('/rescue-')) disk.delete(path);
    disk.syncFolder('/appendonlydir');
  }

  private check(): void {
    const { clients, safeUntilUs, server, syncsAlways } = this;
    const { name } = server.host;
    for (const account of clients.flatMap(({ accounts }) => accounts)) {
      const { acknowledged, key, sent } = account;
      const stored = server.stored(key);
      if (this.deletedKeys.has(key)) continue;
      if (stored < account.confirmed)
        throw new Violation(`W5: ${name} has ${key} ${stored} of ${account.confirmed}`);
      const promised = account.acknowledgedBy(safeUntilUs);
      if (stored > sent) throw new Violation(`W1: ${name} has ${key} ${stored}, sent were ${sent}`);
      if (stored < promised) {
        const rule = this.hasStoppedWell
          ? 'W6'
          : safeUntilUs === Number.POSITIVE_INFINITY
            ? 'W2'
            : 'W3';
        const policy = syncsAlways ? 'always' : 'everysec';
        throw new Violation(`${rule}: ${name} has ${key} ${stored} of ${promised} (${policy})`);
      }
      this.lost += Math.max(0, acknowledged - stored);
      account.settle(stored);
      if (safeUntilUs < Number.POSITIVE_INFINITY) account.excused = sent;
    }
    this.restarts++;
    this.isDeleted = false;
    this.safeUntilUs = Number.POSITIVE_INFINITY;
    server.disk.fullAtUs = Number.POSITIVE_INFINITY;
  }
}
