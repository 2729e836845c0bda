/** Replication directives: the master's address, full and partial sync, and the behavior of replicas. */
import { INT_MAX, LONG_MAX } from '../c-numbers.js';
import { groupMembers, groupSeat } from '../types/group.js';
import { masterAddress } from '../types/list.js';
import {
  integer,
  memory,
  oneOf,
  optionalText,
  secretFile,
  yesNo,
  yesNoOr,
} from '../types/scalar.js';

const COUNT = { min: 0, max: INT_MAX };
const LEAST_BACKLOG_BYTES = 16 * 1024;
const PORT = { min: 0, max: 65535 };

export const replicationDirectives = {
  replicaof: masterAddress({
    alias: 'slaveof',
    about:
      'Makes the server a replica of the master at this host and port. At run time, use the ' +
      'REPLICAOF command.',
    immutable: true,
  }),
  masterauth: optionalText({
    alsoRead: ['primaryauth'],
    about:
      'The password that a replica uses to authenticate with its master. ' +
      'masterauth-file PATH reads it from a file.',
    sensitive: true,
  }),
  'masterauth-file': secretFile('masterauth'),
  masteruser: optionalText({
    alsoRead: ['primaryuser'],
    about: 'The ACL user that a replica authenticates as. "" is the default user.',
    sensitive: true,
  }),
  'replica-serve-stale-data': yesNo('yes', {
    alias: 'slave-serve-stale-data',
    about: 'Lets a replica serve possibly outdated data while its link to the master is down.',
  }),
  'replica-read-only': yesNo('yes', {
    alias: 'slave-read-only',
    about: 'Rejects writes from clients on a replica.',
  }),
  'repl-diskless-sync': yesNo('yes', {
    about: 'Streams the RDB data of a full sync directly to the replicas, without writing a file.',
  }),
  'repl-diskless-sync-delay': integer(COUNT, 5, {
    unit: 'seconds',
    about: 'Seconds to wait before a diskless full sync, so that more replicas can share it.',
  }),
  'repl-diskless-sync-max-replicas': integer(COUNT, 0, {
    about:
      'Starts a diskless full sync early once this many replicas are waiting. 0 always waits ' +
      'for the whole delay.',
  }),
  'import-mode': yesNo('no', {
    about:
      'Suspends active expiry and eviction while a tool copies data into this master. A client ' +
      'that has sent CLIENT IMPORT-SOURCE ON also sees expired keys.',
  }),
  'repl-diskless-load': oneOf(
    ['disabled', 'on-empty-db', 'swapdb', 'flushdb'],
    'disabled',
    {
      about:
        'Whether a replica loads a full sync directly from the socket: disabled (it writes an ' +
        'RDB file first), on-empty-db (only if it has no data), or swapdb (it keeps serving the ' +
        'old data from memory until the load is complete).',
      note:
        'In respd, flushdb (flush-before-load in Valkey) is the same as on-empty-db: old data is dropped only after the new ' +
        'data has arrived completely.',
      denyWhileLoading: true,
    },
    { 'flush-before-load': 'flushdb' },
  ),
  'replica-refuse-empty-master': yesNoOr(['auto', 'restarted', 'history'], 'auto', {
    about:
      "Protects a replica's data from a master that has lost it. With auto, a cluster or respd's " +
      'Sentinels promote the replica if the master has started without any data. Otherwise the ' +
      'replica saves its data as dump.rdb.before-sync, and then syncs. With no, it syncs at once, ' +
      'as in Redis. With the other values, it stays detached until you decide: with restarted ' +
      'from a master that has started without any data, with history also from one that has ' +
      'started from older files, and with yes from one that sends no keys.',
  }),
  'repl-ping-replica-period': integer({ min: 1, max: INT_MAX }, 10, {
    unit: 'seconds',
    alias: 'repl-ping-slave-period',
    about: 'Seconds between the PINGs that a master sends to its replicas.',
  }),
  'repl-timeout': integer({ min: 1, max: INT_MAX }, 60, {
    unit: 'seconds',
    about: 'Seconds without traffic after which a master or replica closes the replication link.',
  }),
  'repl-disable-tcp-nodelay': yesNo('no', {
    about:
      "Enables Nagle's algorithm on replication links, for fewer packets and more replication " +
      'lag.',
  }),
  'repl-backlog-size': memory(
    { min: 1, max: LONG_MAX, clampTo: [LEAST_BACKLOG_BYTES, Number.MAX_SAFE_INTEGER] },
    1024 ** 2,
    {
      about:
        'The size of the replication backlog, which lets a reconnecting replica do a partial ' +
        'resync. The minimum is 16kb.',
    },
  ),
  'repl-backlog-ttl': integer({ min: 0, max: LONG_MAX }, 3600, {
    unit: 'seconds',
    about:
      'Seconds without any replica after which a master frees the backlog. 0 keeps it forever.',
  }),
  'replica-priority': integer(COUNT, 100, {
    alias: 'slave-priority',
    about:
      'Sentinel prefers to promote the replica with the lowest priority number. A replica with ' +
      '0 is never promoted.',
  }),
  'propagation-error-behavior': oneOf(['ignore', 'panic', 'panic-on-replicas'], 'ignore', {
    about:
      'The reaction to a command that fails in the replication stream or the AOF: ignore, ' +
      'panic (stop the server), or panic-on-replicas. With ignore, a replica keeps running and ' +
      'resynchronizes.',
  }),
  'replica-ignore-disk-write-errors': yesNo('no', {
    about: 'Lets a replica keep applying commands from its master when it cannot write to disk.',
  }),
  'replica-announced': yesNo('yes', {
    about: 'Lets Sentinel list this replica to clients.',
  }),
  'min-replicas-to-write': integer(COUNT, 0, {
    alias: 'min-slaves-to-write',
    about:
      'Rejects writes unless at least this many replicas are connected and within ' +
      'min-replicas-max-lag. 0 disables the check.',
  }),
  'min-replicas-max-lag': integer(COUNT, 10, {
    unit: 'seconds',
    alias: 'min-slaves-max-lag',
    about:
      'The maximum seconds since its last acknowledgment for a replica to count toward ' +
      'min-replicas-to-write.',
  }),
  'synchronous-members': groupMembers({
    about:
      'Makes the server one of three members that elect their master, which replies only after another member ' +
      'has the data. The arguments are the three addresses, as HOST or HOST:PORT, and are the same on ' +
      "each member. The port defaults to this server's. A member's defaults are appendonly yes, appendfsync " +
      'always and aof-timestamp-enabled yes, and with a tls-port also tls-replication yes. It logs in to ' +
      'the others with masterauth, or else with requirepass.',
    denyWhileLoading: true,
    appliesLast: true,
  }),
  'synchronous-port': integer(PORT, 0, {
    about:
      'The port that leads to the master from any member. It has TLS if the server has a tls-port. With ' +
      'synchronous-members, the default is 1000 above tls-port, or else above port. Without, it leads to ' +
      'this server. 0 turns it off.',
  }),
  'synchronous-failover-timeout': integer({ min: 100, max: INT_MAX }, 2000, {
    unit: 'milliseconds',
    about: 'Milliseconds that the members in synchronous-members wait for a silent master.',
  }),
  'synchronous-group': groupSeat({
    about:
      'Makes the server a member of a synchronous group whose master is chosen by Sentinels or by hand. ' +
      "The arguments are the group's name, this member's seat, and the number of members, which is 3 or 2. " +
      'With synchronous-members, it is optional, and replaces the name mymaster and the seat that the list gives.',
    denyWhileLoading: true,
    appliesLast: true,
  }),
  'synchronous-timeout': integer({ min: 1, max: INT_MAX }, 5000, {
    unit: 'milliseconds',
    about: 'Milliseconds that a client of a synchronous group waits for another member.',
  }),
  'replica-announce-ip': optionalText({
    alias: 'slave-announce-ip',
    about: 'The IP address that a replica reports to its master, for example behind NAT.',
  }),
  'replica-announce-port': integer(PORT, 0, {
    alias: 'slave-announce-port',
    about: 'The port that a replica reports to its master. 0 uses the listening port.',
  }),
};
