/**
 * The entry point of `npm run bench`, which runs respd side by side with a real redis-server.
 *
 * Absolute numbers are not comparable between machines, or between quiet and busy periods. Ratios
 * measured side by side are.
 */

import { writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { benchAccesses } from './accesses.mjs';
import { benchAppend } from './append.mjs';
import { benchBitmaps } from './bitmaps.mjs';
import { benchBloom } from './bloom.mjs';
import { benchBuilds } from './builds.mjs';
import { benchCluster } from './cluster.mjs';
import { benchClusterSearch } from './cluster-search.mjs';
import { benchCold } from './cold.mjs';
import { benchCompression } from './compression.mjs';
import { benchFailover } from './failover.mjs';
import { benchFirstJobs } from './first-jobs.mjs';
import { benchFirstWrite } from './first-write.mjs';
import { benchFullCache } from './full-cache.mjs';
import { benchFulltext } from './fulltext.mjs';
import { benchGroup } from './group.mjs';
import { benchGrowth } from './growth.mjs';
import { benchHitRates } from './hit-rates.mjs';
import { benchIdle } from './idle.mjs';
import { benchJobs } from './jobs.mjs';
import { benchJson } from './json.mjs';
import { benchKnn } from './knn.mjs';
import { benchLargeValues } from './large-values.mjs';
import { benchLazyFree } from './lazy-free.mjs';
import { chooseTests, GROUPS, USUAL_TESTS } from './lib/command-cases.mjs';
import { MANUAL_MODES, writeManual } from './lib/manual.mjs';
import { machine } from './lib/report.mjs';
import { rivalPrograms } from './lib/rivals.mjs';
import { cleanUpAtEnd, compareWith } from './lib/servers.mjs';
import { benchLibrary } from './library.mjs';
import { benchLoad } from './load.mjs';
import { benchLoadShapes } from './load-shapes.mjs';
import { benchManyKeys } from './many-keys.mjs';
import { benchMembers, benchMemory } from './memory.mjs';
import { benchPauses } from './pauses.mjs';
import { benchPersist } from './persist.mjs';
import { profile } from './profile.mjs';
import { benchReplay } from './replay.mjs';
import { benchSearch } from './search.mjs';
import { benchSeries } from './series.mjs';
import { benchShapes } from './shapes.mjs';
import { benchSlowPaths } from './slow-paths.mjs';
import { benchSmallKeys } from './small-keys.mjs';
import { benchSoak } from './soak.mjs';
import { benchSpec, writeSpecTable } from './spec.mjs';
import { benchSpeed } from './speed.mjs';
import { benchStartup } from './startup.mjs';
import { benchStorm } from './storm.mjs';
import { benchSync } from './sync.mjs';
import { benchTails } from './tails.mjs';
import { benchTestFiles } from './test-files.mjs';
import { benchThreads } from './threads.mjs';
import { benchTraces } from './traces.mjs';
import { benchUpkeep } from './upkeep.mjs';
import { benchVectors } from './vectors.mjs';
import { benchWeb } from './web.mjs';

/**
 * @typedef {object} Options the parsed command line
 * @property {number[]} depths
 * @property {number} rounds
 * @property {number} seconds target duration of one run
 * @property {number} patience the most seconds for the paired rounds of one ratio
 * @property {number | undefined} requests instead of `seconds`
 * @property {number | undefined} keys
 * @property {number} scale multiplies `maxmemory` and the data of full-cache, traces and load-shapes
 * @property {number} minutes the duration of soak
 * @property {number} maxmemoryMb
 * @property {number} seed for shapes and group
 * @property {number} rateMb what soak writes per second
 * @property {string | undefined} checkout of redis-benchmarks-specification
 * @property {string | undefined} earlier a build of respd
 * @property {string | undefined} later
 * @property {string[]} rivals the programs to compare with
 */
/** @typedef {{ name: string, broken: string[] }} Result `broken` lists the missed goals */

/**
 * The benchmarks other than CPU per request. Each runs once for each server that respd is compared
 * with, except those in RUN_ONCE.
 * @type {Record<string, (options: Options) => Promise<Result>>}
 */
const MODES = {
  spec: benchSpec,
  jobs: benchJobs,
  'first-jobs': benchFirstJobs,
  cold: benchCold,
  json: benchJson,
  accesses: benchAccesses,
  'large-values': benchLargeValues,
  growth: benchGrowth,
  builds: benchBuilds,
  'slow-paths': benchSlowPaths,
  bitmaps: benchBitmaps,
  bloom: benchBloom,
  memory: ({ keys = 2_000_000 }) => benchMemory({ keys }),
  members: ({ keys = 1_000_000 }) => benchMembers({ members: keys }),
  'small-keys': ({ keys = 200_000 }) => benchSmallKeys({ keys }),
  'many-keys': benchManyKeys,
  tails: benchTails,
  pauses: ({ keys = 10_000_000 }) => benchPauses({ keys }),
  'lazy-free': ({ keys = 10_000_000 }) => benchLazyFree({ members: keys }),
  'first-write': ({ keys = 1_000_000 }) => benchFirstWrite({ members: keys }),
  'hit-rates': ({ keys = 1_000_000 }) => benchHitRates({ accesses: keys }),
  upkeep: ({ keys = 5_000_000 }) => benchUpkeep({ keys }),
  series: benchSeries,
  knn: ({ keys = 100_000 }) => benchKnn({ vectors: keys }),
  vectors: benchVectors,
  startup: benchStartup,
  idle: benchIdle,
  storm: benchStorm,
  search: benchSearch,
  fulltext: benchFulltext,
  threads: benchThreads,
  persist: ({ keys = 2_000_000 }) => benchPersist({ keys }),
  load: ({ keys = 1_600_000, patience }) => benchLoad({ elements: keys, patience }),
  'load-shapes': benchLoadShapes,
  replay: ({ keys = 325_000, patience }) => benchReplay({ commands: keys, patience }),
  append: ({ keys = 1_000_000 }) => benchAppend({ writes: keys }),
  sync: ({ keys = 2_000_000 }) => benchSync({ keys }),
  group: benchGroup,
  cluster: benchCluster,
  'cluster-search': benchClusterSearch,
  failover: benchFailover,
  library: benchLibrary,
  compression: benchCompression,
  'test-files': benchTestFiles,
  web: ({ keys = 1_000_000 }) => benchWeb({ keys }),
  'full-cache': benchFullCache,
  shapes: benchShapes,
  soak: benchSoak,
  traces: benchTraces,
};
const RUN_ONCE = ['builds', 'full-cache', 'soak', 'traces'];
const DEPTHS = '1,16,64';

const LEGEND =
  'A `!` marks a figure that misses its goal. Goals are upper bounds; see bench/lib/goals.mjs.';

const USAGE = `npm run bench -- [what ...] [options]

what: CPU per request of ${Object.keys(GROUPS).join(', ')},
      of a single test such as get, or of all;
      ${Object.keys(MODES).join(', ')}.
      Default: the usual tests of each group, and jobs.

  --against PATH       a redis-server or valkey-server to compare with; may be repeated.
                       The goals are checked against the first [Redis 8.8]
  --quick              short runs: the usual table in about 3 minutes
  --profile TEST       a flame graph of one test, or of jobs, for each depth: build/profiles
  --pipeline 1,16,64   pipeline depths
  --rounds 5           measured rounds, where a benchmark has a fixed number [3 with --quick]
  --seconds 0.5        how long a round takes; a fifth of it for CPU per request [0.15 with --quick]
  --patience 10        the most seconds to spend on narrowing one ratio's interval [2 with --quick]
  --requests N         a fixed number of requests per run instead
  --keys N             keys for memory, persist and sync [2000000] and for pauses and many-keys [10000000],
                       elements for load [1600000], keys for small-keys [200000] and web [1000000],
                       SETs for append [1000000], commands for replay [325000],
                       members for members and first-write [1000000] and lazy-free [10000000],
                       accesses for hit-rates [1000000], vectors for knn [100000],
                       documents for fulltext [200000] and cluster-search [300000],
                       the larger count of growth [10000]
  --maxmemory 512      in MB, for full-cache, shapes and soak
  --seed 1             chooses the shapes, and the order of the faults of group
  --scale 1            multiplies maxmemory and the data written in full-cache, traces and load-shapes
  --minutes 20         the duration of soak
  --rate 5             MB that soak writes per second
  --checkout PATH      a checkout of redis-benchmarks-specification, for spec
  --earlier BUILD      for builds: a release, a commit or a built folder [the last release]
  --later BUILD        the build that is compared with it [this folder]
  --docs               run what docs/performance.md shows, and rewrite its tables and chart.
                       Only full-cache runs against more than the first server.
                       The table of spec is written only by: spec --docs
  --json FILE          also write all results to FILE
  --max-ratio          exit 1 when a goal of bench/lib/goals.mjs is missed

REDIS_SERVER or REDIS_8_SERVER: the default for --against. REDIS_BENCHMARK: overrides the one in PATH.
ROWS: a pattern that selects rows of spec, jobs, small-keys, many-keys, tails, large-values, growth, builds, full-cache, shapes, load-shapes, such as '^GET,' or usual.
SERVERS: a pattern that selects servers of full-cache, such as respd.
TRACES: a directory of files with lines of "key size", for traces.
MEMTIER_BENCHMARK: overrides the one in PATH, for spec.
RESPD: overrides the command line node dist/main.js.
`;

function parseCommandLine() {
  return parseArgs({
    allowPositionals: true,
    options: {
      against: { type: 'string', multiple: true, default: [] },
      quick: { type: 'boolean', default: false },
      pipeline: { type: 'string', default: DEPTHS },
      rounds: { type: 'string' },
      seconds: { type: 'string' },
      patience: { type: 'string' },
      requests: { type: 'string' },
      keys: { type: 'string' },
      maxmemory: { type: 'string', default: '512' },
      seed: { type: 'string', default: '1' },
      scale: { type: 'string', default: '1' },
      minutes: { type: 'string', default: '20' },
      rate: { type: 'string', default: '5' },
      profile: { type: 'string' },
      checkout: { type: 'string' },
      earlier: { type: 'string' },
      later: { type: 'string' },
      json: { type: 'string' },
      docs: { type: 'boolean', default: false },
      'max-ratio': { type: 'boolean', default: false },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
}

/**
 * @param {string} option
 * @param {string | undefined} text
 * @returns {number}
 */
function positive(option, text) {
  const value = Number(text);
  if (!(value > 0)) throw new Error(`--${option} must be a number above 0, not ${text}.`);
  return value;
}

/** @param {string[]} what @param {Options} options @returns {Promise<Result[]>} */
async function measure(what, options) {
  const modes = what.filter((name) => Object.hasOwn(MODES, name));
  const tests = chooseTests(what.filter((name) => !modes.includes(name)));
  const results = [];
  compareWith(options.rivals[0]);
  if (tests.length > 0) results.push(await benchSpeed({ tests, ...options }));
  for (const mode of modes) {
    for (const [place, rival] of options.rivals.entries()) {
      compareWith(rival);
      const result = await MODES[mode](options);
      results.push({ machine: machine(), ...result, broken: place === 0 ? result.broken : [] });
      if (RUN_ONCE.includes(mode)) break;
    }
  }
  return results;
}

/** @param {Options} options */
async function measureForManual(options) {
  const first = { ...options, rivals: options.rivals.slice(0, 1) };
  const results = await measure(USUAL_TESTS, first);
  for (const mode of MANUAL_MODES)
    results.push(...(await measure([mode], RUN_ONCE.includes(mode) ? options : first)));
  return results;
}

async function main() {
  const { values, positionals } = parseCommandLine();
  if (values.help) {
    console.log(USAGE);
    return;
  }
  cleanUpAtEnd();
  const { quick } = values;
  /** @type {Options} */
  const options = {
    depths: values.pipeline.split(',').map((depth) => positive('pipeline', depth)),
    rounds: positive('rounds', values.rounds ?? (quick ? '3' : '5')),
    seconds: positive('seconds', values.seconds ?? (quick ? '0.15' : '0.5')),
    patience: positive('patience', values.patience ?? (quick ? '2' : '10')),
    requests: values.requests === undefined ? undefined : positive('requests', values.requests),
    keys: values.keys === undefined ? undefined : positive('keys', values.keys),
    seed: positive('seed', values.seed),
    scale: positive('scale', values.scale),
    minutes: positive('minutes', values.minutes),
    maxmemoryMb: positive('maxmemory', values.maxmemory),
    rateMb: positive('rate', values.rate),
    checkout: values.checkout,
    earlier: values.earlier,
    later: values.later,
    rivals: rivalPrograms(values.against),
  };
  if (values.profile !== undefined) return profile(values.profile, options);
  if (values.docs && process.env.ROWS) throw new Error('--docs needs all rows. Unset ROWS.');
  const writesOwnTables = values.docs && positionals.join() !== 'spec';
  if (writesOwnTables && (positionals.length > 0 || values.pipeline !== DEPTHS))
    throw new Error('--docs selects the benchmarks and pipeline depths itself.');
  const what = positionals.length > 0 ? positionals : [...USUAL_TESTS, 'jobs'];
  const results = await (writesOwnTables ? measureForManual(options) : measure(what, options));
  if (values.json !== undefined)
    writeFileSync(values.json, `${JSON.stringify(results, null, 2)}\n`);
  if (writesOwnTables) writeManual(results);
  else if (values.docs)
    writeSpecTable(/** @type {Parameters<typeof writeSpecTable>[0]} */ (results[0]));
  const broken = results.flatMap((result) => result.broken);
  console.log(`\n${LEGEND}`);
  if (broken.length > 0) console.log(`\nMissed goals:\n- ${broken.join('\n- ')}`);
  if (broken.length > 0 && values['max-ratio']) process.exitCode = 1;
}

try {
  await main();
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}
