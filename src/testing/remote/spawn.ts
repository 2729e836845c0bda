/** `spawnServer` and the other `spawn…` functions: hosts in threads of their own, and the handles to them. */

import type {
  CreateClusterOptions,
  CreateGroupOptions,
  CreateSentinelsOptions,
} from '../../library/deployments/types.js';
import { takeDateBack } from '../../library/helpers/moved-date.js';
import type { CreateServerOptions } from '../../library/own-options.js';
import { inspectAs, shownAddresses } from '../../library/summaries.js';
import { markOwnPorts } from '../../platform/connect-hooks.js';
import { clusterHandle, groupHandle, sentinelsHandle } from './deployment-handles.js';
import { clientPorts, type Hosted } from './descriptor.js';
import { serverHandle } from './handle.js';
import { startThread } from './thread.js';
import type { SpawnedCluster, SpawnedGroup, SpawnedSentinels, SpawnedServer } from './types.js';

/**
 * Like `createServer`, but the server runs in a thread of its own, so it answers while this one is busy or
 * waits for a child process. Its methods return promises.
 */
export async function spawnServer(options: CreateServerOptions = {}): Promise<SpawnedServer> {
  return closableHandle(await startThread({ kind: 'server', options }));
}

export function closableHandle(hosted: Hosted): SpawnedServer {
  const handle = { ...serverHandle(() => hosted.descriptor, hosted), ...lifetimeOf(hosted) };
  return inspectAs(handle, 'SpawnedServer', () => shownAddresses(hosted.descriptor));
}

/** Until it is closed, the guard of a runner's setup lets tests connect to the server. */
function lifetimeOf(hosted: Hosted): Pick<SpawnedServer, 'close' | typeof Symbol.asyncDispose> {
  const ports = clientPorts(hosted.descriptor);
  markOwnPorts(ports);
  const close = () => {
    markOwnPorts(ports, false);
    takeDateBack(hosted);
    return hosted.close();
  };
  return { close, [Symbol.asyncDispose]: close };
}

/** Like `createCluster`, in a thread of its own. */
export async function spawnCluster(options: CreateClusterOptions = {}): Promise<SpawnedCluster> {
  const hosted = await startThread({ kind: 'cluster', options });
  return Object.assign(clusterHandle(hosted.descriptor, hosted), lifetimeOf(hosted));
}

/** Like `createGroup`, in a thread of its own. */
export async function spawnGroup(options: CreateGroupOptions = {}): Promise<SpawnedGroup> {
  const hosted = await startThread({ kind: 'group', options });
  return Object.assign(groupHandle(hosted.descriptor, hosted), lifetimeOf(hosted));
}

/** Like `createSentinels`, in a thread of its own. */
export async function spawnSentinels(
  options: CreateSentinelsOptions = {},
): Promise<SpawnedSentinels> {
  const hosted = await startThread({ kind: 'sentinels', options });
  return Object.assign(sentinelsHandle(hosted.descriptor, hosted), lifetimeOf(hosted));
}
