/**
 * Jest's `setupFiles: ['respd/jest/worker']`: sets the environment variables to this worker's server, which
 * jest.ts has started.
 */

import { testVariables } from '../library/remote/descriptor.js';
import { setFileVariables } from './jest-sandbox.js';

const descriptor = process.env[`RESPD_WORKER_${process.env['JEST_WORKER_ID']}`];
if (descriptor === undefined) throw new Error("respd/jest/worker needs globalSetup: 'respd/jest'.");
setFileVariables(testVariables(JSON.parse(descriptor)));
