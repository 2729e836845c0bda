/** `globalSetup: 'respd/vitest'`: one server for all tests, at REDIS_URL. */
import { createServer } from '../library/create-server.js';

export async function setup(): Promise<() => Promise<void>> {
  const server = await createServer({ keepsProcess: false });
  process.env['REDIS_URL'] = server.url;
  return () => server.close();
}
