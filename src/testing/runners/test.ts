/** `respd/test`: handles to servers in other threads and processes. Importing it loads no server code. */

import { SETUP_SERVER } from '../../library/helpers/moved-date.js';
import { guardConnections } from '../remote/connection-guard.js';
import { clusterHandle, groupHandle, sentinelsHandle } from '../remote/deployment-handles.js';
import { currentDescriptor, descriptorOfSetup } from '../remote/descriptor.js';
import { serverHandle } from '../remote/handle.js';
import type { TestCluster, TestGroup, TestSentinels, TestServer } from '../remote/types.js';

export { spawnCluster, spawnGroup, spawnSentinels, spawnServer } from '../remote/spawn.js';
export type { TestCluster, TestGroup, TestSentinels, TestServer };

if (descriptorOfSetup() !== undefined) guardConnections();

/** The server of `respd run`, `respd/vitest`, `respd/jest`, `respd/node-test` or `setupTestServer`. */
export const server: TestServer = serverHandle(currentDescriptor, SETUP_SERVER);

let cluster: TestCluster | undefined;
let group: TestGroup | undefined;
let sentinels: TestSentinels | undefined;

/** Returns the handle to the cluster of `respd run --cluster`. */
export function currentCluster(): TestCluster {
  const descriptor = currentDescriptor();
  if (descriptor.nodes === undefined || descriptor.masterName !== undefined)
    throw notStarted('cluster', '--cluster');
  cluster ??= clusterHandle(descriptor, SETUP_SERVER);
  return cluster;
}

/** Returns the handle to the synchronous group of `respd run --group`. */
export function currentGroup(): TestGroup {
  const descriptor = currentDescriptor();
  if (!descriptor.isGroup) throw notStarted('group', '--group');
  group ??= groupHandle(descriptor, SETUP_SERVER);
  return group;
}

/** Returns the handle to the deployment of `respd run --sentinels`. */
export function currentSentinels(): TestSentinels {
  const descriptor = currentDescriptor();
  if (descriptor.masterName === undefined || descriptor.isGroup)
    throw notStarted('Sentinels', '--sentinels');
  sentinels ??= sentinelsHandle(descriptor, SETUP_SERVER);
  return sentinels;
}

function notStarted(what: string, option: string): Error {
  return new Error(
    `This test has no ${what}. Start the runner with \`respd run ${option} -- COMMAND\`, and remove ` +
      'respd/vitest, respd/jest or respd/node-test from its configuration: they start a single server.',
  );
}
