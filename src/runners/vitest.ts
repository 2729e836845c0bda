/** vitest's `globalSetup: 'respd/vitest'`: starts one server for all tests, and sets REDIS_URL. */
import { createServer } from '../library/create-server.js';

export async function setup(): Promise<() => Promise<void>> {
  const server = await createServer({ keepsProcess: false });
  process.env['REDIS_URL'] = server.url;
  return () => server.close();
}
