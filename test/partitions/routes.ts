/** Lets the test process connect from addresses of the private network, through relay.mjs. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Opened } from '../support/opened.js';
import type { Hosts } from './network.js';
import type { Rig } from './rig.js';

export const RELAY = fileURLToPath(new URL('relay.mjs', import.meta.url));

/** @returns a function that names the Unix socket which leads from a machine to `port` of a host */
export async function openRoutes(opened: Opened, rig: Rig, machines: Hosts, port: number) {
  const dir = opened.folder();
  const pathOf = (from: Hosts[number], to: Hosts[number]) => join(dir, `${from.ip}-${to.ip}`);
  const routes = machines.flatMap((from) =>
    rig.hosts.map((to) => ({ path: pathOf(from, to), localAddress: from.ip, host: to.ip, port })),
  );
  const [program, ...args] = [...rig.network.enter, process.execPath, RELAY];
  const relay = spawn(program, [...args, JSON.stringify(routes)]);
  opened.keep({ close: () => relay.stdin.end() });
  await once(relay.stdout, 'data');
  return pathOf;
}
