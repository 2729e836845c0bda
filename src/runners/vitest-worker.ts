/**
 * vitest's `setupFiles: 'respd/vitest/worker'`: starts one server per worker, and sets REDIS_URL. The server
 * ends with the worker.
 */
import { createServer } from '../library/create-server.js';

/** A worker runs this module once per test file, so the URL is cached in a global. */
const worker = globalThis as { respdUrl?: string };
worker.respdUrl ??= (await createServer({ keepsProcess: false })).url;
process.env['REDIS_URL'] = worker.respdUrl;
