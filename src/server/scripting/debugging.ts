/**
 * SCRIPT DEBUG: a client's debug mode, and the start and end of a debugging session.
 *
 *     SYNC   runs on this server: all other clients wait, and the script's writes are kept
 *     YES    runs on a copy of the dataset (debug-forks.ts), where it is handled like SYNC
 *
 * Only one script runs at a time, so a server has at most one session.
 */
import type { Args } from '../../resp/args.js';
import { ReplyError } from '../../resp/reply-error.js';
import { type ClientApi, ClientFlag } from '../api/client.js';
import type { Clock } from '../api/clock.js';
import type { Config } from '../api/config.js';
import type { Log } from '../api/log.js';
import type { Client } from '../clients/client.js';
import type { DebugForks } from './debug-forks.js';
import { DebugSession } from './debug-session.js';
import type { Runnable, Runnables } from './runnables.js';
import type { ScriptCalls } from './script-calls.js';

const NO_FORK = new ReplyError(
  "ERR Fork() failed: can't run EVAL in debugging mode: Resource temporarily unavailable",
);
const SYNC_STARTED = 'Redis synchronous debugging eval session started';
const SYNC_ENDED = 'Redis synchronous debugging eval session ended';
const FORK_STARTED = 'Redis forked for debugging eval';
const FORK_ENDED = 'Lua debugging session child exiting';
/** How long a debugged script may run without a stop if `busy-reply-threshold` is 0. */
const DEFAULT_TIMEOUT_MS = 5000;

export interface DebuggingParts {
  readonly calls: ScriptCalls;
  readonly clock: Clock;
  readonly config: Config;
  /** Undefined if this server is itself the copy for a forked session. */
  readonly forks: DebugForks | undefined;
  readonly log: Log;
  /** Resumes the script. */
  resume(): void;
  /** Aborts the script with this error. */
  endWith(error: string): void;
}

export class Debugging {
  /** Set while a script is being debugged on this server. */
  session: DebugSession | undefined = undefined;

  constructor(private readonly parts: DebuggingParts) {}

  /** SCRIPT DEBUG */
  setMode(client: ClientApi, mode: 'yes' | 'sync' | 'no'): void {
    client.flags &= ~(ClientFlag.ScriptDebug | ClientFlag.ScriptDebugSync);
    if (mode !== 'no') client.flags |= ClientFlag.ScriptDebug;
    if (mode === 'sync') client.flags |= ClientFlag.ScriptDebugSync;
  }

  /**
   * Starts a session.
   * @param request the EVAL request to debug
   * @returns true if the session runs on this server; false if it was started on a copy, which
   *   leaves the caller nothing to do
   * @throws ReplyError if no copy can be made now; the client's debug mode is then turned off
   */
  begin(client: Client, request: Args): boolean {
    const { calls, clock, config, endWith, forks, resume, log } = this.parts;
    if (!isSync(client) && forks !== undefined) {
      if (forks.begin(client, request)) return false;
      client.flags &= ~ClientFlag.ScriptDebug;
      throw NO_FORK;
    }
    log.notice(isSync(client) ? SYNC_STARTED : FORK_STARTED);
    this.session = new DebugSession({
      source: request.text(1),
      host: calls,
      send: (bytes) => client.queueReply([bytes]),
      resume,
      end: endWith,
      micros: () => clock.micros(),
      timeoutMs: () => config.values['busy-reply-threshold'] || DEFAULT_TIMEOUT_MS,
    });
    return true;
  }

  /** Compiles the script for the session that `begin` has started. @throws ReplyError */
  runnable(runnables: Runnables, source: string): Runnable {
    const session = this.session!;
    const { flags, name } = runnables.ofSource(source);
    const script = runnables.forDebugging(source, session);
    return {
      script: {
        start: (_host, args, firstKey, keyCount) =>
          script.start(session.host, args, firstKey, keyCount),
      },
      name,
      flags,
    };
  }

  /**
   * Ends the session, if there is one, once its script has finished. The script's reply follows.
   */
  end(client: Client): void {
    const { session } = this;
    if (session === undefined) return;
    this.session = undefined;
    session.finish();
    client.close(true);
    this.parts.log.notice(isSync(client) ? SYNC_ENDED : FORK_ENDED);
  }
}

function isSync(client: ClientApi): boolean {
  return (client.flags & ClientFlag.ScriptDebugSync) !== 0;
}
