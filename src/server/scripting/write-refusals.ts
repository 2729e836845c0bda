/**
 * The errors for a script that may not write now: on a read-only replica, after a disk error, or
 * with too few replicas.
 *
 * A script with a shebang is checked before it starts; one without is checked at its first write.
 * Each case has its own error text, and both differ from the gate's (gate.ts) for a single command.
 */
import { CommandBit } from '../api/command-table.js';
import { type DiskGate, NO_REPLICAS, READ_ONLY, type ReplicaGate } from '../execution/gate.js';

export interface WriteState {
  disk(): DiskGate;
  replica(): ReplicaGate;
  /** `min-replicas-to-write` */
  hasReplicas(): boolean;
}

const SCRIPT_ON_REPLICA = 'READONLY Can not run script with write flag on readonly replica';
/** The prefix of the disk gate's error when writing to the AOF fails. */
const AOF_FAILS = 'MISCONF Errors writing to the AOF file: ';
const SCRIPT_AOF_FAILS =
  "MISCONF Redis is configured to persist data to AOF, but it's currently unable to persist to " +
  "disk. Writable scripts are blocked. Use 'no-writes' flag for read only scripts. AOF error: ";
const SCRIPT_RDB_FAILS =
  "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to " +
  "disk. Writable scripts are blocked. Use 'no-writes' flag for read only scripts.";

export class WriteRefusals {
  constructor(private readonly state: WriteState) {}

  /** For a script without a shebang: the error of a stale replica that refuses reads. */
  ofAnyScript(): string | undefined {
    return this.state.replica().staleRefusal(CommandBit.Readonly);
  }

  /** For a write command inside a script: the error with a leading `-`, or undefined if allowed. */
  ofCommand(): string | undefined {
    const { state } = this;
    if (state.replica().isReadonly) return `-${READ_ONLY}`;
    const { refusal } = state.disk();
    if (refusal !== undefined) return `-${refusal}`;
    return state.hasReplicas() ? undefined : `-${NO_REPLICAS}`;
  }

  /** For a script whose flags allow writes: the error on a read-only replica or failing disk. */
  ofScript(): string | undefined {
    const { state } = this;
    if (state.replica().isReadonly) return SCRIPT_ON_REPLICA;
    const { refusal } = state.disk();
    if (refusal === undefined) return undefined;
    if (!refusal.startsWith(AOF_FAILS)) return SCRIPT_RDB_FAILS;
    return SCRIPT_AOF_FAILS + refusal.slice(AOF_FAILS.length);
  }

  /** For the same script: the error if `min-replicas-to-write` is not met. */
  ofScriptMinReplicas(): string | undefined {
    return this.state.hasReplicas() ? undefined : NO_REPLICAS;
  }
}
