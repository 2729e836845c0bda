/** Threads, processors and the kernel: what an operating system lets a server ask for. */
import { oomScores } from '../types/list.js';
import { integer, oneOf, optionalText, yesNo } from '../types/scalar.js';

const NO_AFFINITY = 'Node.js cannot choose processors (use taskset): without effect.';

export const systemDirectives = {
  'io-threads': integer({ min: 1, max: 128 }, 1, {
    about:
      'Threads that serve clients: the main one runs commands, the others read and write sockets.',
    note: 'More than 1 needs Node.js 26.6 or later, or 24.20 or a later 24.',
    immutable: true,
  }),
  'io-threads-do-reads': yesNo('no', {
    inert: true,
    about: 'Let these threads read and parse too.',
    note: 'In respd they always read, and never parse: without effect.',
    immutable: true,
  }),
  'vset-force-single-threaded-execution': yesNo('no', {
    inert: true,
    about: 'Keep the work on vector sets in the main thread.',
    note: 'In respd it is always there: without effect.',
  }),
  'oom-score-adj': oneOf(
    ['no', 'yes', 'absolute'],
    'no',
    {
      about:
        'Tell the Linux kernel which process to end first when memory runs out: by numbers ' +
        'added to the present score (yes or relative), or by the numbers themselves.',
    },
    { relative: 'yes' },
    ['no', 'yes', 'relative', 'absolute'],
  ),
  'oom-score-adj-values': oomScores([0, 200, 800], {
    about: 'These numbers, for a master, a replica, and a background process.',
  }),
  'disable-thp': yesNo('yes', {
    inert: true,
    about: 'Ask the kernel for no transparent huge pages.',
    note: 'respd never forks its memory, so huge pages do it no harm: without effect.',
    immutable: true,
  }),
  server_cpulist: optionalText({
    inert: true,
    alsoRead: ['server-cpulist'],
    about: 'Processors that the server may run on.',
    note: NO_AFFINITY,
    immutable: true,
  }),
  bio_cpulist: optionalText({
    inert: true,
    alsoRead: ['bio-cpulist'],
    about: 'Processors that background threads may run on.',
    note: NO_AFFINITY,
    immutable: true,
  }),
  aof_rewrite_cpulist: optionalText({
    inert: true,
    alsoRead: ['aof-rewrite-cpulist'],
    about: 'Processors that a rewrite of the append-only file may run on.',
    note: NO_AFFINITY,
    immutable: true,
  }),
  bgsave_cpulist: optionalText({
    inert: true,
    alsoRead: ['bgsave-cpulist'],
    about: 'Processors that the saving of a snapshot may run on.',
    note: NO_AFFINITY,
    immutable: true,
  }),
};
