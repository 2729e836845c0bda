/** Helpers shared by the SENTINEL subcommands. */
import { answerWith } from '../../commands/answer.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { ServerApi } from '../../server/api/server.js';
import type { Sentinel } from '../sentinel.js';
import type { Group } from '../state/group.js';

const NO_SUCH_MASTER = new ReplyError('ERR No such master with that name');
const NOT_SAVED = new ReplyError('ERR Failed to save config file. Check server logs.');

export const COMMON = {
  since: '2.8.4',
  group: 'sentinel',
  complexity: 'O(N) for N instances involved.',
  flags: ['admin', 'sentinel', 'only_sentinel'],
} as const satisfies Partial<CommandSpec>;

/**
 * Returns the Sentinel with its clock updated. The cast is safe: these commands exist only in
 * Sentinel mode.
 */
export function sentinelOf({ server }: Call): Sentinel {
  const { sentinel } = server as ServerApi & { readonly sentinel: Sentinel };
  sentinel.state.view.wake();
  return sentinel;
}

/** The group of the master named by the subcommand's first argument. @throws ReplyError */
export function groupOf(call: Call): Group {
  const group = sentinelOf(call).state.view.groups.get(call.args.text(2));
  if (group === undefined) throw NO_SUCH_MASTER;
  return group;
}

/** Redis 8 rejects control characters in names and paths. @param what begins the error @throws ReplyError */
export function checkPrintable(call: Call, what: string, text: string): void {
  const hasControl = [...text].some((char) => char < ' ' || char === '\x7f');
  if (hasControl && call.follows.strictNames)
    throw new ReplyError(`ERR ${what} must not contain control characters`);
}

export function wordsFrom({ args }: Call, first: number): string[] {
  return Array.from({ length: args.count - first }, (_, i) => args.text(first + i));
}

/**
 * Replies once the config file has been saved. If the save fails, the reply is an error but the
 * change stays in effect.
 * @param change an asynchronous change to wait for first. It may reject with a ReplyError.
 */
export function answerWhenSaved(
  call: Call,
  answer: (reply: ReplyWriter) => void = (reply) => reply.ok(),
  change: Promise<void> = Promise.resolve(),
): void {
  const { store } = sentinelOf(call);
  const outcome = change.then(
    () =>
      new Promise<ReplyError | undefined>((done) =>
        store.save((isSaved) => done(isSaved ? undefined : NOT_SAVED)),
      ),
    (error: ReplyError) => error,
  );
  answerWith(call, outcome, (reply, error) =>
    error === undefined ? answer(reply) : reply.error(error),
  );
}
