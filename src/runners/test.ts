/** `respd/test`: the handle to the server that the runner's setup has started. */
import { handle } from '../library/remote/handle.js';
import type { TestServer } from '../library/remote/types.js';

/** The server of `respd/vitest`, `respd/jest`, `respd/node-test` or `setupTestServer`. */
export const server: TestServer = handle;
