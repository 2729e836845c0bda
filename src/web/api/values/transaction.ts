/** Check-and-set on one key with WATCH, MULTI and EXEC, on whichever node serves the key. */
import { type Argument, CommandError, type Reply } from '../../../server/network/link.js';
import type { Commands, Connections } from '../../connections.js';
import { HttpError } from '../../http.js';

const MAX_ATTEMPTS = 20;
const REDIRECTIONS = ['MOVED', 'ASK', 'TRYAGAIN'];

export type Command = readonly Argument[];

/**
 * Runs the commands that `plan` returns, if the key has not changed since `plan` began to read it.
 * Otherwise `plan` runs again. A transaction has no rollback, so if one command can fail, the others
 * must have no effect in that case.
 * @returns the commands' replies
 */
export async function transact(
  connections: Connections,
  key: Buffer,
  plan: (node: Commands) => Promise<readonly Command[]>,
): Promise<Reply[]> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const { link, isAsking } = await connections.watch(key);
    const command = (...args: Argument[]) => {
      if (isAsking) link.command('ASKING').catch(() => {});
      return link.command(...args);
    };
    try {
      const commands = await plan({ command });
      // Without the wait, the commands would run unguarded for a user who may not run MULTI.
      await command('MULTI');
      const sent = [...commands, ['EXEC']].map((args) => link.command(...args));
      const replies = (await Promise.all(sent)).at(-1) as Reply[] | null;
      const failure = replies?.find((reply) => reply instanceof Error);
      if (failure !== undefined) throw failure;
      if (replies !== null) return replies;
    } catch (error) {
      await link.command('UNWATCH').catch(() => {});
      if (!(error instanceof CommandError && REDIRECTIONS.includes(error.code))) throw error;
    }
  }
  throw new HttpError(409, 'Other clients write to this key too often. Nothing was changed.');
}
