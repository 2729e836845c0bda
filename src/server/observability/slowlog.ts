/**
 * The slow log (slowlog.c in Redis): the latest commands that reached `slowlog-log-slower-than`.
 *
 *     newest                                   oldest
 *     [ id 41 ][ id 40 ][ id 39 ] … [ id 12 ]           at most `slowlog-max-len`
 *
 * An entry holds a truncated copy of the request: by default 32 arguments of 128 bytes, with a note
 * of how much was omitted. Secret arguments are redacted (redacted-args.ts).
 * execution/command-stats.ts and slow-commands.ts decide which commands are recorded.
 *
 * COMMANDLOG uses the same class for large requests and replies (traffic.ts).
 */

import Denque from 'denque';
import { ownBytes, ownLatin1 } from '../../datastructs/memory/own-bytes.js';
import type { Args } from '../../resp/args.js';
import type { ClientApi } from '../api/client.js';
import type { Command } from '../api/command-table.js';
import type { SlowLogApi, SlowLogEntry } from '../api/slowlog.js';
import { REDACTED, redactedArgs } from './redacted-args.js';

/** The directives that limit an entry. If arguments are omitted, the last one says how many. */
interface EntryLimits {
  readonly 'slowlog-entry-max-argc': number;
  readonly 'slowlog-entry-max-string-len': number;
}

const DEFAULT_LIMITS: EntryLimits = {
  'slowlog-entry-max-argc': 32,
  'slowlog-entry-max-string-len': 128,
};

export class SlowLog implements SlowLogApi {
  private readonly entries = new Denque<SlowLogEntry>();
  private nextId = 0;

  /** @param now Unix ms @param maxLength `slowlog-max-len` */
  constructor(
    private readonly now: () => number,
    private readonly maxLength: () => number,
    private readonly limits = DEFAULT_LIMITS,
  ) {}

  get length(): number {
    return this.entries.length;
  }

  add(client: ClientApi, command: Command, args: Args, cost: number): void {
    if (this.maxLength() === 0) return;
    this.entries.unshift({
      id: this.nextId++,
      timeSec: Math.floor(this.now() / 1000),
      cost: Math.floor(cost),
      args: shortened(command, args, this.limits),
      addr: client.addr,
      clientName: client.name,
    });
    this.trim();
  }

  newest(count: number): readonly SlowLogEntry[] {
    const found: SlowLogEntry[] = [];
    for (let i = 0; i < count && i < this.entries.length; i++) found.push(this.entries.peekAt(i)!);
    return found;
  }

  reset(): void {
    this.entries.clear();
  }

  /** Drops the oldest entries over the limit. */
  trim(): void {
    const max = this.maxLength();
    while (this.entries.length > max) this.entries.pop();
  }
}

/** The truncated and redacted copy of a request. */
function shortened(command: Command, args: Args, limits: EntryLimits): Uint8Array[] {
  const { 'slowlog-entry-max-argc': maxArgs, 'slowlog-entry-max-string-len': maxBytes } = limits;
  const redacted = redactedArgs(command, args);
  const isLong = args.count > maxArgs;
  const shown = isLong ? maxArgs - 1 : args.count;
  const kept: Uint8Array[] = [];
  for (let i = 0; i < shown; i++)
    kept.push(redacted.includes(i) ? REDACTED : shortenedArg(args, i, maxBytes));
  if (isLong) kept.push(ownLatin1(`... (${args.count - shown} more arguments)`));
  return kept;
}

function shortenedArg(args: Args, i: number, maxBytes: number): Uint8Array {
  const missing = args.len(i) - maxBytes;
  if (missing <= 0) return ownBytes(args.buf, args.off(i), args.len(i));
  const note = Buffer.from(`... (${missing} more bytes)`);
  return ownBytes(Buffer.concat([args.view(i).subarray(0, maxBytes), note]));
}
