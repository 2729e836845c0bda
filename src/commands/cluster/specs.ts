/** Declarations shared by the CLUSTER subcommands. */
import type { CommandFlag } from '../../server/api/command.js';

/** Flags of the subcommands that change the cluster configuration. */
export const CHANGES_CLUSTER: readonly CommandFlag[] = ['admin', 'no_async_loading', 'stale'];

/** Limit for an epoch given as an argument, so that later increments stay exact. */
export const MAX_GIVEN_EPOCH = 2 ** 48;

export const SLOT_RANGES = '(range: start-slot:int end-slot:int)...';
