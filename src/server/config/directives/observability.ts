/** What the server tells about itself: slow log, latency, keyspace events; and long scripts. */
import { LONG_MAX } from '../c-numbers.js';
import { notificationClasses, percentiles } from '../types/list.js';
import { integer, yesNo } from '../types/scalar.js';

export const scriptingDirectives = {
  'busy-reply-threshold': integer({ min: 0, max: LONG_MAX }, 5000, {
    unit: 'milliseconds',
    alias: 'lua-time-limit',
    about: 'Milliseconds after which a script that still runs makes others get -BUSY.',
  }),
};

export const observeDirectives = {
  'slowlog-log-slower-than': integer({ min: -1, max: LONG_MAX }, 10000, {
    unit: 'microseconds',
    alsoRead: ['commandlog-execution-slower-than'],
    about: 'Note commands that took more microseconds than this. 0 notes all, -1 none.',
  }),
  'slowlog-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    alsoRead: ['commandlog-slow-execution-max-len'],
    about: 'How many of them are remembered.',
  }),
  'commandlog-request-larger-than': integer({ min: -1, max: LONG_MAX }, -1, {
    about: 'Note requests of at least so many bytes, for COMMANDLOG. -1 notes none.',
  }),
  'commandlog-large-request-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    about: 'How many large requests are remembered.',
  }),
  'commandlog-reply-larger-than': integer({ min: -1, max: LONG_MAX }, -1, {
    about: 'Note replies of at least so many bytes, for COMMANDLOG. -1 notes none.',
  }),
  'commandlog-large-reply-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    about: 'How many large replies are remembered.',
  }),
  'latency-monitor-threshold': integer({ min: 0, max: LONG_MAX }, 0, {
    unit: 'milliseconds',
    about: 'Note events that took at least so many milliseconds. 0 notes none.',
  }),
  'latency-tracking': yesNo('yes', {
    about: 'Measure how long each command takes, for INFO latencystats.',
  }),
  'latency-tracking-info-percentiles': percentiles([50, 99, 99.9], {
    about: 'The percentiles that INFO latencystats shows. "" shows none.',
  }),
  'notify-keyspace-events': notificationClasses('', {
    about:
      'Which events are published. Where: K (channel per key), E (channel per event), ' +
      'S, T, I, V (channels that tell the fields of hashes). Which: ' +
      'g generic, $ string, l list, s set, h hash, z sorted set, x expired, e evicted, ' +
      't stream, d module, a array, n new key, m missed key, o overwritten, c changed type; ' +
      'A is g$lshzxetda.',
  }),
};
