/** `--cluster SUBCOMMAND`: creates, inspects and changes a cluster, with the output of redis-cli. */
import { CommandError } from '../../../server/network/link.js';
import { UsageError } from '../../usage-error.js';
import type { ClientOptions } from '../client-options.js';
import { commandWords } from '../command-words.js';
import { reportOf } from '../connection.js';
import { formatReply } from '../redis-format.js';
import type { Stdio } from '../stdio.js';
import { checkCluster, showInfo } from './check.js';
import { create } from './create.js';
import { fix } from './fix.js';
import { ClusterFailure, Manager } from './manager.js';
import { addNode, deleteNode } from './membership.js';
import { rebalance } from './rebalance.js';
import { reshard } from './reshard.js';
import { addressArgument, Topology } from './topology.js';

interface Subcommand {
  /** The arguments, and then one line per option. */
  readonly usage: readonly string[];
  readonly minArgs: number;
  readonly maxArgs?: number;
  /** @returns whether it succeeded */
  run(manager: Manager, args: readonly string[]): Promise<boolean>;
}

const MIGRATION_OPTIONS = ['--cluster-timeout MS', '--cluster-pipeline KEYS', '--cluster-replace'];

/** A subcommand whose only argument is the address of any node. */
function onCluster(
  options: readonly string[],
  run: (topology: Topology) => Promise<boolean>,
): Subcommand {
  return {
    usage: ['HOST:PORT', ...options],
    minArgs: 1,
    run: async (manager, args) => run(await Topology.load(manager, addressArgument(args))),
  };
}

const SUBCOMMANDS: ReadonlyMap<string, Subcommand> = new Map<string, Subcommand>([
  ['create', { usage: ['HOST:PORT ...', '--cluster-replicas COUNT'], minArgs: 1, run: create }],
  [
    'check',
    onCluster(['--cluster-search-multiple-owners'], (topology) =>
      showInfo(topology).then(() => checkCluster(topology)),
    ),
  ],
  ['info', onCluster([], (topology) => showInfo(topology).then(() => true))],
  [
    'fix',
    onCluster(
      [
        '--cluster-search-multiple-owners',
        '--cluster-fix-with-unreachable-masters',
        ...MIGRATION_OPTIONS,
      ],
      fix,
    ),
  ],
  [
    'reshard',
    onCluster(
      [
        '--cluster-from ID,...|all',
        '--cluster-to ID',
        '--cluster-slots COUNT',
        '--cluster-use-atomic-slot-migration',
        ...MIGRATION_OPTIONS,
      ],
      reshard,
    ),
  ],
  [
    'rebalance',
    onCluster(
      [
        '--cluster-weight ID=WEIGHT ...',
        '--cluster-use-empty-masters',
        '--cluster-threshold PERCENT',
        '--cluster-simulate',
        '--cluster-use-atomic-slot-migration',
        ...MIGRATION_OPTIONS,
      ],
      rebalance,
    ),
  ],
  [
    'add-node',
    {
      usage: ['NEW_HOST:PORT HOST:PORT', '--cluster-slave', '--cluster-master-id ID'],
      minArgs: 2,
      maxArgs: 2,
      run: addNode,
    },
  ],
  ['del-node', { usage: ['HOST:PORT ID'], minArgs: 2, maxArgs: 2, run: deleteNode }],
  [
    'call',
    {
      usage: ['HOST:PORT COMMAND ...', '--cluster-only-masters', '--cluster-only-replicas'],
      minArgs: 2,
      run: callAll,
    },
  ],
  ['help', { usage: [''], minArgs: 0, run: showHelp }],
]);

/** @returns the exit status @throws UsageError */
export async function runClusterManager(options: ClientOptions, stdio: Stdio): Promise<number> {
  const { cluster, command: args } = options;
  const subcommand = SUBCOMMANDS.get(cluster.subcommand);
  if (/^(set-timeout|import|backup)$/.test(cluster.subcommand))
    throw new UsageError(`respd's client does not support --cluster ${cluster.subcommand}.`);
  if (subcommand === undefined) throw new UsageError('Unknown --cluster subcommand');
  if (args.length < subcommand.minArgs || args.length > (subcommand.maxArgs ?? args.length))
    throw new UsageError('[ERR] Wrong number of arguments for specified --cluster sub command');
  const manager = new Manager(options, stdio);
  try {
    return (await subcommand.run(manager, args)) ? 0 : 1;
  } catch (error) {
    if (error instanceof CommandError) throw new UsageError(reportOf(error));
    if (!(error instanceof ClusterFailure)) throw error;
    manager.print(error.message);
    return 1;
  } finally {
    await manager.close();
  }
}

/** `--cluster call`: sends a command to every node. */
async function callAll(manager: Manager, args: readonly string[]): Promise<boolean> {
  const { options, settings, stdio } = manager;
  const { nodes } = await Topology.load(manager, addressArgument(args.slice(0, 1)));
  const words = (await commandWords(options, stdio)).slice(1);
  manager.print(`>>> Calling ${words.join(' ')}`);
  for (const { address, isMaster, link } of nodes) {
    if (settings.onlyRole === (isMaster ? 'replica' : 'master')) continue;
    const reply = await link.request(words).catch(() => undefined);
    manager.write(`${address}: ${reply ? '' : 'Failed!\n'}`);
    if (reply) stdio.stdout.write(formatReply(reply, { ...options, format: 'raw' }));
  }
  return true;
}

async function showHelp(manager: Manager): Promise<boolean> {
  manager.print('Cluster Manager Commands:');
  for (const [name, { usage }] of SUBCOMMANDS)
    manager.print(`  ${name.padEnd(15)}${usage.join(`\n${' '.repeat(17)}`)}`.trimEnd());
  manager.print(
    '\nHOST:PORT is any working node of the cluster. --cluster-yes answers all confirmations.',
  );
  return true;
}
