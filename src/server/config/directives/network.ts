/** Network directives: listening addresses, client limits and the HTTP port. */
import { INT_MAX, LONG_MAX, UINT_MAX } from '../c-numbers.js';
import { addresses, bufferLimits } from '../types/list.js';
import { integer, memory, octal, optionalText, secretFile, text, yesNo } from '../types/scalar.js';

const PORT = { min: 0, max: 65535 };
const MIB = 1024 ** 2;

export const networkDirectives = {
  bind: addresses(['*', '-::*'], {
    about:
      'The addresses to listen on. "*" is every IPv4 address, and "::*" is every IPv6 address. ' +
      'An address with a "-" prefix is skipped if this machine does not have it. "" opens no ' +
      'TCP port.',
    alwaysApplies: true,
  }),
  'bind-source-addr': optionalText({
    about:
      'The local address for outgoing connections, such as those to a master or to cluster ' +
      'nodes.',
  }),
  port: integer(PORT, 6379, {
    about: 'The TCP port to listen on. 0 disables plain TCP.',
  }),
  'protected-mode': yesNo('yes', {
    about: 'Rejects clients from other machines while the default user has no password.',
  }),
  'tcp-backlog': integer({ min: 0, max: INT_MAX }, 511, {
    about: 'The required length of the queue of connections that wait to be accepted.',
    note:
      'respd uses the longest queue that the system allows, and logs a warning if that is ' +
      'shorter.',
    immutable: true,
  }),
  unixsocket: optionalText({
    about: 'The path of a Unix socket to listen on, in addition to any ports.',
    immutable: true,
  }),
  unixsocketgroup: optionalText({
    about: 'The group that owns the Unix socket, as a name or a number.',
    hidden: true,
    immutable: true,
  }),
  unixsocketperm: octal(0o777, 0, {
    about: 'The permissions of the Unix socket, in octal. 0 keeps the system default.',
    immutable: true,
  }),
  timeout: integer({ min: 0, max: INT_MAX }, 0, {
    unit: 'seconds',
    about: 'Disconnects a client that has been idle for this many seconds. 0 disables the timeout.',
  }),
  'tcp-keepalive': integer({ min: 0, max: INT_MAX }, 300, {
    unit: 'seconds',
    about: 'Seconds of inactivity after which TCP keepalive probes are sent, to detect dead peers.',
  }),
  'socket-mark-id': integer({ min: 0, max: UINT_MAX }, 0, {
    inert: true,
    about: 'In Redis, the SO_MARK value of listening sockets, for routing and firewall rules.',
    note: 'No effect in respd, because Node.js cannot set SO_MARK.',
    immutable: true,
  }),
  maxclients: integer({ min: 1, max: UINT_MAX }, 10000, {
    about:
      'The maximum number of connected clients. Further connections get an error and are ' +
      'closed.',
  }),
  'client-query-buffer-limit': memory({ min: MIB, max: LONG_MAX }, 1024 ** 3, {
    about: 'Disconnects a client whose unprocessed input exceeds this size.',
  }),
  'client-output-buffer-limit': bufferLimits(
    {
      normal: { hardBytes: 0, softBytes: 0, softSeconds: 0 },
      replica: { hardBytes: 256 * MIB, softBytes: 64 * MIB, softSeconds: 60 },
      pubsub: { hardBytes: 32 * MIB, softBytes: 8 * MIB, softSeconds: 60 },
    },
    {
      about:
        'Disconnects a client that reads its replies too slowly. The arguments are the client ' +
        'class (normal, replica or pubsub), a hard limit, a soft limit and a number of seconds. ' +
        'A client is disconnected when its output buffer reaches the hard limit, or stays above ' +
        'the soft limit for that long. 0 means no limit.',
    },
  ),
  'http-port': integer(PORT, 0, {
    about:
      'The HTTP port for the web UI, Prometheus metrics (/metrics) and the health check ' +
      '(/health). 0 disables HTTP.',
  }),
  'http-bind': addresses(['127.0.0.1', '-::1'], {
    about: 'The addresses for http-port, in the syntax of bind. HTTP traffic is not encrypted.',
  }),
  'http-hosts': text('', {
    about:
      'Additional host names, separated by spaces, under which browsers may open the web UI. ' +
      'localhost, IP addresses and the name of this machine are always allowed.',
  }),
  'http-write': yesNo('no', {
    about: 'Lets the web UI run commands and modify keys, within the ACL permissions of its user.',
  }),
  'http-token': optionalText({
    about:
      'The token that authorizes commands on http-port through the Upstash-compatible REST ' +
      'API. "" disables that API.',
    sensitive: true,
  }),
  'http-token-file': secretFile('http-token'),
  'http-token-user': text('default', {
    about: 'The ACL user that requests with http-token run as.',
  }),
  'proto-max-bulk-len': memory({ min: MIB, max: LONG_MAX }, 512 * MIB, {
    about: 'The maximum size of one argument in a request.',
  }),
};
