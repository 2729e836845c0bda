/** The HELP subcommand of container commands. */
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';

/**
 * Declares a HELP subcommand.
 * @param container the command's name in uppercase
 * @param lines each subcommand's syntax, followed by its indented description. A function is
 *   called only when HELP runs.
 */
export function helpCommand(
  container: string,
  since: string,
  categories: readonly string[],
  lines: readonly string[] | (() => readonly string[]),
): CommandSpec {
  return {
    name: 'help',
    summary: 'Lists the subcommands with their syntax.',
    since,
    group: 'server',
    complexity: 'O(1)',
    arity: 2,
    flags: ['loading', 'stale'],
    categories,
    reply: { arrayOf: 'status' },
    run({ reply }: Call) {
      reply.statuses(helpLines(container, typeof lines === 'function' ? lines() : lines));
    },
  };
}

/** Adds the standard first line and the closing HELP entry. */
export function helpLines(container: string, lines: readonly string[]): readonly string[] {
  return [
    `${container} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`,
    ...lines,
    'HELP',
    '    Print this help.',
  ];
}
