/** `respd/test`: handles to servers in other threads and processes. Importing it loads no server code. */
import { clusterHandle, sentinelsHandle } from '../library/remote/deployment-handles.js';
import { currentDescriptor } from '../library/remote/descriptor.js';
import { serverHandle } from '../library/remote/handle.js';
import type { TestCluster, TestSentinels, TestServer } from '../library/remote/types.js';

export { spawnCluster, spawnSentinels, spawnServer } from '../library/remote/spawn.js';

/** The server of `respd run`, `respd/vitest`, `respd/jest`, `respd/node-test` or `setupTestServer`. */
export const server: TestServer = serverHandle(currentDescriptor);

/** Returns a handle to the cluster of `respd run --cluster`. */
export function currentCluster(): TestCluster {
  const descriptor = currentDescriptor();
  if (descriptor.nodes === undefined || descriptor.masterName !== undefined)
    throw new Error('This test has no cluster. Start it with: respd run --cluster -- COMMAND');
  return clusterHandle(descriptor);
}

/** Returns a handle to the deployment of `respd run --sentinels`. */
export function currentSentinels(): TestSentinels {
  const descriptor = currentDescriptor();
  if (descriptor.masterName === undefined)
    throw new Error('This test has no Sentinels. Start it with: respd run --sentinels -- COMMAND');
  return sentinelsHandle(descriptor);
}
