/**
 * Applies faults to a master and two replicas, and plays a careless operator, who promotes any member
 * however far it lags. The seed fixes the faults, their victims and their lengths.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../differential/random.js';
import { infoField } from '../support/info.js';
import { run } from '../support/resp-client.js';
import { until } from '../support/wait.js';
import { CLIENT_MACHINES } from './clients.js';
import { type Host, PORT } from './host.js';
import { between, packets } from './network.js';
import type { Rig } from './rig.js';

/** These leave every server's memory intact. */
export const INTERRUPTIONS = [
  'isolated master',
  'isolated replica',
  'one-way cut',
  'pause',
] as const;
const RESTARTS = ['restart', 'restart with an empty disk'] as const;
/** Every group survives these. */
export const SINGLE_FAULTS = [...INTERRUPTIONS, ...RESTARTS, 'promotion'] as const;
/** These end two or three processes, which only a durable group survives. */
export const OUTAGES = [
  'crash of two',
  'crash of all',
  'crash of all, and two return',
  'shutdown of all, and two return',
  'restart of the master while a replica is down',
] as const;
type Outage = (typeof OUTAGES)[number];
export type Fault = (typeof SINGLE_FAULTS)[number] | Outage;

export const isOutage = (fault: Fault): fault is Outage => OUTAGES.includes(fault as Outage);

/** During these faults, the operator can also promote or repoint the victim. */
const VICTIM_OBEYS: readonly Fault[] = ['isolated replica', 'one-way cut', 'promotion'];
const MAX_REACTION_MS = 500;
/** Some faults end before the servers' timeouts, and some after. */
const FAULT_MS = [500, 2800] as const;
/** The chance that the operator leaves several masters, or an unfinished sync, to the next fault. */
const NEGLECT = 0.25;
/** The chance that the last member to return from an outage has lost its disk. */
const DISK_LOSS = 0.3;

export class Nemesis {
  /** The member that the operator has chosen last. */
  master: Host;
  readonly events: string[] = [];

  /** @param failovers the chance that the operator promotes a member during a fault */
  constructor(
    private readonly rig: Rig,
    private readonly random: Random,
    private readonly failovers: number,
  ) {
    this.master = rig.hosts[0];
  }

  async apply(fault: Fault): Promise<void> {
    const { random } = this;
    const end = await (isOutage(fault) ? this.beginOutage(fault) : this.beginSingle(fault));
    await sleep(random.between(...FAULT_MS));
    this.note('end of the fault');
    await end();
    if (!random.chance(NEGLECT)) await this.recover(1);
  }

  /** Leaves one master, and waits until so many replicas have confirmed a write. */
  async recover(replicas: 1 | 2, ...down: Host[]): Promise<void> {
    const { master, rig } = this;
    await this.promote(master, rig.except(master, ...down));
    const isConfirmed = async () => {
      const client = await master.process.connect();
      try {
        if ((await run(client, 'SET probe 1')) !== '+OK') return false;
        return Number((await run(client, `WAIT ${replicas} 500`)).slice(1)) >= replicas;
      } finally {
        client.close();
      }
    };
    // A master may close a connection whose write it cannot confirm.
    await until(() => isConfirmed().catch(() => false), {
      intervalMs: 50,
      describe: () => `${replicas} replicas to confirm a write on ${master.ip}`,
    });
  }

  /** @returns a function that ends the fault */
  private async beginSingle(fault: Fault): Promise<() => unknown> {
    const { random, rig } = this;
    const victim = this.victimOf(fault);
    this.note(`${fault}: ${victim.ip}`);
    const end = await this.hit(fault, victim);
    await sleep(random.below(MAX_REACTION_MS));
    if (fault === 'promotion' || random.chance(this.failovers)) {
      const reachable = VICTIM_OBEYS.includes(fault) ? rig.hosts : rig.except(victim);
      const [chosen, ...others] = random.shuffled(reachable);
      await this.promote(chosen, others.slice(0, random.between(1, others.length)));
    }
    return end;
  }

  /** Where two members are back before the third, they must serve without it. */
  private async beginOutage(fault: Outage): Promise<() => unknown> {
    const { master, random, rig } = this;
    const end = (hosts: Host[], signal?: NodeJS.Signals) => {
      this.note(`${fault}: ${signal ?? 'SIGKILL'} to ${hosts.map(({ ip }) => ip)}`);
      return Promise.all(hosts.map((host) => host.process.kill(signal)));
    };
    if (fault === 'crash of two' || fault === 'crash of all') {
      // All disks return, so it may also hit a sync, or several masters.
      const victims = random.shuffled(rig.hosts).slice(fault === 'crash of two' ? 1 : 0);
      await end(victims);
      return () => this.restart(...victims);
    }
    await this.untilAllIntact();
    const isStaggered = fault === 'restart of the master while a replica is down';
    const last = random.pick(isStaggered ? rig.except(master) : rig.hosts);
    if (isStaggered) {
      await end([last]);
      await sleep(random.below(MAX_REACTION_MS));
      await end([master], random.pick(['SIGKILL', 'SIGTERM'] as const));
    } else await end(rig.hosts, fault === 'crash of all, and two return' ? 'SIGKILL' : 'SIGTERM');
    await this.restart(...(isStaggered ? [master] : rig.except(last)));
    if (last === master || random.chance(this.failovers))
      this.master = random.pick(rig.except(last));
    await this.recover(1, last);
    if (random.chance(DISK_LOSS)) {
      this.note(`${last.ip} loses its disk`);
      last.emptyDisk();
    }
    return () => this.restart(last);
  }

  private restart(...hosts: Host[]): Promise<unknown> {
    const { master } = this;
    const roleOf = (host: Host) => (host === master ? [] : ['--replicaof', master.ip, `${PORT}`]);
    return Promise.all(hosts.map((host) => host.start(...roleOf(host))));
  }

  private victimOf(fault: Fault): Host {
    const { master, random, rig } = this;
    const isMaster =
      fault === 'isolated master' || (fault !== 'isolated replica' && random.chance(0.5));
    return isMaster ? master : random.pick(rig.except(master));
  }

  /** Gives the time by both clocks: that of the servers' logs, and that of the histories. */
  private note(event: string): void {
    this.events.push(`${new Date().toISOString()} ${Math.round(performance.now())} ${event}`);
  }

  /** @returns a function that ends the fault */
  private async hit(fault: Fault, victim: Host): Promise<() => unknown> {
    const { random, rig } = this;
    const [near, far] = random.shuffled(CLIENT_MACHINES);
    const others = rig.except(victim);
    switch (fault) {
      case 'isolated master':
      case 'isolated replica':
        rig.network.drop(between([victim, near], [...others, far]));
        return () => rig.network.heal();
      case 'one-way cut': {
        const peers = random.shuffled([...others, far]).slice(0, random.between(2, 3));
        rig.network.drop([random.pick([packets([victim], peers), packets(peers, [victim])])]);
        return () => rig.network.heal();
      }
      case 'pause':
        return victim.freeze();
      case 'promotion':
        return () => {};
      default: {
        await this.untilAllIntact();
        await victim.close();
        if (fault === 'restart with an empty disk') victim.emptyDisk();
        const role = victim === this.master ? [] : ['--replicaof', this.master.ip, `${PORT}`];
        return () => victim.start(...role);
      }
    }
  }

  /** A member may lose writes, or stay away from the others' start, only while those are intact. */
  private async untilAllIntact(): Promise<void> {
    await this.recover(2);
    for (const host of this.rig.hosts) {
      const isIntact = async () =>
        infoField(await host.text('INFO replication'), 'group_intact') === '1';
      await until(isIntact, { intervalMs: 50, describe: () => `${host.ip} to be intact` });
    }
  }

  private async promote(master: Host, followers: readonly Host[]): Promise<void> {
    this.note(`${master.ip} is to be the master of ${followers.map(({ ip }) => ip)}`);
    this.master = master;
    await master.until('REPLICAOF NO ONE', '+OK');
    for (const host of followers) await host.until(`REPLICAOF ${master.ip} ${PORT}`, '+OK');
  }
}
