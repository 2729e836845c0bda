/** `node --import respd/node-test --test`: starts one server per test file, and sets the environment variables. */
import { setupTestServer } from './start.js';

await setupTestServer();
