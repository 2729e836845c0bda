/** Lets the nodes of a query find out whether they have the same definitions (definitions.ts). */
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../call.js';

/** The error of a query whose nodes have different definitions. It may succeed after `catchUp`. */
export class DefinitionMismatch extends ReplyError {}

/** The digests of the definitions that the running command depends on, by name. */
export function usedDigests(call: Call): Map<string, string> {
  const { modules } = call.server;
  if (modules.isEmpty) return new Map();
  const store = modules.definitions();
  return new Map(
    store.usedBy(call.command.fullName, call.args).map((name) => [name, store.digest(name)]),
  );
}

/** @returns the name of a definition in which two results of `usedDigests` differ */
export function firstDifference(
  a: ReadonlyMap<string, string>,
  b: ReadonlyMap<string, string>,
): string | undefined {
  return [...a.keys(), ...b.keys()].find((name) => a.get(name) !== b.get(name));
}
