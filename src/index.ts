/**
 * respd as a library: a server inside your own process, for tests and tools.
 *
 *     import { createServer } from 'respd';
 *     const server = await createServer({ port: 0 });
 *     // … connect any Redis client to server.url …
 *     await server.close();
 *
 * Every server has data, clock and log of its own; a process can hold many.
 */

export { createServer } from './library/create-server.js';
export { createCluster } from './library/deployments/cluster.js';
export { createSentinels } from './library/deployments/sentinels.js';
export type {
  CreateClusterOptions,
  CreateSentinelsOptions,
  RespdCluster,
  RespdNode,
  RespdSentinels,
  SlotMove,
} from './library/deployments/types.js';
export type { CreateServerOptions } from './library/own-options.js';
export type { Fault, RespdServer, Snapshot } from './library/server-types.js';
export { ConfigError } from './server/config/config-error.js';
export type { DirectiveOptions } from './server/config/directives/index.js';
export { ListenError } from './server/network/listeners.js';
export { TlsConfigError } from './server/network/tls/pem-files.js';
export { LoadError } from './server/persistence/loading/data-loader.js';
