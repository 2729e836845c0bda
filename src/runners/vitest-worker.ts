/** `setupFiles: 'respd/vitest/worker'`: a server for each worker, at REDIS_URL. It ends with the worker. */
import { createServer } from '../library/create-server.js';

/** A worker runs this anew for each of its test files. */
const worker = globalThis as { respdUrl?: string };
worker.respdUrl ??= (await createServer({ keepsProcess: false })).url;
process.env['REDIS_URL'] = worker.respdUrl;
