/** `setupTestServer`: the setup for runners that load a module into each test process, such as node:test. */
import { threadId } from 'node:worker_threads';
import { setVariables } from '../environment.js';
import type { CreateServerOptions } from '../own-options.js';
import { startControlled } from './controlled-server.js';
import { testVariables } from './protocol.js';

/**
 * Starts a server for the tests of this process, sets REDIS_URL and the related variables, and connects the
 * handle of `respd/test` to it. The server ends with the process.
 * @throws the errors of `createServer`
 */
export async function setupTestServer(options: CreateServerOptions = {}): Promise<void> {
  // A process or thread that a test starts inherits `--import`, and must use the test's server. A test file
  // that the runner starts needs its own; node:test marks it with NODE_TEST_CONTEXT.
  const context = process.env['NODE_TEST_CONTEXT'] ?? 'main';
  const thread = `${process.pid}.${threadId}`;
  const [ownerContext, owner] = process.env['RESPD_TEST_OWNER']?.split(' ') ?? [];
  if (ownerContext === context && owner !== thread) return;
  const { descriptor } = await startControlled(options);
  setVariables({ ...testVariables(descriptor), RESPD_TEST_OWNER: `${context} ${thread}` });
}
