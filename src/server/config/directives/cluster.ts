/** Cluster directives: ports, announced addresses, timeouts and failover. */
import { INT_MAX, LONG_MAX } from '../c-numbers.js';
import { someOf } from '../types/keywords.js';
import { ANY_SIZE, integer, memory, oneOf, optionalText, text, yesNo } from '../types/scalar.js';
import {
  checkAnnouncedIp,
  checkHostName,
  checkIpv4,
  checkIpv6,
  checkNodeName,
} from '../value-checks.js';

const COUNT = { min: 0, max: INT_MAX };
const PORT = { min: 0, max: 65535 };

export const clusterDirectives = {
  'cluster-enabled': yesNo('no', {
    about: 'Runs the server as a node of a cluster.',
    immutable: true,
  }),
  'cluster-config-file': text('nodes.conf', {
    about: 'The file in dir in which the node stores its view of the cluster. Do not edit it.',
    immutable: true,
  }),
  'cluster-bus-port-protected-mode': yesNo('no', {
    about:
      'Refuses to run a cluster node without tls-cluster, which authenticates the cluster bus.',
    since: '8.10',
  }),
  'cluster-databases': integer({ min: 1, max: INT_MAX }, 1, {
    about: 'The number of databases in cluster mode. Use the same value on all nodes.',
    immutable: true,
    hidden: true,
  }),
  'cluster-compatibility-sample-ratio': integer({ min: 0, max: 100 }, 0, {
    about:
      'Outside cluster mode, the percentage of commands that are checked for what a Redis Cluster would ' +
      'reject: keys in several slots, other databases than 0, and no-cluster scripts. INFO stats counts them ' +
      'in cluster_incompatible_ops.',
    since: '8.0',
  }),
  'cluster-manual-failover-timeout': integer({ min: 1, max: INT_MAX }, 5000, {
    unit: 'milliseconds',
    about:
      'How long CLUSTER FAILOVER may take. The master pauses writes for at most twice as long. Set it on ' +
      'the master and the replica. Valkey has this directive.',
    hidden: true,
  }),
  'cluster-node-timeout': integer({ min: 0, max: LONG_MAX }, 15000, {
    unit: 'milliseconds',
    about:
      'Milliseconds without a reply after which another node is marked PFAIL (possibly ' +
      'failing).',
  }),
  'cluster-ping-interval': integer({ min: 0, max: LONG_MAX }, 0, {
    unit: 'milliseconds',
    about:
      'For tests: milliseconds between PINGs to a node. 0 derives the interval from ' +
      'cluster-node-timeout.',
    hidden: true,
  }),
  'cluster-port': integer(PORT, 0, {
    about: 'The port of the cluster bus. 0 uses the client port plus 10000.',
    immutable: true,
  }),
  'cluster-replica-validity-factor': integer(COUNT, 10, {
    alias: 'cluster-slave-validity-factor',
    about:
      'A replica does not start an automatic failover if it has been disconnected from its ' +
      'master for more than about this many times cluster-node-timeout. 0 always allows the ' +
      'failover.',
  }),
  'cluster-migration-barrier': integer(COUNT, 1, {
    about:
      'The number of working replicas that a master must keep before another of its replicas ' +
      'may migrate to a master that has none.',
  }),
  'cluster-allow-replica-migration': yesNo('yes', {
    about: 'Lets replicas migrate automatically to masters that have no replica.',
  }),
  'cluster-require-full-coverage': yesNo('yes', {
    about:
      'Rejects commands on keys with CLUSTERDOWN while any slot is unserved. With no, the ' +
      'other slots stay available.',
  }),
  'cluster-replica-no-failover': yesNo('no', {
    alias: 'cluster-slave-no-failover',
    about: 'Prevents this replica from starting an automatic failover.',
  }),
  'cluster-allow-reads-when-down': yesNo('no', {
    about: 'Serves reads while the cluster is down.',
  }),
  'cluster-allow-pubsubshard-when-down': yesNo('yes', {
    about: 'Serves sharded pub/sub while the cluster is down.',
  }),
  'cluster-link-sendbuf-limit': memory(ANY_SIZE, 0, {
    about: 'Closes a cluster bus link whose send buffer exceeds this size. 0 means no limit.',
  }),
  'cluster-announce-ip': optionalText(
    {
      about: 'The IP address to advertise to other nodes and clients, for example behind NAT.',
    },
    { check: checkAnnouncedIp },
  ),
  'cluster-announce-port': integer(PORT, 0, {
    about: 'The client port to advertise. 0 uses the real port.',
  }),
  'cluster-announce-tls-port': integer(PORT, 0, {
    about: 'The TLS client port to advertise. 0 uses the real port.',
  }),
  'cluster-announce-bus-port': integer(PORT, 0, {
    about: 'The cluster bus port to advertise. 0 uses the real port.',
  }),
  'cluster-announce-client-ipv4': optionalText(
    { about: 'The address to advertise to IPv4 clients, if it differs from the one for nodes.' },
    { check: checkIpv4 },
  ),
  'cluster-announce-client-ipv6': optionalText(
    { about: 'The address to advertise to IPv6 clients, if it differs from the one for nodes.' },
    { check: checkIpv6 },
  ),
  'cluster-announce-client-port': integer(PORT, 0, {
    about: 'The port to advertise to clients. 0 uses the same port as for nodes.',
  }),
  'cluster-announce-client-tls-port': integer(PORT, 0, {
    about: 'The TLS port to advertise to clients. 0 uses the same port as for nodes.',
  }),
  'cluster-announce-hostname': optionalText(
    { about: 'The host name to advertise.' },
    { check: checkHostName },
  ),
  'cluster-announce-human-nodename': optionalText(
    { about: 'A readable name for this node, which appears in the logs of all nodes.' },
    { check: checkNodeName },
  ),
  'cluster-one-host': yesNo('no', {
    about:
      'Declares that all nodes run on this host. A client is then redirected to other nodes at ' +
      'the address that it used to reach this one.',
  }),
  'cluster-query-scope': oneOf(['cluster', 'node'], 'cluster', {
    about:
      'Whether FT.* commands and time series queries by label cover the whole cluster, or only ' +
      'the node that receives them.',
  }),
  'cluster-query-timeout': integer({ min: 1, max: 2 ** 31 - 1 }, 10_000, {
    about:
      'How long a cluster-wide query waits for a shard, in ms, in addition to the timeout of the ' +
      'query itself.',
  }),
  'cluster-query-partial-results': yesNo('no', {
    about:
      'Lets a cluster-wide query leave out the shards that do not answer, instead of failing. ' +
      'The server log has a warning then, and so has a reply with a field for warnings.',
  }),
  'cluster-slot-stats-enabled': someOf(['no', 'yes', 'cpu', 'net', 'mem'], 'no', {
    about:
      'The metrics that CLUSTER SLOT-STATS reports besides key counts: any of cpu, net and ' +
      'mem, or yes for all three.',
  }),
  'cluster-preferred-endpoint-type': oneOf(['ip', 'hostname', 'unknown-endpoint'], 'ip', {
    about: 'How redirects and CLUSTER SLOTS identify a node: ip, hostname or unknown-endpoint.',
  }),
};
