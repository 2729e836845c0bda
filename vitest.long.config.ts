/**
 * The long suite (`npm run test:long`): tests that take long, and the differential test of the default
 * suite with more commands. Its projects are the parts of `.ci/full` with the same names. As in the
 * default suite, most files share a worker process.
 */
import { defineConfig } from 'vitest/config';
import { builtSources } from './test/support/built-sources.js';
import { skipReporter } from './test/support/skip-reporter.js';
import { NOT_TESTS, SETUP, THROUGHPUT_FLAGS } from './vitest.config.js';

/** CPU-bound and independent of real time. */
const DETERMINISTIC = [
  'test/simulation/*.long.ts',
  'test/differential/lua/language.long.ts',
  'test/commands/growth.long.ts',
];

/** These spend much of their time waiting for the timers of real servers. */
const INTERCHANGE = ['test/interchange/**/*.long.ts', 'test/cluster/interchange/*.long.ts'];

/** These install the newest versions of other packages, so a release of one can fail them. */
const EXAMPLES = ['test/examples/*.long.ts'];

/** These take earlier releases from git history. */
const RELEASES = ['test/releases/*.long.ts'];

/** Many of these run at once, so that their waits overlap. */
const HISTORIES = ['test/histories/histories.long.ts'];

/** These cut the network between processes, and wait for their timeouts. */
const PARTITIONS = ['test/partitions/*.long.ts'];

/** These build a Debian system, and run it in containers. */
const CONTAINERS = ['test/deploy/containers/*.long.ts'];

const GENERAL = ['test/**/*.long.ts', 'test/differential/differential.test.ts'];

/** These measure or fill the heap of their process. */
const ISOLATED = [
  'test/memory/*.long.ts',
  'test/modules/json/many-matches.long.ts',
  'test/modules/search/backlog.long.ts',
  'test/resp/many-arguments.long.ts',
  'test/server/memory/recount.long.ts',
];

/** These spy on the exports of a module. */
const SPYING = ['test/cluster/fan-out/versions.long.ts', 'test/simulation/planted-bugs.long.ts'];

/** A project of the built sources, without the files of the more specific lists. */
const project = (name: string, include: string[], others: string[][], settings = {}) => ({
  extends: true as const,
  plugins: [builtSources()],
  test: {
    name,
    include,
    exclude: [...NOT_TESTS, ...others.flat()],
    isolate: false,
    execArgv: THROUGHPUT_FLAGS,
    ...settings,
  },
});

export default defineConfig({
  test: {
    env: { DIFF_COUNT: process.env.DIFF_COUNT ?? '500000' },
    reporters: ['default', skipReporter],
    setupFiles: SETUP,
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 50_000 } },
    maxWorkers: 2,
    projects: [
      project('deterministic', DETERMINISTIC, [SPYING], { isolate: true }),
      project('interchange', INTERCHANGE, []),
      project('examples', EXAMPLES, []),
      project('releases', RELEASES, []),
      project('histories', HISTORIES, [], { maxConcurrency: 10 }),
      project('partitions', PARTITIONS, [], { maxConcurrency: 10 }),
      project('containers', CONTAINERS, []),
      project('general', GENERAL, [
        CONTAINERS,
        DETERMINISTIC,
        EXAMPLES,
        HISTORIES,
        INTERCHANGE,
        ISOLATED,
        PARTITIONS,
        RELEASES,
        SPYING,
      ]),
      project('general-isolated', ISOLATED, [], { isolate: true, execArgv: [] }),
      { extends: true, test: { name: 'general-spying', include: SPYING } },
    ],
  },
});
