/** `respd/test`: handles to servers in other threads and processes. Importing it loads no server code. */
import { currentDescriptor } from '../library/remote/descriptor.js';
import { serverHandle } from '../library/remote/handle.js';
import type { TestServer } from '../library/remote/types.js';

export { spawnCluster, spawnSentinels, spawnServer } from '../library/remote/spawn.js';

/** The server of `respd run`, `respd/vitest`, `respd/jest`, `respd/node-test` or `setupTestServer`. */
export const server: TestServer = serverHandle(currentDescriptor);
