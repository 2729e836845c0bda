/** Whole servers on a simulated clock and network, which a test drives step by step. */
import { expect, onTestFinished } from 'vitest';
import { Layout } from '../simulation/cluster/layout.js';
import { Caller } from '../simulation/cluster/servers/caller.js';
import { ClusterServer } from '../simulation/cluster/servers/cluster-server.js';
import { Network } from '../simulation/network.js';
import type { WholeServer } from '../simulation/whole-server.js';
import { World } from '../simulation/world.js';

export const HISTORY = {
  'replica-refuse-empty-master': 'history',
  'repl-diskless-sync-delay': 0,
} as const;

export function simulation(size: number) {
  const world = new World(1);
  const network = new Network(world);
  const hosts = Array.from({ length: size }, (_, i) => world.host(`n${i + 1}`));
  const client = world.host('client');
  onTestFinished(() => expect(world.failure).toBeUndefined());
  const pass = (seconds: number) => world.run(world.nowUs + seconds * 1e6);
  async function ask({ host }: WholeServer, ...lines: string[]) {
    let text = '';
    const caller = new Caller(network, client);
    for (const line of lines)
      caller.call(host.address, line.split(' '), (got) => (text = String(got)));
    await pass(0.2);
    return text;
  }
  /** The master has a write before its replica can connect. */
  async function restart(server: WholeServer) {
    server.dies(false);
    await pass(0.1);
    server.start();
    await pass(0.01);
    await ask(server, 'SET {b}new 1');
    await pass(3);
  }
  return { world, network, hosts, pass, ask, restart };
}

/** Three masters, followed by their replicas in turn. The first master has the key `b`. */
export async function cluster(size = 4, directives = {}) {
  const rig = simulation(size);
  const layout = new Layout(rig.hosts, 3);
  const servers = rig.hosts.map((host) => new ClusterServer(rig.network, host, layout));
  const [master, other, , replica] = servers;
  for (const server of servers) {
    Object.assign(
      server.directives,
      HISTORY,
      { appendonly: false, 'repl-timeout': 60 },
      directives,
    );
    server.start();
  }
  await rig.pass(3);
  await rig.ask(master, 'SET b kept');
  return { ...rig, master, other, replica, servers };
}
