/**
 * What a script has done to the server during an attempt. If it restarts (tiers.ts), it gets the same
 * replies again, so no command runs twice and no line is logged twice.
 *
 * The script may have changed a reply's table, so replies are kept as bytes, and converted again. The
 * latest one stays with the host, and is copied only when another command is about to run.
 *
 * Recording allocates only to grow; guarded by `npm run bench -- jobs`.
 */
import { copyBytes } from '../datastructs/memory/move-bytes.js';
import { withView } from '../datastructs/memory/views.js';
import { RESTART } from './call.js';
import type { ScriptHost } from './host/engine.js';
import { LuaError } from './value.js';

/** A script restarts if its replies would take more bytes than this. */
const MAX_BYTES = 1024 * 1024;
const START_BYTES = 4096;
const NO_BYTES: Buffer = Buffer.alloc(0);

export const DIVERGED = 'internal error: the script took another path after its restart';

/** The result of a command, as `ScriptHost.call` leaves it. */
export type Answer = Pick<ScriptHost, 'reply' | 'replyStart' | 'replyEnd'>;

export class Journal {
  isRecording = false;
  /** The commands that are still to be replayed. */
  left = 0;
  private count = 0;
  private lines = 0;
  private replies = NO_BYTES;
  private end = 0;
  /** For each command: where its reply ends, and a digest by which a replay notices another request. */
  private ends: number[] = [];
  private digests: number[] = [];
  private readonly refusals = new Map<number, string>();

  get bytes(): number {
    return this.replies.length + 16 * this.ends.length;
  }

  /** Starts to record. */
  begin(): void {
    this.close();
    this.isRecording = true;
    this.count = 0;
    this.end = 0;
    if (this.refusals.size > 0) this.refusals.clear();
  }

  /** Starts to replay. */
  rewind(): void {
    this.isRecording = false;
    this.left = this.count;
  }

  /** For a script that neither records nor replays. */
  close(): void {
    this.isRecording = false;
    this.left = 0;
    this.lines = 0;
  }

  /** Releases the memory. */
  forget(): void {
    this.close();
    this.replies = NO_BYTES;
    this.ends = [];
    this.digests = [];
    this.refusals.clear();
  }

  /** Runs the host's request, and records it. @returns its refusal */
  record(host: ScriptHost): string | undefined {
    const { count } = this;
    if (count > 0) this.keepReply(host, count - 1);
    this.digests[count] = digestOf(host);
    const refusal = host.call();
    this.count = count + 1;
    if (refusal !== undefined) this.refusals.set(count, refusal);
    return refusal;
  }

  private keepReply({ reply, replyEnd, replyStart }: ScriptHost, at: number): void {
    const isRefused = this.refusals.size > 0 && this.refusals.has(at);
    const length = isRefused ? 0 : replyEnd - replyStart;
    const { end } = this;
    if (end + length > this.replies.length) this.grow(end + length);
    copyBytes(reply, replyStart, length, this.replies, end);
    this.end = end + length;
    this.ends[at] = end + length;
  }

  private grow(bytes: number): void {
    if (bytes > MAX_BYTES) throw RESTART;
    const larger = Buffer.allocUnsafeSlow(Math.min(MAX_BYTES, Math.max(START_BYTES, 2 * bytes)));
    larger.set(this.replies);
    this.replies = withView(larger);
  }

  /** The recorded answer to the host's request, or its refusal. */
  replay(host: ScriptHost): Answer | string {
    const at = this.count - this.left--;
    if (this.digests[at] !== digestOf(host)) throw new LuaError(DIVERGED, true);
    const refusal = this.refusals.get(at);
    if (refusal !== undefined) return refusal;
    if (this.left === 0) return host;
    const { ends, replies } = this;
    return { reply: replies, replyStart: at === 0 ? 0 : ends[at - 1], replyEnd: ends[at] };
  }

  /** Counts a line for the server log. @returns whether it has been logged before */
  isLogged(): boolean {
    if (!this.isRecording) return this.lines-- > 0;
    this.lines++;
    return false;
  }
}

function digestOf({ request }: ScriptHost): number {
  return (request.size + (request.args.count << 12) + (request.name.length << 20)) & 0x3fffffff;
}
