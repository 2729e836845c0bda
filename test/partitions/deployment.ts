/**
 * Three machines, each with a data server and a Sentinel or with a member that elects, and the
 * applications that use them. The settings are those of docs/synchronous-groups.md. At the end of the
 * test, the faults and all servers' logs are saved in build/partitions.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestContext } from 'vitest';
import type { Certificates } from '../support/certificates.js';
import { infoField, infoNumber } from '../support/info.js';
import type { Opened } from '../support/opened.js';
import { type Successor, successorProgram } from '../support/redis-8-valkey.js';
import { until } from '../support/wait.js';
import { type Access, Applications } from './applications.js';
import { type Host, PORT } from './host.js';
import { Rig, SERVER_LINES } from './rig.js';

const LOGS = new URL('../../build/partitions/', import.meta.url);
const POLL_MS = 400;
/** It equals the default of `synchronous-failover-timeout`. */
export const SHORT_DOWN_AFTER_MS = 2000;
export const PASSWORD = 'of-the-group';
const APPLICATION_USER = { username: 'app', password: 'of-the-app' };

export interface Setup {
  readonly title: string;
  readonly isGroup: boolean;
  /** Whether the members elect their master, with the default timeouts and a password. */
  readonly elects?: boolean;
  /** Such members then have TLS, and the applications log in as a user who is no administrator. */
  readonly certificates?: Certificates;
  /** Further directives of such members. */
  readonly lines?: readonly string[];
  /** The default is respd. */
  readonly servers?: Successor;
  readonly sentinels?: Successor;
  /** It is also `synchronous-timeout`, and half of `failover-timeout`. */
  readonly downAfterMs?: number;
  /** Names from applications.ts. */
  readonly clients: readonly string[];
  /** Between two writes of a client. */
  readonly pauseMs?: number;
}

export interface Machine {
  readonly server: Host;
  /** A member that elects is its own. */
  readonly sentinel: Host;
}

function tlsLines({ path }: Certificates): string[] {
  return [
    `tls-cert-file ${path('server.crt')}`,
    `tls-key-file ${path('server.key')}`,
    `tls-ca-cert-file ${path('ca.crt')}`,
    'tls-auth-clients optional',
  ];
}

// Each server process listens for this one's exit.
process.setMaxListeners(100);

const programOf = (peer?: Successor) => peer && [successorProgram(peer)];

export class Deployment {
  readonly machines: Machine[] = [];
  readonly downAfterMs: number;
  /** The master's name for Sentinel clients. */
  readonly name: string;
  applications!: Applications;
  private readonly events: string[] = [];

  private constructor(
    readonly rig: Rig,
    readonly setup: Setup,
  ) {
    this.downAfterMs = setup.downAfterMs ?? SHORT_DOWN_AFTER_MS;
    this.name = setup.elects ? 'mymaster' : 'm';
  }

  static async start(opened: Opened, context: TestContext, setup: Setup): Promise<Deployment> {
    const deployment = new Deployment(await Rig.open(opened, [], context.onTestFailed), setup);
    context.onTestFinished(() => deployment.saveLogs());
    context.onTestFailed(() => console.log(deployment.events.join('\n')));
    await (setup.elects ? deployment.startMembers() : deployment.startUnderSentinels());
    await deployment.settle();
    deployment.applications = new Applications(
      opened,
      deployment.rig.network,
      deployment.access,
      setup.clients,
      setup.pauseMs,
    );
    await deployment.applications.served();
    return deployment;
  }

  get access(): Access {
    const { certificates, elects } = this.setup;
    const login = certificates ? APPLICATION_USER : elects && { password: PASSWORD };
    const servers = this.machines.map(({ server }) => server);
    const { name, sentinels } = this;
    return { name, sentinels, servers, ...login, caFile: certificates?.path('ca.crt') };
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
    const request = `SENTINEL GET-MASTER-ADDR-BY-NAME ${this.name}`;
    const awake = this.sentinels.filter(({ isFrozen }) => !isFrozen);
    const named = await Promise.all(awake.map((sentinel) => sentinel.text(request).catch(String)));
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
    await this.servedWithout(victim);
    this.note('service has returned');
  }

  servedWithout({ server }: Machine): Promise<void> {
    const { applications, setup } = this;
    return setup.elects ? applications.servedWithout(server) : applications.servedDuringFault();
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

  private async startMembers(): Promise<void> {
    const { certificates, lines = [] } = this.setup;
    const { password, username } = APPLICATION_USER;
    const user = `user ${username} on >${password} ~* &* +@all -@admin`;
    const secured = certificates ? [...tlsLines(certificates), user] : [];
    const members = this.rig.addMembers([`requirepass ${PASSWORD}`, ...secured, ...lines]);
    for (const server of members) this.machines.push({ server, sentinel: server });
    await Promise.all(members.map((server) => server.start()));
  }

  private async startUnderSentinels(): Promise<void> {
    const { rig } = this;
    for (const seat of [1, 2, 3]) this.addMachine(seat);
    for (const server of rig.servers) await server.start();
    // Sentinels that miss a replica in their first INFO would find it only 10 s later.
    await rig.servers[0].until('INFO replication', /(state=online.*){2}/s);
    for (const sentinel of this.sentinels) await sentinel.start();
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
    const { name } = this;
    const replicas = this.rig.servers.filter((server) => server !== master);
    const healthy = (flag: string, count: number) => new RegExp(`( flags ${flag} .*){${count}}`);
    const wanted: [Host, string, RegExp][] = replicas.map((replica) => [
      replica,
      'ROLE',
      new RegExp(`^slave ${master.ip} \\S+ connected`),
    ]);
    for (const sentinel of this.sentinels) {
      wanted.push(
        [sentinel, `SENTINEL MASTER ${name}`, new RegExp(` ip ${master.ip} .* flags master `)],
        [sentinel, `SENTINEL REPLICAS ${name}`, healthy('slave', replicas.length)],
        [sentinel, `SENTINEL SENTINELS ${name}`, healthy('sentinel', 2)],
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
