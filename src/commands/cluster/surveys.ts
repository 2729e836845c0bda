/** Declarations of CLUSTER SLOT-STATS and CLUSTERSCAN. Their handlers are loaded lazily. */
import { onDemand } from '../../platform/on-demand.js';
import type { CommandSpec } from '../../server/api/command.js';
import { oneKey } from '../key-specs.js';
import { SCAN_ARGS } from '../scan-options.js';
import { scanCluster } from './cluster-scan.js';
import { replySlotStats } from './slot-stats.js';

export const slotStats: CommandSpec = {
  name: 'slot-stats',
  summary: "Returns key counts and usage statistics for this node's slots.",
  since: '8.2.0',
  valkeySince: '8.0.0',
  group: 'cluster',
  complexity: 'O(N) for N slots.',
  arity: -4,
  flags: ['loading', 'stale'],
  tips: ['nondeterministic_output', 'request_policy:all_shards'],
  args: '(SLOTSRANGE start-slot:int end-slot:int|ORDERBY metric [LIMIT limit:int] [ASC|DESC])',
  reply: { arrayOf: { tuple: ['integer', { mapOf: 'integer' }] } },
  run: (call) => call.server.longReads.run(onDemand(replySlotStats)(call)),
};

export const clusterscan: CommandSpec = {
  name: 'clusterscan',
  summary: 'Iterates over the keys of the whole cluster with a cursor.',
  since: '9.1.0',
  onlyIn: 'valkey',
  group: 'cluster',
  complexity: 'O(1) per key, over a full iteration.',
  arity: -2,
  flags: ['readonly', 'touches_arbitrary_keys'],
  traits: ['RoutedByCursor'],
  categories: ['keyspace'],
  keys: [oneKey(['not_key'])],
  args: `cursor ${SCAN_ARGS} [TYPE type] [SLOT slot:int]`,
  tips: ['nondeterministic_output', 'request_policy:special', 'response_policy:special'],
  reply: { tuple: ['bulk', { arrayOf: 'bulk' }] },
  run: (call) => onDemand(scanCluster)(call),
};
