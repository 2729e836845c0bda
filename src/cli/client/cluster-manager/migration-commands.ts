/**
 * The two sets of commands for atomic slot migration: Valkey 9's, which go to the source, and
 * Redis 8.4's, which go to the target. respd has both. Each server migrates only to its own kind.
 */
import type { Reply } from '../../../server/network/link.js';
import { type ManagedNode, NodeError } from './node.js';

export interface Job {
  readonly id: string;
  readonly isRunning: boolean;
  readonly error: string;
}

export interface MigrationCommands {
  /** The node that starts and cancels a migration. */
  readonly driver: 'source' | 'target';
  readonly list: readonly string[];
  start(bounds: readonly number[], targetId: string): (string | number)[];
  cancel(id: string): string[];
}

const VALKEY: MigrationCommands = {
  driver: 'source',
  list: ['GETSLOTMIGRATIONS'],
  start: (bounds, targetId) => ['MIGRATESLOTS', 'SLOTSRANGE', ...bounds, 'NODE', targetId],
  cancel: () => ['CANCELSLOTMIGRATIONS'],
};

const REDIS: MigrationCommands = {
  driver: 'target',
  list: ['MIGRATION', 'STATUS', 'ALL'],
  start: (bounds) => ['MIGRATION', 'IMPORT', ...bounds],
  cancel: (id) => ['MIGRATION', 'CANCEL', 'ID', id],
};

export async function jobsOf(node: ManagedNode, { list }: MigrationCommands): Promise<Job[]> {
  return ((await node.command('CLUSTER', ...list)) as Reply[][]).map((pairs) => {
    const field = (name: RegExp) =>
      String(pairs.find((_, i) => i % 2 === 1 && name.test(String(pairs[i - 1]))) ?? '');
    return {
      id: field(/^(name|id)$/),
      isRunning: !/^(success|completed|failed|cancell?ed)$/.test(field(/^state$/)),
      error: field(/^(message|last_error)$/),
    };
  });
}

/** Ignores an error reply, but not a lost connection. */
export function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof NodeError) || error.reason.startsWith('CLOSED')) throw error;
}

/** @returns the commands that can start a migration between these masters, or why none can */
export async function commonCommands(
  nodes: readonly ManagedNode[],
): Promise<MigrationCommands | string> {
  let first: MigrationCommands[] | undefined;
  for (const node of nodes) {
    const known: MigrationCommands[] = [];
    for (const commands of [VALKEY, REDIS]) {
      const jobs = await jobsOf(node, commands).catch(ignoreRefusal);
      if (jobs?.some(({ isRunning }) => isRunning))
        return `${node.address} is already migrating slots`;
      if (jobs !== undefined) known.push(commands);
    }
    if (known.length === 0) return `${node.address} lacks it, or does not allow it for this user`;
    first ??= known;
    if (known.length !== first.length || known[0] !== first[0])
      return `${nodes[0]!.address} and ${node.address} are different kinds of server`;
  }
  return first![0]!;
}
