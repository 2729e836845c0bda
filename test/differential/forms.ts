/**
 * A form is a command or a subcommand (`client|id`), with what the generator needs to know about
 * its arguments.
 */

import { argumentsOf } from '../../src/commands/declare/syntax.js';
import type { ArgSpec, CommandDeclaration } from '../../src/server/api/declaration.js';
import { isTtl } from './values.js';

export interface Form {
  /** `get`, `client|id`. */
  readonly name: string;
  /** What a request begins with: `['GET']`, `['CLIENT', 'ID']`. */
  readonly words: readonly string[];
  readonly spec: CommandDeclaration;
  readonly args: readonly ArgSpec[];
  /** The positions where a TTL can appear. */
  readonly ttl: TtlPlaces;
}

export interface TtlPlaces {
  /** Argument indexes; the command name is 0. */
  readonly indexes: ReadonlySet<number>;
  /** Uppercase keywords that precede a TTL. */
  readonly tokens: ReadonlySet<string>;
}

/** All forms of these commands, and of their subcommands. */
export function formsOf(specs: readonly CommandDeclaration[]): Form[] {
  return specs.flatMap((spec) => [
    formOf([spec.name.toUpperCase()], spec),
    ...(spec.subcommands ?? []).map((sub) =>
      formOf([spec.name.toUpperCase(), sub.name.toUpperCase()], sub),
    ),
  ]);
}

/** Looks up the form of a request. */
export class FormTable {
  private readonly byName: ReadonlyMap<string, Form>;

  constructor(forms: readonly Form[]) {
    this.byName = new Map(forms.map((form) => [form.name, form]));
  }

  /**
   * The form that a server resolves a request to; the container itself for an unknown subcommand.
   */
  of(request: readonly Buffer[]): Form | undefined {
    const name = request[0]?.toString('latin1').toLowerCase() ?? '';
    const form = name.includes('|') ? undefined : this.byName.get(name);
    if (form?.spec.subcommands === undefined || request.length < 2) return form;
    return this.byName.get(`${name}|${request[1]!.toString('latin1').toLowerCase()}`) ?? form;
  }
}

/** Whether a version such as `7.0.15` is at least `since`. */
export function isSince(version: string, since: string): boolean {
  const has = version.split('.').map(Number);
  const needs = since.split('.').map(Number);
  for (let i = 0; i < needs.length; i++) {
    const difference = (has[i] ?? 0) - needs[i]!;
    if (difference !== 0) return difference > 0;
  }
  return true;
}

function formOf(words: readonly string[], spec: CommandDeclaration): Form {
  const args = argumentsOf(spec);
  return {
    name: words.join('|').toLowerCase(),
    words,
    spec,
    args,
    ttl: { indexes: fixedTtls(args, words.length), tokens: new Set(ttlTokens(args)) },
  };
}

/** The indexes of TTLs among the leading fixed-position arguments. */
function fixedTtls(args: readonly ArgSpec[], from: number): Set<number> {
  const found = new Set<number>();
  let index = from;
  for (const arg of args) {
    if (arg.optional || arg.multiple || arg.token || arg.args !== undefined) break;
    if (isTtl(arg)) found.add(index);
    index++;
  }
  return found;
}

function ttlTokens(args: readonly ArgSpec[]): string[] {
  return args.flatMap((arg) => [
    ...(isTtl(arg) && arg.token !== undefined ? [arg.token.toUpperCase()] : []),
    ...ttlTokens(arg.args ?? []),
  ]);
}
