/**
 * Jest's `globalSetup: 'respd/jest'`: starts one server for all tests, and sets REDIS_URL. If `setupFiles`
 * includes `respd/jest/worker`, it starts one server per worker. Jest's workers keep no state between test
 * files, so all servers run in the main process, and end with it.
 */
import { createServer } from '../library/create-server.js';

export default async function setup(
  { maxWorkers }: { readonly maxWorkers: number },
  { setupFiles }: { readonly setupFiles: readonly string[] },
): Promise<void> {
  const count = setupFiles.some((path) => path.endsWith('jest-worker.cjs')) ? maxWorkers : 1;
  for (let worker = 1; worker <= count; worker++) {
    // In watch mode the setup runs repeatedly, so existing servers are reused.
    process.env[`RESPD_URL_${worker}`] ??= (await createServer({ keepsProcess: false })).url;
  }
  process.env['REDIS_URL'] = process.env['RESPD_URL_1'];
}
