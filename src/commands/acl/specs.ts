/** Declarations and helpers shared by the ACL subcommands. */
import type { Args } from '../../resp/args.js';
import type { CommandSpec } from '../../server/api/command.js';

/** For subcommands that do not have the `admin` flag. */
export const OPEN = {
  since: '6.0.0',
  group: 'server',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
} as const satisfies Partial<CommandSpec>;

/** For subcommands that show or change the permissions of users. */
export const ADMIN = {
  since: '6.0.0',
  group: 'server',
  flags: ['admin', 'noscript', 'loading', 'stale', 'sentinel'],
} as const satisfies Partial<CommandSpec>;

export const ON_ALL_NODES = ['request_policy:all_nodes', 'response_policy:all_succeeded'];

/** The arguments from `first` on, as latin1 strings. */
export function textsFrom(args: Args, first: number): string[] {
  const texts: string[] = [];
  for (let i = first; i < args.count; i++) texts.push(args.text(i));
  return texts;
}
