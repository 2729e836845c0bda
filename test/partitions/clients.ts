/**
 * Clients that run every workload from two machines in the private network, and record the histories.
 * Each client looks for a master with ROLE, and stays there until an operation fails.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../differential/random.js';
import { History } from '../linearizability/history.js';
import { type Command, pipelineOf, saysMaster } from '../linearizability/operation.js';
import type { Report } from '../linearizability/report.js';
import { WORKLOADS } from '../linearizability/workloads.js';
import { Draws } from '../simulation/random.js';
import type { Opened } from '../support/opened.js';
import type { Reply, RespClient } from '../support/resp-client.js';
import { connectTo } from '../support/server-process.js';
import { until } from '../support/wait.js';
import { type Host, PORT } from './host.js';
import type { Hosts } from './network.js';
import type { Rig } from './rig.js';
import { openRoutes } from './routes.js';

export const CLIENT_MACHINES: Hosts = [{ ip: '127.0.2.1' }, { ip: '127.0.2.2' }];

/** One client moves to a new master early. The other outwaits the servers' own timeouts. */
const REPLY_TIMEOUTS_MS = [300, 1500];
const ROLE_TIMEOUT_MS = 200;
const FINAL_TIMEOUT_MS = 10_000;
const MAX_PAUSE_MS = 80;

/** In ms, rounded to a µs. */
const now = (): number => Math.round(performance.now() * 1000) / 1000;

/** @returns undefined if the connection breaks, or at the timeout, which closes it */
async function exchange(
  connection: RespClient,
  commands: readonly Command[],
  timeoutMs: number,
): Promise<Reply[] | undefined> {
  const timer = setTimeout(() => connection.close(), timeoutMs);
  const received = await connection.pipeline(commands).catch(() => undefined);
  clearTimeout(timer);
  return received?.map(({ reply }) => reply);
}

export class Clients {
  private readonly histories = WORKLOADS.map((workload) => new History(workload));
  private readonly loops: Promise<void>[] = [];
  private isClosed = false;

  static async start(opened: Opened, rig: Rig, seed: number): Promise<Clients> {
    const pathOf = await openRoutes(opened, rig, CLIENT_MACHINES, PORT);
    const clients = opened.keep(new Clients());
    for (const history of clients.histories) {
      for (const machine of CLIENT_MACHINES) {
        const paths = rig.hosts.map((host) => pathOf(machine, host));
        for (const timeoutMs of REPLY_TIMEOUTS_MS) {
          const name = `client ${clients.loops.length} on ${machine.ip}`;
          clients.loops.push(clients.loop(history, name, new Draws(seed, name), paths, timeoutMs));
        }
      }
    }
    return clients;
  }

  /** Waits until every workload has had a reply to a write that is sent from now on. */
  async served(): Promise<void> {
    const waits = this.histories.map(({ operations, workload }) => {
      const first = operations.length;
      const isServed = () =>
        operations
          .slice(first)
          .some((one) => one.kind === 'add' && one.outcome.status === 'replied');
      return until(isServed, { intervalMs: 50, describe: () => `a write of ${workload.name}` });
    });
    await Promise.all(waits);
  }

  /** Stops the clients, reads the final state from the master, and checks the histories. */
  async check(master: Host): Promise<Report[]> {
    await this.close();
    for (const history of this.histories) {
      const readsFinalState = async () => {
        const connection = await master.process.connect();
        const final = history.beginFinal(now());
        const replies = await exchange(connection, pipelineOf(final), FINAL_TIMEOUT_MS);
        if (replies) history.end(final, replies, now());
        connection.close();
        return final.outcome.status === 'replied';
      };
      await until(readsFinalState, { intervalMs: 100 });
    }
    return this.histories.map((history) => history.check());
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all(this.loops);
  }

  private async loop(
    history: History,
    name: string,
    random: Random,
    paths: readonly string[],
    timeoutMs: number,
  ): Promise<void> {
    while (!this.isClosed) {
      const connection = await connectTo(random.pick(paths));
      const role = await exchange(connection, [['ROLE']], ROLE_TIMEOUT_MS);
      let isUsable = role !== undefined && saysMaster(role[0]);
      while (isUsable && !this.isClosed) {
        const operation = history.begin(name, random, now());
        const replies = await exchange(connection, pipelineOf(operation), timeoutMs);
        if (replies) history.end(operation, replies, now());
        isUsable = operation.outcome.status === 'replied';
        await sleep(random.below(MAX_PAUSE_MS));
      }
      connection.close();
      await sleep(random.below(MAX_PAUSE_MS));
    }
  }
}
