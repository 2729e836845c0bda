/**
 * vitest's `setupFiles: 'respd/vitest/worker'`: starts one server per worker, with the options in
 * `provide: { respd }`, and sets the environment variables. The server ends with the worker.
 */
import type { CreateServerOptions } from '../library/own-options.js';
import type { Hosted } from '../library/remote/descriptor.js';
import { setVariables, startForRunner, testVariables } from './start.js';

const worker = globalThis as {
  /** A worker runs this module once per test file, so the server is cached in a global. */
  respdServer?: Hosted;
  /** The values of vitest's `inject`. respd does not depend on vitest, so it cannot import that function. */
  __vitest_worker__?: { providedContext: { respd?: CreateServerOptions } };
};
const options = worker.__vitest_worker__?.providedContext.respd;
worker.respdServer ??= await startForRunner(options, { isBesideTests: true, isPerWorker: true });
setVariables(testVariables(worker.respdServer.descriptor));
