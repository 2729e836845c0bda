/** What specs of CLUSTER's subcommands share. */
import type { ArgSpec, CommandFlag } from '../../server/api/command.js';

/** Flags of those that change what this node knows of the cluster. */
export const CHANGES_CLUSTER: readonly CommandFlag[] = ['admin', 'no_async_loading', 'stale'];

/** Above an epoch that a command names there has to be room to count on. */
export const MAX_GIVEN_EPOCH = 2 ** 48;

export const SLOT_RANGES: ArgSpec = {
  name: 'range',
  type: 'block',
  multiple: true,
  args: [
    { name: 'start-slot', type: 'integer' },
    { name: 'end-slot', type: 'integer' },
  ],
};
