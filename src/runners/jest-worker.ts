/** `setupFiles: ['respd/jest/worker']`: REDIS_URL names the server of this worker (jest.ts). */
import { env } from 'node:process';

const url = env[`RESPD_URL_${env['JEST_WORKER_ID']}`];
if (url === undefined) throw new Error("respd/jest/worker needs globalSetup: 'respd/jest'.");
env['REDIS_URL'] = url;
