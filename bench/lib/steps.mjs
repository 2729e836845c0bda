/**
 * Counts the steps of every command on values of 100, 1,000 and 10,000 elements, and prints them as
 * JSON. test/commands/growth.long.ts checks them against the documented complexity.
 *
 * A step is one execution of a block of respd's code, as counted by V8's block coverage, so the
 * machine's load has no effect. A native call, such as a buffer copy, counts as one step. WebAssembly
 * has no counters, so the scalar twins of the SIMD kernels run instead.
 *
 *     node bench/lib/steps.mjs dist/index.js
 */
import { Session } from 'node:inspector';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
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
/**
 * The steps of a graph search vary by a factor of two between neighbouring elements, so the figure for a
 * vector set is the mean of several.
 */
const GRAPH_SAMPLES = 8;

process.env.RESPD_SIMD = '0';
// V8's optimized code loses counts, and when it takes over depends on the machine's load.
setFlagsFromString('--no-turbofan --no-maglev');
// With source maps, the library does not use its cached bytecode, which has no counters.
process.setSourceMapsEnabled(true);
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

/**
 * A request names the element in the middle of its size, so a slightly smaller size names another element.
 * @param {string} family @param {typeof SIZES[number]} size
 */
function samplesOf(family, size) {
  const length = family === 'vectorset' ? GRAPH_SAMPLES : 1;
  return Array.from({ length }, (_, i) => ({ ...size, count: size.count - 2 * i }));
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
        requests: SIZES.map((size) =>
          samplesOf(family, size).map((sample) => requestOf(command, family, sample, reach)),
        ),
        steps: /** @type {number[]} */ ([]),
      }));
      return few.requests[0].join() === all.requests[0].join() ? [few] : [few, all];
    });
  for (const [i, size] of SIZES.entries()) {
    for (const request of fillRequests(family, size)) server.call(...request);
    takeSteps();
    for (const { requests, steps } of cases) {
      const counted = requests[i].map(stepsOf).filter((each) => each !== undefined);
      if (counted.length > 0)
        steps.push(Math.round(counted.reduce((a, b) => a + b) / counted.length));
    }
  }
  return cases
    .filter(({ steps }) => steps.length === SIZES.length)
    .map(({ requests, ...row }) => row);
});
await server.close();
console.log(JSON.stringify(rows));
