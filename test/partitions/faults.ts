/**
 * The faults of a deployment. Where service can return while a fault lasts, the fault
 * ends only after it has. Kills, freezes and restarts hit a data server, and cuts hit its Sentinel too.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { Random } from '../differential/random.js';
import { until } from '../support/wait.js';
import { APPLICATION_MACHINE } from './applications.js';
import type { Deployment, Machine, Setup } from './deployment.js';
import { type Host, PORT } from './host.js';
import { between, packets } from './network.js';

/** The roles when the fault begins. The seed chooses which replica is which. */
export interface Roles {
  readonly master: Machine;
  readonly replica: Machine;
  readonly other: Machine;
}

export interface Fault {
  readonly name: string;
  /** Whose server process it ends. */
  readonly kills?: readonly (keyof Roles)[];
  /** Whether a group must wait for the end of the fault or for an operator, unlike a plain master. */
  readonly stopsGroup?: boolean;
  /** The server stays, so such a fault comes last. */
  readonly addsServer?: boolean;
  /** Whether Redis's Sentinels lack it. */
  readonly needsRespd?: boolean;
  /** What it needs to choose the master. Most faults suit both. */
  readonly only?: 'Sentinels' | 'election';
  readonly run: (deployment: Deployment, roles: Roles) => Promise<void>;
}

type Run = (deployment: Deployment, victim: Machine) => Promise<void>;

const LAG_MS = 500;
const UNNOTICED_MS = 20_000;
const hostsOf = ({ server, sentinel }: Machine): Host[] => [...new Set([server, sentinel])];

function kill(disk: 'kept' | 'lost'): Run {
  return async (deployment, victim) => {
    await victim.server.close();
    if (disk === 'lost') victim.server.emptyDisk();
    await deployment.outlast(victim);
    await victim.server.start();
  };
}

/** The server must be back before a Sentinel misses it, however slowly it starts. Members notice at once. */
function restart(disk: 'kept' | 'lost'): Run {
  return async (deployment, { server }) => {
    const { elects } = deployment.setup;
    if (!elects) await deployment.setDownAfter(UNNOTICED_MS);
    await server.close();
    if (disk === 'lost') server.emptyDisk();
    await server.start();
    await deployment.settle();
    if (!elects) await deployment.setDownAfter(deployment.downAfterMs);
  };
}

/** As a service manager does it. */
export async function restartGently({ server }: Machine): Promise<void> {
  expect(await server.process.kill('SIGTERM')).toEqual({ code: 0, signal: null });
  await server.start();
}

function cut(matches: (own: Host[], others: Host[]) => string[]): Run {
  return async (deployment, victim) => {
    const { rig } = deployment;
    rig.network.drop(matches(hostsOf(victim), rig.except(...hostsOf(victim))));
    await deployment.outlast(victim);
    rig.network.heal();
  };
}

/** The kernel accepts a frozen server's connections, so no client would try the name's next address. */
async function freeze(deployment: Deployment, victim: Machine): Promise<void> {
  deployment.applications.resolve(victim.server, 'last');
  const resume = victim.server.freeze();
  await deployment.outlast(victim);
  resume();
}

const KILLS: Record<string, Run> = {
  kill: kill('kept'),
  'kill, and loss of the disk': kill('lost'),
  'restart at once': restart('kept'),
  'restart at once, without the disk': restart('lost'),
};

/** The applications still reach both sides of a cut, unless its name says otherwise. */
const INTERRUPTIONS: Record<string, Run> = {
  freeze,
  partition: cut(between),
  'partition, also from clients': cut((own, rest) => between(own, [...rest, APPLICATION_MACHINE])),
  'outgoing packets lost': cut((own, rest) => [packets(own, rest)]),
  'incoming packets lost': cut((own, rest) => [packets(rest, own)]),
};

/** Makes a replica the Sentinels' first choice. */
async function prefer(deployment: Deployment, { server }: Machine): Promise<void> {
  await server.configure('replica-priority 1');
  const isPreferred = new RegExp(` ip ${server.ip} ((?! ip ).)* slave-priority 1 `);
  for (const each of deployment.sentinels) await each.until('SENTINEL REPLICAS m', isPreferred);
}

/** A planned failover to one particular replica. */
export async function handOver(deployment: Deployment, successor: Machine): Promise<void> {
  const master = await deployment.settle();
  if (deployment.setup.elects) {
    if (successor === master) return;
    await master.server.until(`FAILOVER TO ${successor.server.ip} ${PORT}`, '+OK');
    return deployment.outlast(master);
  }
  await prefer(deployment, successor);
  await successor.sentinel.until('SENTINEL FAILOVER m', '+OK');
  await deployment.outlast(master);
  await successor.server.configure('replica-priority 100');
}

async function promoteLagging(deployment: Deployment, { master, replica }: Roles): Promise<void> {
  const { network } = deployment.rig;
  await prefer(deployment, replica);
  network.drop(between([master.server], [replica.server]));
  await sleep(LAG_MS);
  await master.server.close();
  await replica.server.until('ROLE', /^master/);
  await deployment.outlast(master);
  await replica.server.configure('replica-priority 100');
  network.heal();
  await master.server.start();
}

/** Only a group needs a failover. Redis's Sentinels see nothing wrong, so an operator follows the guide. */
async function cutFromReplicas(deployment: Deployment, roles: Roles): Promise<void> {
  const { master, replica, other } = roles;
  const { downAfterMs, rig, setup } = deployment;
  rig.network.drop(between([master.server], [replica.server, other.server]));
  if (!deployment.isGroupAware) await sleep(2 * downAfterMs);
  if (setup.isGroup) {
    if (setup.sentinels) await replica.sentinel.until('SENTINEL FAILOVER m', '+OK');
    await deployment.outlast(master);
  }
  rig.network.heal();
}

/** It lasts until clients have had both a closed connection and NOREPLICAS. */
async function freezeReplicas(deployment: Deployment, { replica, other }: Roles): Promise<void> {
  const resumes = [replica, other].map(({ server }) => server.freeze());
  await sleep(3 * deployment.downAfterMs);
  for (const resume of resumes) resume();
}

/** Sentinels that know about groups must ignore the extra replica's priority. */
async function killBesideOutsider(deployment: Deployment, { master }: Roles): Promise<void> {
  const priority = `replica-priority ${deployment.isGroupAware ? 2 : 0}`;
  await deployment.addServer([`replicaof ${master.server.ip} ${PORT}`, priority]).start();
  await kill('kept')(deployment, await deployment.settle());
}

/** The processes die, but the kernel's cache survives. test/simulation loses unsynced data too. */
function powerCut(masterReturns: 'with the others' | 'last'): Fault['run'] {
  return async (deployment, { master, replica, other }) => {
    // Members have this setting by default, and must keep it.
    const servers = deployment.setup.isGroup ? [] : deployment.rig.servers;
    const start = (...some: Machine[]) =>
      Promise.all(some.flatMap(hostsOf).map((host) => host.start()));
    for (const server of servers) await server.configure('appendfsync always');
    await deployment.applications.served();
    await Promise.all(deployment.machines.flatMap(hostsOf).map((host) => host.close()));
    if (masterReturns === 'last') {
      await start(replica, other);
      const hasTried = ({ sentinel }: Machine) =>
        /\+promoted-slave|-failover-abort/.test(sentinel.process.output);
      if (!deployment.setup.elects)
        await until(() => [replica, other].some(hasTried), { intervalMs: 100 });
      // Two members need no third.
      if (deployment.isGroupAware) await deployment.servedWithout(master);
      await start(master);
    } else await start(master, replica, other);
    await deployment.applications.served();
    for (const server of servers) await server.configure('appendfsync everysec');
  };
}

function planned(...options: string[]): Fault['run'] {
  return async (deployment, { master, replica }) => {
    const request = ['SENTINEL FAILOVER', deployment.name, ...options].join(' ');
    await replica.sentinel.until(request, '+OK');
    await deployment.outlast(master);
  };
}

async function failOver(deployment: Deployment, { master }: Roles): Promise<void> {
  await master.server.until('FAILOVER', '+OK');
  await deployment.outlast(master);
}

const ALL = ['master', 'replica', 'other'] as const;

const FAULTS: readonly Fault[] = [
  ...(['master', 'replica'] as const).flatMap((role) =>
    Object.entries({ ...KILLS, ...INTERRUPTIONS }).map(
      ([name, run]): Fault => ({
        name: `${role}: ${name}`,
        kills: name in KILLS ? [role] : [],
        run(deployment, roles) {
          deployment.applications.resolve(roles[role].server, 'first');
          return run(deployment, roles[role]);
        },
      }),
    ),
  ),
  ...(['master', 'replica'] as const).map(
    (role): Fault => ({
      name: `${role}: restart by SIGTERM`,
      kills: [role],
      only: 'election',
      run: (_, roles) => restartGently(roles[role]),
    }),
  ),
  { name: 'FAILOVER', only: 'election', run: failOver },
  {
    name: 'master: kill, and a lagging replica is promoted',
    kills: ['master'],
    only: 'Sentinels',
    run: promoteLagging,
  },
  {
    name: 'master: kill, beside an extra replica',
    kills: ['master'],
    addsServer: true,
    only: 'Sentinels',
    run: killBesideOutsider,
  },
  { name: 'master: cut from the replicas only', stopsGroup: true, run: cutFromReplicas },
  { name: 'both replicas: freeze', stopsGroup: true, run: freezeReplicas },
  { name: 'power cut', kills: ALL, run: powerCut('with the others') },
  { name: 'power cut, and the master returns last', kills: ALL, run: powerCut('last') },
  { name: 'planned failover', run: planned() },
  {
    name: 'coordinated failover',
    needsRespd: true,
    only: 'Sentinels',
    run: planned('COORDINATED'),
  },
];

export function faultsOf({ elects }: Pick<Setup, 'elects'>): Fault[] {
  return FAULTS.filter(({ only }) => only !== (elects ? 'Sentinels' : 'election'));
}

export const SEED = Number(process.env.SENTINEL_SEED ?? 1);
const CHOSEN = new RegExp(process.env.SENTINEL_FAULTS ?? '');

/** A fault from which the deployment has recovered. */
export interface Episode {
  readonly fault: Fault;
  readonly beganAt: number;
  readonly master: Host;
  readonly hasFailedOver: boolean;
}

export async function castRoles(deployment: Deployment, random: Random): Promise<Roles> {
  const master = await deployment.settle();
  const [replica, other] = random.shuffled(deployment.machines.filter((one) => one !== master));
  return { master, replica, other };
}

/** Runs a fault, and waits for a full recovery. */
export async function apply(fault: Fault, deployment: Deployment, roles: Roles): Promise<Episode> {
  const { master, replica } = roles;
  const beganAt = Date.now();
  deployment.note(`${fault.name} (master ${master.server.ip}, replica ${replica.server.ip})`);
  await fault.run(deployment, roles);
  deployment.note('end of the fault');
  await deployment.settle();
  await deployment.applications.served();
  const next = await deployment.settle();
  return { fault, beganAt, master: next.server, hasFailedOver: next !== master };
}

/** Applies the faults whose names match, in an order that depends on the seed. */
export async function* inTurn(deployment: Deployment, names = CHOSEN): AsyncGenerator<Episode> {
  const random = new Random(SEED);
  const all = faultsOf(deployment.setup);
  const faults = random.shuffled(all.filter(({ addsServer }) => !addsServer));
  for (const fault of [...faults, ...all.filter(({ addsServer }) => addsServer)]) {
    if (!names.test(fault.name) || (fault.needsRespd && deployment.setup.sentinels)) continue;
    yield await apply(fault, deployment, await castRoles(deployment, random));
  }
}
