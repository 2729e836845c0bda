/**
 * Jest's `setupFiles: ['respd/jest/worker']`: sets REDIS_URL to this worker's server, which jest.ts has
 * started.
 */
import { env } from 'node:process';

const url = env[`RESPD_URL_${env['JEST_WORKER_ID']}`];
if (url === undefined) throw new Error("respd/jest/worker needs globalSetup: 'respd/jest'.");
env['REDIS_URL'] = url;
