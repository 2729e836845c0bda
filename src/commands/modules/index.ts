/** The commands that Redis has in modules. */
import type { CommandSpec } from '../../server/api/command.js';

export const moduleCommands: readonly CommandSpec[] = [];
