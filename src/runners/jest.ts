/**
 * `globalSetup: 'respd/jest'`: one server for all tests, at REDIS_URL; with `respd/jest/worker` among the
 * `setupFiles`, one for each worker. They end with Jest. Its workers keep nothing from one test file to the next, so
 * all servers are in the main process.
 */
import { createServer } from '../library/create-server.js';

export default async function setup(
  { maxWorkers }: { readonly maxWorkers: number },
  { setupFiles }: { readonly setupFiles: readonly string[] },
): Promise<void> {
  const count = setupFiles.some((path) => path.endsWith('jest-worker.cjs')) ? maxWorkers : 1;
  for (let worker = 1; worker <= count; worker++) {
    // In watch mode this runs again and again.
    process.env[`RESPD_URL_${worker}`] ??= (await createServer({ keepsProcess: false })).url;
  }
  process.env['REDIS_URL'] = process.env['RESPD_URL_1'];
}
