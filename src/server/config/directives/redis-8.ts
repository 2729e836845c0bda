/**
 * Directives of Redis 7.4 to 8.12 that have no effect in respd. They exist so that config files load, and so
 * that CONFIG GET and SET know them. Most tune a mechanism that respd does not have. The `unsupported` ones
 * request behavior that respd lacks, so CONFIG SET does not accept a change to them.
 */
import { INT_MAX, LONG_MAX } from '../c-numbers.js';
import { integer, memory, yesNo } from '../types/scalar.js';

const COUNT = { min: 1, max: INT_MAX };
const AMOUNT = { min: 0, max: LONG_MAX };

export const redis8Directives = {
  'array-slice-size': integer({ min: 256, max: 65536 }, 4096, {
    about: 'In Redis, the number of indexes in a slice of an array.',
    since: '8.8',
    inert: true,
  }),
  'array-sparse-kmax': integer({ min: 0, max: 256 }, 10, {
    about: 'In Redis, the number of elements at which a slice of an array becomes dense.',
    since: '8.8',
    inert: true,
  }),
  'array-sparse-kmin': integer({ min: 0, max: 256 }, 5, {
    about: 'In Redis, the number of elements at which a slice of an array becomes sparse again.',
    since: '8.8',
    inert: true,
  }),
  'bitmap-default-roaring': yesNo('no', {
    about: 'In Redis, makes SETBIT and BITFIELD create Roaring bitmaps.',
    since: '8.12',
    inert: true,
    unsupported: true,
  }),
  'cluster-slot-migration-handoff-max-lag-bytes': memory(AMOUNT, 1024 ** 2, {
    about: 'In Redis, the lag below which a slot migration pauses writes for the handoff.',
    since: '8.4',
    inert: true,
  }),
  'cluster-slot-migration-max-archived-tasks': integer(COUNT, 32, {
    about: 'In Redis, the number of finished slot migrations that CLUSTER MIGRATION reports.',
    hidden: true,
    inert: true,
    unsupported: true,
  }),
  'cluster-slot-migration-sync-buffer-drain-timeout': integer(AMOUNT, 60000, {
    unit: 'milliseconds',
    about: 'In Redis, the time that the target of a slot migration has to catch up.',
    hidden: true,
    inert: true,
    unsupported: true,
  }),
  'cluster-slot-migration-write-pause-timeout': integer(AMOUNT, 10000, {
    unit: 'milliseconds',
    about: 'In Redis, the longest time for which a slot migration pauses writes.',
    since: '8.4',
    inert: true,
    unsupported: true,
  }),
  'hash-max-template-entries': integer(AMOUNT, 0, {
    about: 'In Redis, the most fields with which a written hash gets a template.',
    since: '8.10',
    inert: true,
  }),
  'hash-min-template-entries': integer(AMOUNT, 0, {
    about: 'In Redis, the fewest fields with which a written hash gets a template.',
    since: '8.10',
    inert: true,
  }),
  lookahead: integer(COUNT, 16, {
    about: 'In Redis, the number of pipelined commands that are parsed ahead.',
    since: '8.4',
    inert: true,
  }),
  'max-new-connections-per-cycle': integer({ min: 1, max: 1000 }, 10, {
    about: 'In Redis, the number of connections accepted per event-loop iteration.',
    since: '7.4',
    inert: true,
  }),
  'max-new-tls-connections-per-cycle': integer({ min: 1, max: 1000 }, 1, {
    about: 'In Redis, the number of TLS connections accepted per event-loop iteration.',
    since: '7.4',
    inert: true,
  }),
  'off-cpu-tracking': yesNo('yes', {
    about: 'In Redis, measures the CPU time of the commands in the slow log.',
    since: '8.12',
    inert: true,
  }),
  'prefetch-batch-max-size': integer({ min: 0, max: 128 }, 16, {
    about: 'In Redis, the number of keys whose memory is prefetched together.',
    hidden: true,
    inert: true,
  }),
  'repl-rdb-channel': yesNo('yes', {
    about: 'In Redis, sends the RDB file of a full sync over a second connection.',
    hidden: true,
    inert: true,
  }),
  'replica-full-sync-buffer-limit': memory(AMOUNT, 0, {
    about:
      'In Redis, the most that a replica buffers of the replication stream during a full sync.',
    since: '8.0',
    inert: true,
  }),
  'stream-stats': yesNo('no', {
    about: 'In Redis, collects the histograms of INFO streams.',
    since: '8.12',
    inert: true,
    unsupported: true,
  }),
};
