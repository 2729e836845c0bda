/**
 * respd as a library: Redis-compatible servers, clusters, groups and Sentinel deployments inside your own
 * process, for tests and tools.
 *
 *     import { createServer } from 'respd';
 *     const server = await createServer();
 *     // Connect any Redis client to server.url.
 *     await server.close();
 *
 * Each server has its own data, clock and log, so one process can run many. docs/api.md is the reference for
 * everything exported here.
 */

// ---- A server in this thread

export { createServer } from './library/create-server.js';
export type { CreateServerOptions, DataValue } from './library/own-options.js';
export type {
  AdvanceOptions,
  CallOptions,
  CallReply,
  ClientCounts,
  ExactReply,
  Fault,
  FaultOptions,
  RespdServer,
  Snapshot,
} from './library/server-types.js';
export { type SharedServerOptions, sharedServer } from './library/shared-server.js';

// ---- Clusters, groups and Sentinel deployments in this thread

export { createCluster } from './library/deployments/cluster.js';
export { createGroup } from './library/deployments/elected-group.js';
export { createSentinels } from './library/deployments/sentinels.js';
export type {
  CreateClusterOptions,
  CreateGroupOptions,
  CreateSentinelsOptions,
  RespdCluster,
  RespdGroup,
  RespdNode,
  RespdSentinels,
  SlotMove,
} from './library/deployments/types.js';

// ---- Servers in other threads and processes

export { joinServer } from './testing/remote/join-server.js';
export { setupTestServer } from './testing/remote/setup-test-server.js';
export { spawnCluster, spawnGroup, spawnSentinels, spawnServer } from './testing/remote/spawn.js';
export type {
  Recording,
  SpawnedCluster,
  SpawnedDeployment,
  SpawnedGroup,
  SpawnedNode,
  SpawnedSentinels,
  SpawnedServer,
  TestCluster,
  TestDeployment,
  TestFault,
  TestGroup,
  TestSentinels,
  TestServer,
} from './testing/remote/types.js';

// ---- Errors

export { ConfigError, type ConfigErrorCode } from './server/config/config-error.js';
export { ListenError, LoadError, TlsConfigError } from './server/startup-errors.js';

// ---- The directives of redis.conf

export type { DirectiveOptions } from './server/config/directives/index.js';
