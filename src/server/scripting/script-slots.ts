/**
 * Checks the keys that a script accesses in cluster mode (scriptVerifyClusterState in Redis's
 * script.c). The keys must be local, because a client cannot be redirected in the middle of a
 * script. They must also hash to one slot if the script declares flags without
 * allow-cross-slot-keys.
 */
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Command } from '../api/command-table.js';
import type { Client } from '../clients/client.js';
import {
  CLUSTER_DOWN,
  firstSlot,
  NO_SLOT,
  ONLY_READS,
  SLOT_HELD,
  type SlotRouter,
} from '../execution/slot-router.js';
import { allowsAnySlot, ScriptFlag } from './script-flags.js';

const NO_CLUSTER = new ReplyError("ERR Can not run script on cluster, 'no-cluster' flag is set.");
const NOT_HERE = 'Script attempted to access a non local key in a cluster node';
const OTHER_SLOT = 'Script attempted to access keys that do not hash to the same slot';
const SCRIPT_ERRORS: Readonly<Record<string, string>> = {
  [CLUSTER_DOWN]: 'Script attempted to execute a command while the cluster is down',
  [ONLY_READS]:
    'Script attempted to execute a write command while the cluster is down and readonly',
  [SLOT_HELD]: 'Script attempted to access undeclared keys while their slot is being migrated',
};

export class ScriptSlots {
  /** The slot of the keys accessed so far. */
  private slot = NO_SLOT;
  private allowsAny = false;

  constructor(private readonly router: SlotRouter) {}

  /** Called when a script starts. @param flags bits of ScriptFlag @throws ReplyError */
  begin(command: Command, args: Args, flags: number): void {
    if ((flags & ScriptFlag.NoCluster) !== 0) throw NO_CLUSTER;
    this.allowsAny = allowsAnySlot(flags);
    this.slot = this.allowsAny ? NO_SLOT : firstSlot(command, args);
  }

  /** The error if the script may not run this command; undefined if it may. */
  refusal(client: Client, command: Command, args: Args): string | undefined {
    const error = this.router.route(client, command, args, command.bits);
    if (error !== undefined) return SCRIPT_ERRORS[error] ?? NOT_HERE;
    if (this.allowsAny) return undefined;
    const slot = firstSlot(command, args);
    if (this.slot === NO_SLOT) this.slot = slot;
    return slot === NO_SLOT || slot === this.slot ? undefined : OTHER_SLOT;
  }
}
