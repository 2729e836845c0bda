/** Monitoring directives (slow log, latency, keyspace notifications), and the threshold for slow scripts. */
import { INT_MAX, LONG_MAX } from '../c-numbers.js';
import { notificationClasses, percentiles } from '../types/list.js';
import { integer, yesNo } from '../types/scalar.js';

export const scriptingDirectives = {
  'key-memory-histograms': yesNo('no', {
    about: 'Adds histograms of the memory per key to INFO keysizes.',
    since: '8.6',
  }),
  'busy-reply-threshold': integer({ min: 0, max: LONG_MAX }, 5000, {
    unit: 'milliseconds',
    alias: 'lua-time-limit',
    about:
      'Milliseconds after which a running script causes other clients to get BUSY errors. The ' +
      'script is not stopped.',
  }),
  'lua-compile-at-once': yesNo('no', {
    about: 'Compiles each script when it is loaded, instead of interpreting it until it is hot.',
    immutable: true,
    hidden: true,
  }),
  'lua-enable-deprecated-api': yesNo('yes', {
    alsoRead: ['lua-enable-insecure-api'],
    about: 'Gives scripts getfenv, setfenv and newproxy.',
    immutable: true,
    hidden: true,
  }),
};

export const observeDirectives = {
  'slowlog-log-slower-than': integer({ min: -1, max: LONG_MAX }, 10000, {
    unit: 'microseconds',
    alsoRead: ['commandlog-execution-slower-than'],
    about:
      'Records a command in the slow log if it takes more than this many microseconds. 0 ' +
      'records every command, and -1 disables the slow log.',
  }),
  'slowlog-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    alsoRead: ['commandlog-slow-execution-max-len'],
    about: 'The maximum number of entries in the slow log.',
  }),
  'slowlog-entry-max-argc': integer({ min: 2, max: INT_MAX }, 32, {
    about: 'The maximum number of arguments that a slow log entry stores.',
    since: '8.8',
  }),
  'slowlog-entry-max-string-len': integer({ min: 1, max: LONG_MAX }, 128, {
    about: 'The maximum number of bytes that a slow log entry stores of each argument.',
    since: '8.8',
  }),
  'commandlog-request-larger-than': integer({ min: -1, max: LONG_MAX }, -1, {
    about:
      'Records a command in COMMANDLOG if its request has at least this many bytes. -1 ' +
      'disables it.',
  }),
  'commandlog-large-request-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    about: 'The maximum number of large requests in COMMANDLOG.',
  }),
  'commandlog-reply-larger-than': integer({ min: -1, max: LONG_MAX }, -1, {
    about:
      'Records a command in COMMANDLOG if its reply has at least this many bytes. -1 disables ' +
      'it.',
  }),
  'commandlog-large-reply-max-len': integer({ min: 0, max: LONG_MAX }, 128, {
    about: 'The maximum number of large replies in COMMANDLOG.',
  }),
  'latency-monitor-threshold': integer({ min: 0, max: LONG_MAX }, 0, {
    unit: 'milliseconds',
    about:
      'Records events for the LATENCY command if they take at least this many milliseconds. 0 ' +
      'disables the latency monitor.',
  }),
  'latency-tracking': yesNo('yes', {
    about: 'Tracks the latency of each command, for INFO latencystats.',
  }),
  'latency-tracking-info-percentiles': percentiles([50, 99, 99.9], {
    about: 'The percentiles that INFO latencystats reports. "" reports none.',
  }),
  'notify-keyspace-events': notificationClasses('', {
    about:
      'The keyspace notifications to publish, as a string of flags. "" disables them. Channel ' +
      'flags: K keyspace, E keyevent, and S, T, I and V for hash fields (see ' +
      'docs/newer-commands.md). Event flags: g generic, $ string, l list, s set, h hash, z ' +
      'sorted set, x expired, e evicted, t stream, d module, a array, n new key, m key miss, o ' +
      'overwritten, c type changed. A is short for g$lshzxetda. For example, Ex publishes ' +
      'expiry events.',
  }),
};
