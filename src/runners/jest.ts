/**
 * Jest's `globalSetup: 'respd/jest'`: starts one server for all tests, with the options in
 * `testEnvironmentOptions: { respd }`, and sets the environment variables. If `setupFiles` includes
 * `respd/jest/worker`, it starts one server per worker. Jest's workers keep no state between test files, so all
 * servers run in one thread of the main process, and end with it.
 */
import type { CreateServerOptions } from '../library/own-options.js';
import { createSibling } from '../library/remote/connection.js';
import { setVariables, startForRunner, testVariables } from './start.js';

/** The part of Jest's `ProjectConfig` that the setup uses. */
interface ProjectConfig {
  readonly setupFiles: readonly string[];
  readonly testEnvironmentOptions?: { readonly respd?: CreateServerOptions };
}

export default async function setup(
  { maxWorkers }: { readonly maxWorkers: number },
  { setupFiles, testEnvironmentOptions }: ProjectConfig,
): Promise<void> {
  const isPerWorker = setupFiles.some((path) => path.endsWith('jest-worker.cjs'));
  const layout = { isBesideTests: false, isPerWorker };
  // In watch mode the setup runs repeatedly, so existing servers are reused.
  process.env['RESPD_WORKER_1'] ??= JSON.stringify(
    (await startForRunner(testEnvironmentOptions?.respd, layout)).descriptor,
  );
  const first = JSON.parse(process.env['RESPD_WORKER_1']);
  for (let worker = 2; isPerWorker && worker <= maxWorkers; worker++)
    process.env[`RESPD_WORKER_${worker}`] ??= JSON.stringify(
      (await createSibling(first)).descriptor,
    );
  setVariables(testVariables(first));
}
