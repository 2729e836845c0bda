/**
 * Jest's `globalSetup: 'respd/jest'`: starts one server for all tests, with the options in
 * `testEnvironmentOptions: { respd }`, and sets the environment variables. If `setupFiles` includes
 * `respd/jest/worker`, it starts one server per worker. Jest's workers keep no state between test files, so all
 * servers run in one thread of the main process, and end with it.
 */
import type { CreateServerOptions } from '../../library/own-options.js';
import { createSibling } from '../remote/connection.js';
import { beginRun } from '../remote/connection-guard.js';
import { addFirstSetup, GlobalServer } from './global-server.js';

/** The part of Jest's `ProjectConfig` that the setup uses. */
interface ProjectConfig {
  readonly setupFiles?: readonly string[];
  readonly testEnvironmentOptions?: { readonly respd?: CreateServerOptions };
}

/** In watch mode, and with several projects, the setup runs repeatedly. */
let server: GlobalServer | undefined;

/** A project's own global setup can call this function, and should pass on both of its arguments. */
export default async function setup(
  { maxWorkers = 1 }: { readonly maxWorkers?: number } = {},
  { setupFiles, testEnvironmentOptions }: ProjectConfig = {},
): Promise<void> {
  const { env } = process;
  const isPerWorker = setupFiles?.some((path) => path.endsWith('jest-worker.cjs')) ?? false;
  // Another copy of respd, as in a monorepo, may have started the server.
  if (server === undefined && env['RESPD_WORKER_1'] === undefined) {
    server = new GlobalServer(testEnvironmentOptions?.respd, isPerWorker);
    process.once('exit', () => server!.endRun());
  }
  const json = server ? JSON.stringify(await server.prepare()) : env['RESPD_WORKER_1']!;
  if (json !== env['RESPD_WORKER_1']) {
    for (const name of Object.keys(env)) if (/^RESPD_WORKER_\d+$/.test(name)) delete env[name];
    env['RESPD_WORKER_1'] = json;
  }
  const first = JSON.parse(json);
  for (let worker = 2; isPerWorker && worker <= maxWorkers; worker++)
    env[`RESPD_WORKER_${worker}`] ??= JSON.stringify((await createSibling(first)).descriptor);
  if (server === undefined) beginRun(first);
  addFirstSetup(setupFiles);
}
