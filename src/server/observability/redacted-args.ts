/** Hides secret arguments, such as passwords, in the slow log and in MONITOR. */
import type { Args } from '../../resp/args.js';
import type { Command } from '../api/command-table.js';

/** The placeholder for a secret argument. */
export const REDACTED = Buffer.from('(redacted)');
const NONE: readonly number[] = [];

/** The indexes of the request's arguments to redact. */
export function redactedArgs(command: Command, args: Args): readonly number[] {
  return command.spec.redactedArgs?.(args) ?? NONE;
}
