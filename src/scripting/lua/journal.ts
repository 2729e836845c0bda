/**
 * What a script has done to the server in the first tier. If it restarts as compiled code (tiers.ts), it
 * gets the same replies again, so no command runs twice and no line is logged twice.
 *
 * Unlike a plain form (replay.ts), the script may have changed a reply's table or caught its error.
 * So replies are kept as bytes, and converted again.
 */
import { latin1Text } from '../../text/latin1.js';
import type { ScriptHost } from '../engine.js';
import { RESTART } from './call.js';
import { LuaError } from './value.js';

/** A script that receives more bytes than this restarts. */
const MAX_BYTES = 1024 * 1024;

export const DIVERGED = 'internal error: the script took another path after it was compiled';

/** The result of a command, as `ScriptHost.call` leaves it. */
export type Answer = Pick<ScriptHost, 'reply' | 'replyStart' | 'replyEnd'>;

interface Entry {
  /** The request's name and size, by which a replay notices that it has diverged. */
  readonly name: string;
  readonly size: number;
  readonly refusal: string | undefined;
  /** Undefined for the reply that exceeded the limit. It is the last, so the host still has it. */
  readonly reply: string | undefined;
}

export class Journal {
  private readonly entries: Entry[] = [];
  private bytes = 0;
  private lines = 0;
  /** The next entry to replay; negative while recording. */
  private next = -1;

  get isReplaying(): boolean {
    return this.next >= 0 && this.next < this.entries.length;
  }

  rewind(): void {
    this.next = 0;
  }

  /** Records the command that has just run, unless the script has restarted. */
  record(host: ScriptHost, refusal: string | undefined): void {
    if (this.next >= 0) return;
    const { name, size } = host.request;
    const length = refusal === undefined ? host.replyEnd - host.replyStart : 0;
    this.bytes += length;
    const fits = this.bytes <= MAX_BYTES;
    const reply = fits ? latin1Text(host.reply, host.replyStart, length) : undefined;
    this.entries.push({ name, size, refusal, reply });
    if (!fits) throw RESTART;
  }

  /** The recorded answer to the host's request, or its refusal. */
  replay(host: ScriptHost): Answer | string {
    const { name, refusal, reply, size } = this.entries[this.next++];
    if (name !== host.request.name || size !== host.request.size)
      throw new LuaError(DIVERGED, true);
    if (reply === undefined) return host;
    return (
      refusal ?? { reply: Buffer.from(reply, 'latin1'), replyStart: 0, replyEnd: reply.length }
    );
  }

  /** Counts a line for the server log. @returns whether it has been logged before */
  isLogged(): boolean {
    if (this.next >= 0) return this.lines-- > 0;
    this.lines++;
    return false;
  }
}
