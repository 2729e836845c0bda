/** System directives: threads, CPU affinity and kernel settings. */
import { oomScores } from '../types/list.js';
import { integer, oneOf, optionalText, yesNo } from '../types/scalar.js';

const NO_AFFINITY = 'No effect in respd, because Node.js cannot set CPU affinity. Use taskset.';

export const systemDirectives = {
  'io-threads': integer({ min: 1, max: 128 }, 1, {
    about:
      'The number of threads that serve clients. The main thread runs commands, and the others ' +
      'read and write sockets.',
    note: 'A value above 1 is not supported on Windows.',
    immutable: true,
  }),
  'io-threads-do-reads': yesNo('no', {
    inert: true,
    about: 'In Redis, lets I/O threads also read and parse requests.',
    note: 'No effect in respd, whose I/O threads always read and never parse.',
    until: '8.0',
    immutable: true,
  }),
  'vset-force-single-threaded-execution': yesNo('no', {
    inert: true,
    about: 'In Redis, runs vector set commands on the main thread only.',
    note: 'No effect in respd, which always does so.',
  }),
  'oom-score-adj': oneOf(
    ['no', 'yes', 'absolute'],
    'no',
    {
      about:
        'Adjusts the score that the Linux OOM killer uses to choose a process. yes or relative ' +
        'adds oom-score-adj-values to the initial score, absolute sets those values, and no ' +
        'leaves the score unchanged.',
    },
    { relative: 'yes' },
    ['no', 'yes', 'relative', 'absolute'],
  ),
  'oom-score-adj-values': oomScores([0, 200, 800], {
    about: 'The OOM score adjustments for a master, a replica and a background save process.',
  }),
  'disable-thp': yesNo('yes', {
    inert: true,
    about: 'In Redis, disables transparent huge pages for the process.',
    note:
      'No effect in respd, which does not fork for snapshots and so is not slowed by huge ' +
      'pages.',
    immutable: true,
  }),
  server_cpulist: optionalText({
    inert: true,
    alsoRead: ['server-cpulist'],
    alsoListedSince: '7.4',
    about: 'In Redis, the CPU affinity of the server.',
    note: NO_AFFINITY,
    immutable: true,
  }),
  bio_cpulist: optionalText({
    inert: true,
    alsoRead: ['bio-cpulist'],
    alsoListedSince: '7.4',
    about: 'In Redis, the CPU affinity of background threads.',
    note: NO_AFFINITY,
    immutable: true,
  }),
  aof_rewrite_cpulist: optionalText({
    inert: true,
    alsoRead: ['aof-rewrite-cpulist'],
    alsoListedSince: '7.4',
    about: 'In Redis, the CPU affinity of an AOF rewrite.',
    note: NO_AFFINITY,
    immutable: true,
  }),
  bgsave_cpulist: optionalText({
    inert: true,
    alsoRead: ['bgsave-cpulist'],
    alsoListedSince: '7.4',
    about: 'In Redis, the CPU affinity of a background save.',
    note: NO_AFFINITY,
    immutable: true,
  }),
};
