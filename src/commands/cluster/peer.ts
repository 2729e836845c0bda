/** CLUSTER PEER: the requests between nodes for cluster-wide queries (cluster/fan-out/peer-steps.ts). */
import type { CommandSpec } from '../../server/api/command.js';
import { clusterOf } from './cluster-of.js';

export const peer: CommandSpec = {
  name: 'peer',
  summary: 'Internal: authenticates another node, or takes its part of a cluster-wide query.',
  since: '9.0.0',
  group: 'cluster',
  complexity: 'O(1)',
  arity: -3,
  // A node proves its identity in another way than with AUTH.
  flags: ['no_auth', 'noscript', 'no_multi', 'loading', 'stale', 'skip_monitor', 'skip_slowlog'],
  traits: ['ChangesSession', 'NodeProtocol'],
  docFlags: ['syscmd'],
  args: 'step [argument]...',
  reply: 'any',
  run: (call) => clusterOf(call).fanOut.peerStep(),
};
