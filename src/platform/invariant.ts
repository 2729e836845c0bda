/**
 * Assertions on respd's own logic, placed before protocol decisions that cannot be taken back. A
 * violation is always a bug: what a peer, a file or an operator can cause needs validation instead.
 *
 * Watchers see a violation before it is thrown, so that no `catch` can hide it. The standalone server
 * exits from its watcher (cli/crash.ts), and the simulation fails the run. An embedded server must not
 * end its application, so there the error only aborts the operation, and is logged.
 */

export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

type Watcher = (error: InvariantError) => void;

const watchers = new Set<Watcher>();

/** Reports every violation in this process to `watcher`. @returns a function that stops that */
export function watchInvariants(watcher: Watcher): () => void {
  watchers.add(watcher);
  return () => void watchers.delete(watcher);
}

/** @param message the rule that must hold */
export function invariant(condition: unknown, message: string): asserts condition {
  if (condition) return;
  const error = new InvariantError(`Invariant violated: ${message}. This is a bug in respd.`);
  for (const watcher of watchers) watcher(error);
  throw error;
}
