/**
 * Three machines, each with a data server and a Sentinel, and the applications that use them. The
 * settings are those of docs/synchronous-groups.md. At the end of the test, the faults and all servers'
 * logs are saved in build/partitions.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestContext } from 'vitest';
import { infoField, infoNumber } from '../support/info.js';
import type { Opened } from '../support/opened.js';
import { type Successor, successorProgram } from '../support/redis-8-valkey.js';
import { until } from '../support/wait.js';
import { Applications } from './applications.js';
import { type Host, PORT } from './host.js';
import { Rig, SERVER_LINES } from './rig.js';

const LOGS = new URL('../../build/partitions/', import.meta.url);
const POLL_MS = 400;
const SHORT_DOWN_AFTER_MS = 2000;

export interface Setup {
  readonly title: string;
  readonly isGroup: boolean;
  /** The default is respd. */
  readonly servers?: Successor;
  readonly sentinels?: Successor;
  /** It is also `synchronous-timeout`, and half of `failover-timeout`. */
  readonly downAfterMs?: number;
  /** Names from applications.ts. */
  readonly clients: readonly string[];
}

export interface Machine {
  readonly server: Host;
  readonly sentinel: Host;
}

// Each server process listens for this one's exit.
process.setMaxListeners(100);

const programOf = (peer?: Successor) => peer && [successorProgram(peer)];

export class Deployment {
  readonly machines: Machine[] = [];
  readonly downAfterMs: number;
  applications!: Applications;
  private readonly events: string[] = [];

  private constructor(
    readonly rig: Rig,
    readonly setup: Setup,
  ) {
    this.downAfterMs = setup.downAfterMs ?? SHORT_DOWN_AFTER_MS;
  }

  static async start(opened: Opened, context: TestContext, setup: Setup): Promise<Deployment> {
    const deployment = new Deployment(await Rig.open(opened, [], context.onTestFailed), setup);
    const { rig } = deployment;
    context.onTestFinished(() => deployment.saveLogs());
    context.onTestFailed(() => console.log(deployment.events.join('\n')));
    for (const seat of [1, 2, 3]) deployment.addMachine(seat);
    for (const server of rig.servers) await server.start();
    // Sentinels that miss a replica in their first INFO would find it only 10 s later.
    await rig.servers[0].until('INFO replication', /(state=online.*){2}/s);
    for (const sentinel of deployment.sentinels) await sentinel.start();
    await deployment.settle();
    deployment.applications = new Applications(opened, rig, setup.clients);
    await deployment.applications.served();
    return deployment;
  }

  get sentinels(): Host[] {
    return this.machines.map(({ sentinel }) => sentinel);
  }

  /** Only respd's Sentinels know about groups. */
  get isGroupAware(): boolean {
    return this.setup.isGroup && !this.setup.sentinels;
  }

  addServer(lines: readonly string[]): Host {
    return this.rig.add([...SERVER_LINES, ...lines], programOf(this.setup.servers));
  }

  async setDownAfter(ms: number): Promise<void> {
    const request = `SENTINEL SET m down-after-milliseconds ${ms}`;
    for (const sentinel of this.sentinels) await sentinel.until(request, '+OK');
  }

  note(event: string): void {
    this.events.push(`${new Date().toISOString()} ${event}`);
  }

  /** The machine whose server at least two Sentinels name. */
  async master(): Promise<Machine | undefined> {
    const request = 'SENTINEL GET-MASTER-ADDR-BY-NAME m';
    const named = await Promise.all(this.sentinels.map((sentinel) => sentinel.text(request)));
    const votes = ({ ip }: Host) => named.filter((address) => address === `${ip} ${PORT}`).length;
    return this.machines.find(({ server }) => votes(server) >= 2);
  }

  /** Waits until the Sentinels have acted on a machine's fault, and the applications are served. */
  async outlast(victim: Machine): Promise<void> {
    await sleep(this.downAfterMs);
    await until(async () => ![victim, undefined].includes(await this.master()), {
      intervalMs: POLL_MS,
      describe: () => `a member to replace ${victim.server.ip}`,
    });
    await this.applications.servedDuringFault();
    this.note('service has returned');
  }

  /** Waits until the deployment is ready for another fault. @returns the master */
  async settle(): Promise<Machine> {
    let master: Machine | undefined;
    let flaw: string | undefined;
    const isSettled = async () => {
      master = await this.master();
      flaw = master ? await this.flaw(master.server).catch(String) : 'no member is the master';
      return flaw === undefined;
    };
    await until(isSettled, { intervalMs: POLL_MS, describe: () => `a full recovery: ${flaw}` });
    return master!;
  }

  private addMachine(seat: number): void {
    const { downAfterMs, machines, setup } = this;
    const first = machines[0]?.server;
    const group = [`synchronous-group orders ${seat} 3`, `synchronous-timeout ${downAfterMs}`];
    const role = first ? [`replicaof ${first.ip} ${PORT}`] : [];
    const server = this.addServer([...role, ...(setup.isGroup ? group : ['appendonly yes'])]);
    const lines = [
      `sentinel monitor m ${(first ?? server).ip} ${PORT} 2`,
      `sentinel down-after-milliseconds m ${downAfterMs}`,
      `sentinel failover-timeout m ${2 * downAfterMs}`,
      ...(setup.sentinels ? ['sentinel parallel-syncs m 3'] : []),
    ];
    machines.push({ server, sentinel: this.rig.add(lines, programOf(setup.sentinels)) });
  }

  private async flaw(master: Host): Promise<string | undefined> {
    const replicas = this.rig.servers.filter((server) => server !== master);
    const healthy = (flag: string, count: number) => new RegExp(`( flags ${flag} .*){${count}}`);
    const wanted: [Host, string, RegExp][] = replicas.map((replica) => [
      replica,
      'ROLE',
      new RegExp(`^slave ${master.ip} \\S+ connected`),
    ]);
    for (const sentinel of this.sentinels) {
      wanted.push(
        [sentinel, 'SENTINEL MASTER m', new RegExp(` ip ${master.ip} .* flags master `)],
        [sentinel, 'SENTINEL REPLICAS m', healthy('slave', replicas.length)],
        [sentinel, 'SENTINEL SENTINELS m', healthy('sentinel', 2)],
      );
    }
    for (const [host, request, pattern] of wanted) {
      const reply = await host.text(request);
      if (!pattern.test(reply)) return `${host.ip} replies to ${request} with ${reply}`;
    }
    const info = await master.text('INFO replication');
    // After a cut, a link that looks healthy may still wait for TCP to retransmit.
    for (const replica of replicas) {
      const offset = infoNumber(await replica.text('INFO replication'), 'slave_repl_offset');
      if (offset < infoNumber(info, 'master_repl_offset')) return `${replica.ip} lags`;
    }
    const isComplete =
      !this.setup.isGroup || infoField(info, 'group_acknowledging_members') === '2';
    return isComplete ? undefined : info;
  }

  private saveLogs(): void {
    const logs = this.rig.hosts.map(({ ip, log }) => `The log of ${ip}:\n${log}`);
    const name = `${this.setup.title.replace(/[^\w.]+/g, '-')}.log`;
    mkdirSync(LOGS, { recursive: true });
    writeFileSync(new URL(name, LOGS), [...this.events, ...logs].join('\n'));
  }
}
