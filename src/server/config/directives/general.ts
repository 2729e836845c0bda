/** General directives: startup, shutdown, supervision and the server log. */

import { REDIS_VERSION } from '../../../platform/version.js';
import { INT_MAX } from '../c-numbers.js';
import { emulatedServer } from '../types/emulated-server.js';
import { shutdownWords } from '../types/list.js';
import { integer, oneOf, optionalText, text, yesNo } from '../types/scalar.js';
import { checkLocale, checkProcTitle, checkVersion, checkZone } from '../value-checks.js';

/** It is '' unless it is set, because setting even the default version has an effect. */
const redisVersion = optionalText(
  {
    about:
      'The Redis version that INFO, HELLO and scripts report. Some clients choose their ' +
      'commands by it. If you set it, even to the default, respd also follows that version ' +
      'where it is stricter than Redis 7.2.',
    immutable: true,
    hidden: true,
  },
  { check: checkVersion },
);

export const generalDirectives = {
  daemonize: yesNo('no', {
    about: 'Detaches from the terminal and runs in the background.',
    immutable: true,
  }),
  supervised: oneOf(['upstart', 'systemd', 'auto', 'no'], 'no', {
    about:
      'The service manager to notify when the server is ready: systemd, upstart, no, or auto ' +
      'to detect it from the environment.',
    immutable: true,
  }),
  pidfile: optionalText({
    about: 'A file that holds the process ID while the server runs.',
    immutable: true,
  }),
  'redis-version': {
    ...redisVersion,
    kind: { ...redisVersion.kind, format: (version: string) => version || REDIS_VERSION },
  },
  emulate: emulatedServer({
    about:
      'The server that your application uses in production, such as `redis 7.2` or `valkey 9.1 ' +
      'json search`, or a hosted service, such as `elasticache`. respd identifies as that ' +
      'server, and refuses what it lacks. It overrides `redis-version`.',
    immutable: true,
    hidden: true,
  }),
  'availability-zone': optionalText(
    {
      about:
        'The availability zone that INFO and HELLO report, for clients that prefer a nearby ' +
        'replica.',
    },
    { check: checkZone },
  ),
  loglevel: oneOf(['debug', 'verbose', 'notice', 'warning', 'nothing'], 'notice', {
    about: 'The minimum level of the server log: debug, verbose, notice, warning or nothing.',
  }),
  logfile: text('', {
    about:
      'The file to append the server log to. "" logs to standard output, or nowhere with ' +
      'daemonize yes.',
    immutable: true,
  }),
  'log-format': oneOf(['redis', 'json', 'legacy', 'logfmt'], 'redis', {
    about:
      'The format of the server log: redis for Redis-style lines, json for one JSON object ' +
      'per line, or logfmt for name=value pairs. legacy is the same as redis.',
  }),
  'syslog-enabled': yesNo('no', {
    about: 'Also sends the server log to syslog.',
    note: 'respd needs the logger program in PATH for this.',
    immutable: true,
  }),
  'syslog-ident': text('redis', { about: 'The program name in syslog messages.', immutable: true }),
  'syslog-facility': oneOf(
    ['user', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'],
    'local0',
    { about: 'The facility of syslog messages.', immutable: true },
  ),
  'crash-log-enabled': yesNo('yes', {
    about: 'Writes a crash report to the server log.',
  }),
  'hide-user-data-from-log': yesNo('no', {
    about:
      'Omits keys and command arguments from the server log. Redis has this directive since 7.4.',
  }),
  'crash-memcheck-enabled': yesNo('yes', {
    inert: true,
    about: 'In Redis, runs a memory test after a crash.',
    note: 'No effect in respd, because JavaScript cannot test memory.',
  }),
  'use-exit-on-panic': yesNo('no', {
    inert: true,
    about: 'In Redis, exits after a failed assertion instead of aborting.',
    hidden: true,
  }),
  'watchdog-period': integer({ min: 0, max: INT_MAX }, 0, {
    unit: 'milliseconds',
    inert: true,
    about: 'In Redis, logs a stack trace when the server is stuck for this many milliseconds.',
    note: 'No effect in respd, because a blocked JavaScript thread cannot inspect itself.',
    hidden: true,
  }),
  databases: integer({ min: 1, max: INT_MAX }, 16, {
    about: 'The number of databases for SELECT. Cluster mode uses cluster-databases instead.',
    immutable: true,
  }),
  'always-show-logo': yesNo('no', {
    about: 'Prints the startup logo even if the server log does not go to a terminal.',
    immutable: true,
  }),
  'set-proc-title': yesNo('yes', {
    about: 'Sets the process title, as shown by ps, from proc-title-template.',
    immutable: true,
  }),
  'proc-title-template': text(
    '{title} {listen-addr} {server-mode}',
    {
      about:
        'The template of the process title. Variables: {title}, {listen-addr}, {server-mode}, ' +
        '{port}, {tls-port}, {unixsocket}, {config-file}.',
    },
    { check: checkProcTitle },
  ),
  'locale-collate': text(
    '',
    {
      inert: true,
      about:
        'In Redis, the locale that SORT ALPHA compares strings in. "" takes it from the ' +
        'environment.',
    },
    { check: checkLocale },
  ),
  hz: integer({ min: 0, max: INT_MAX, clampTo: [1, 500] }, 10, {
    about: 'How many times per second background tasks such as active expiry run, from 1 to 500.',
  }),
  'dynamic-hz': yesNo('yes', {
    about: 'Runs background tasks only once a second while a standalone server is idle.',
  }),
  'shutdown-timeout': integer({ min: 0, max: INT_MAX }, 10, {
    unit: 'seconds',
    about: 'The maximum seconds that a shutdown is delayed while replicas are behind.',
  }),
  'shutdown-on-sigint': shutdownWords({
    about:
      'The SHUTDOWN flags to use on SIGINT: default, or any of save, nosave, now, force, ' +
      'safe and failover.',
  }),
  'shutdown-on-sigterm': shutdownWords({
    about:
      'The SHUTDOWN flags to use on SIGTERM: default, or any of save, nosave, now, force, ' +
      'safe and failover.',
  }),
  'test-ascending-stream-ids': yesNo('no', {
    about:
      'With test controls, each ID that XADD generates is above all earlier ones, even after a reset.',
    hidden: true,
  }),
  'test-reset-keeps-loaded-data': yesNo('no', {
    about:
      'RESPD RESET and reset() return to the RDB file or AOF that the server first loaded, with the initial data on top.',
    hidden: true,
    immutable: true,
  }),
  'test-reset-rewinds-clock': yesNo('no', {
    about: 'RESPD RESET and reset() set a manual clock back to the time at which it started.',
    hidden: true,
  }),
  'ignore-warnings': text('', {
    inert: true,
    about: 'In Redis, a space-separated list of startup warnings that should not stop the server.',
  }),
};
