/**
 * The cluster commands. A standalone server declares them too, and rejects them when they are
 * called.
 */

import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { helpCommand, helpLines } from '../server/help.js';
import { describeSubcommands } from '../usage.js';
import { clusterOf } from './cluster-of.js';
import { migration } from './migration.js';
import { moveSubcommands } from './moves.js';
import { nodeSubcommands } from './nodes.js';
import { peer } from './peer.js';
import { asking, readonly, readwrite } from './session.js';
import { flushslot, trimslots } from './slot-deletion.js';
import { slotSubcommands } from './slots.js';
import { clusterscan, slotStats } from './surveys.js';

const SUBCOMMANDS = [
  ...nodeSubcommands,
  ...slotSubcommands,
  ...moveSubcommands,
  flushslot,
  migration,
  peer,
  slotStats,
];

const help: CommandSpec = {
  ...helpCommand('CLUSTER', '5.0.0', [], []),
  group: 'cluster',
  run(call: Call) {
    clusterOf(call);
    call.reply.statuses(helpLines('CLUSTER', describeSubcommands(SUBCOMMANDS)));
  },
};

const cluster: CommandSpec = {
  name: 'cluster',
  summary: 'Inspects and administers the cluster.',
  since: '3.0.0',
  group: 'cluster',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  traits: ['Handshake'],
  reply: 'any',
  subcommands: [...SUBCOMMANDS, help],
};

export const clusterCommands: readonly CommandSpec[] = [
  asking,
  cluster,
  clusterscan,
  readonly,
  readwrite,
  trimslots,
];
