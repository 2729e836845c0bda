/**
 * The options that the emulated server lacks, from a command's declared arguments.
 *
 * Only the handler knows whether a word is an option or a value, and which error an unknown option
 * gets. So it runs on arguments in which the missing keywords match nothing, and then takes the same
 * path as the older parser. This requires that it recognizes them with `Args.is`.
 */
import { argumentsOf } from '../../commands/declare/syntax.js';
import { Args } from '../../resp/args.js';
import type { Command } from '../../server/api/command-table.js';
import type { ArgSpec } from '../../server/api/declaration.js';
import { isAmong, type Since } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { declaredSince } from './declared-versions.js';

export interface MissingOptions {
  readonly keywords: ReadonlyMap<string, Since>;
  /** Finite if the remaining arguments have a fixed number, which is then the server's arity. */
  readonly maxArgs: number;
}

export function missingOptions({ parent, spec }: Command, server: EmulatedServer): MissingOptions {
  const keywords = new Map<string, Since>();
  const hide = (arg: ArgSpec, cause: Since): void => {
    if (arg.token !== undefined) keywords.set(arg.token, cause);
    else for (const inner of arg.args ?? []) hide(inner, cause);
  };
  /** The number of words of each argument that the server has; infinite if it varies. */
  const lengthsOf = (args: readonly ArgSpec[]): number[] =>
    args.flatMap((arg) => {
      if (isAmong(server, declaredSince(arg))) return [lengthOf(arg)];
      hide(arg, declaredSince(arg));
      return [];
    });
  const lengthOf = ({ args, multiple, optional, token, type }: ArgSpec): number => {
    const inner = args === undefined ? [Number(type !== 'pure-token')] : lengthsOf(args);
    const choices = type === 'oneof' ? new Set(inner) : new Set([sum(inner)]);
    if (multiple || optional || choices.size > 1) return Number.POSITIVE_INFINITY;
    return Number(token !== undefined) + sum([...choices]);
  };
  // The versions of a module's options are the module's own.
  const hasVersions = spec.module === undefined && spec.args?.includes('@');
  const length = sum(hasVersions ? lengthsOf(argumentsOf(spec)) : []) + (parent ? 2 : 1);
  return { keywords, maxArgs: keywords.size === 0 ? Number.POSITIVE_INFINITY : length };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((a, b) => a + b, 0);
}

/** A view of a request in which some keywords are not recognized. */
export class MaskedArgs extends Args {
  constructor(
    args: Args,
    private readonly keywords: MissingOptions['keywords'],
    private readonly onMasked: (keyword: string) => void,
  ) {
    super(args.buf, args.offs, args.lens, args.hashes);
    this.base = args.base;
    this.count = args.count;
  }

  override is(i: number, word: string): boolean {
    if (!super.is(i, word)) return false;
    if (!this.keywords.has(word)) return true;
    this.onMasked(word);
    return false;
  }
}
