/**
 * Jest's `setupFiles: ['respd/jest/worker']`: sets the environment variables to this worker's server, which
 * jest.ts has started.
 */

import { useServerForFile } from './jest-sandbox.js';

const descriptor = process.env[`RESPD_WORKER_${process.env['JEST_WORKER_ID']}`];
if (descriptor === undefined)
  throw new Error(
    "respd/jest/worker needs globalSetup: 'respd/jest', or a global setup that passes both of its arguments to it.",
  );
useServerForFile(JSON.parse(descriptor));
