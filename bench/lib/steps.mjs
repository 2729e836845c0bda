/**
 * Counts the steps of every command on values of 100, 1,000 and 10,000 elements, and prints them as
 * JSON. test/protocol/growth.long.ts checks them against the documented complexity.
 *
 * A step is one execution of a block of respd's code, as counted by V8's block coverage, so the
 * machine's load has no effect. A native call, such as a buffer copy, counts as one step.
 *
 *     node bench/lib/steps.mjs dist/index.js
 */
import { Session } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import {
  declarationsOf,
  familiesOf,
  fillRequests,
  growsWithValue,
  OWN_KEY,
  requestOf,
  titleOf,
} from './data-cases.mjs';
import { DATA_SETS } from './data-sets.mjs';

const SIZES = [100, 1000, 10_000].map((count) => ({ count, bytes: 10 * count }));

const library = pathToFileURL(process.argv[2]);
const folder = new URL('.', library).href;
const session = new Session();
session.connect();
session.post('Profiler.enable');
// Only code that is compiled from now on has counters.
session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
const { createServer } = await import(library.href);
const server = await createServer({ port: 0 });

/** Steps since the last call. A same-thread inspector session replies synchronously. */
function takeSteps() {
  let steps = 0;
  session.post('Profiler.takePreciseCoverage', (error, coverage) => {
    if (error) throw error;
    for (const { url, functions } of coverage.result) {
      if (!url.startsWith(folder)) continue;
      for (const { ranges } of functions) for (const { count } of ranges) steps += count;
    }
  });
  return steps;
}

/**
 * @param {string[]} request
 * @returns {number | undefined} undefined if the server rejects the request
 */
function stepsOf(request) {
  // Reset the keys only when necessary, because collecting coverage is slow.
  if (request.includes(OWN_KEY) || request.includes('to')) {
    server.call('DEL', 'to');
    server.call('COPY', 'a', OWN_KEY, 'REPLACE');
    takeSteps();
  }
  try {
    server.call(...request);
    return takeSteps();
  } catch {
    takeSteps();
    return undefined;
  }
}

const commands = declarationsOf(server.call('COMMAND'), server.call('COMMAND', 'DOCS'));
const rows = Object.keys(DATA_SETS).flatMap((family) => {
  const cases = commands
    .filter((command) => familiesOf(command).includes(family))
    .flatMap((command) => {
      const [few, all] = /** @type {const} */ (['few', 'all']).map((reach) => ({
        title: `${titleOf(command, family)} (${reach})`,
        complexity: command.complexity,
        mayGrow: reach === 'all' || growsWithValue(command.complexity),
        requests: SIZES.map((size) => requestOf(command, family, size, reach)),
        steps: /** @type {number[]} */ ([]),
      }));
      return few.requests[0].join() === all.requests[0].join() ? [few] : [few, all];
    });
  for (const [i, size] of SIZES.entries()) {
    for (const request of fillRequests(family, size)) server.call(...request);
    takeSteps();
    for (const { requests, steps } of cases) {
      const counted = stepsOf(requests[i]);
      if (counted !== undefined) steps.push(counted);
    }
  }
  return cases
    .filter(({ steps }) => steps.length === SIZES.length)
    .map(({ requests, ...row }) => row);
});
await server.close();
console.log(JSON.stringify(rows));
