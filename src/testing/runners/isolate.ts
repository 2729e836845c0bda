/**
 * `respd/isolate`: a setup file for vitest and node:test that gives each test file a new server. The host of
 * `respd/vitest` or `respd run` starts it, so the file loads no server code.
 */
import { isolate } from './start.js';

await isolate();
