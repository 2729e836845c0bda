/**
 * Derives a command's syntax line from its declaration: `MEET <ip> <port> [<cluster-bus-port>]`.
 */
import type { ArgSpec, CommandSpec } from '../server/api/command.js';
import { argumentsOf } from './declare/syntax.js';

/** HELP lines: each subcommand's syntax, followed by its indented summary. */
export function describeSubcommands(specs: readonly CommandSpec[]): string[] {
  return [...specs]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((spec) => [
      [spec.name.toUpperCase(), ...argumentsOf(spec).map(argumentUsage)].join(' '),
      `    ${spec.summary}`,
    ]);
}

function argumentUsage(arg: ArgSpec): string {
  const value = valueUsage(arg);
  const words = [arg.token, value, arg.multiple && `[${value} ...]`].filter(Boolean).join(' ');
  if (arg.optional) return `[${words}]`;
  return arg.type === 'oneof' ? `(${words})` : words;
}

function valueUsage({ args, display, name, type }: ArgSpec): string {
  if (type === 'pure-token') return '';
  return args?.map(argumentUsage).join(type === 'oneof' ? '|' : ' ') ?? `<${display ?? name}>`;
}
