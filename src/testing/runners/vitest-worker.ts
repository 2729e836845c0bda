/**
 * vitest's `setupFiles: 'respd/vitest/worker'`: starts one server per worker, with the options in
 * `provide: { respd }`, and sets the environment variables. The server ends with the worker.
 */
import type { Hosted } from '../remote/descriptor.js';
import { providedByVitest, startForRunner, useServer } from './start.js';

/** A worker runs this module once per test file, so the server is cached in a global. */
const worker = globalThis as { respdServer?: Hosted };
const options = providedByVitest().respd;
worker.respdServer ??= await startForRunner(options, { isBesideTests: true, isPerWorker: true });
useServer(worker.respdServer.descriptor);
