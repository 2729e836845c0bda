/** The times and flushes of an AOF, and the place where `--until` or `--before-flush` ends it. */
import { AofFileReader, beginsWithRdb } from '../../formats/aof/file-reader.js';
import type { AofPlace } from '../../formats/aof/load.js';
import { openFile } from '../../formats/open-file.js';
import type { AofOnDisk } from '../../persistence/loading/aof-source.js';
import { DialectReader } from '../../persistence/rdb/dialect.js';
import type { Args } from '../../resp/args.js';
import { UsageError } from '../usage-error.js';
import type { AofEnd } from './restore-options.js';

/**
 * The flush of a restore. Servers log a command as it was spelled, so a second `--before-flush` can pass
 * over the flush of the first, and go back to the same data.
 */
export const RESTORE_FLUSH = ['FlushAll', 'aSync'] as const;

const FLUSHES_SHOWN = 10;
const LOST_HISTORY =
  'A rewrite or a full sync removes the history before it. Try the AOF of a replica or another member, an older copy, or a backup.';

interface Flush {
  readonly command: string;
  /** In Unix seconds; NaN without timestamps. */
  readonly seconds: number;
  /** That of its MULTI, if it has one. */
  readonly place: AofPlace;
}

export class AofHistory {
  // All times are Unix seconds, and NaN if they are unknown.
  private baseSeconds = Number.NaN;
  /** From this time on, each write has a known time. */
  private datedSeconds = Number.NaN;
  private lastSeconds = Number.NaN;
  private hasUndatedWrites = false;
  private readonly flushes: Flush[] = [];
  /** The first command or transaction after the time of `--until`. */
  private firstLate: AofPlace | undefined = undefined;

  /** Reads all commands. @throws UsageError if a file is malformed; the file system's errors */
  constructor(
    private readonly aof: AofOnDisk,
    private readonly end: AofEnd | undefined,
  ) {
    for (const [part, { name }] of aof.manifest.parts.entries()) {
      const path = aof.store.path(name);
      using file = openFile(aof.files, path, 'read');
      if (!beginsWithRdb(aof.files, file.fd)) this.readCommands(part, path);
      // A file from before Redis 7 has commands after its RDB data.
      else if (!name.endsWith('.rdb')) this.hasUndatedWrites = true;
      else this.baseSeconds = DialectReader.ofFile(aof.files, path).createdMs / 1000;
    }
  }

  /** Lines for the user: how far back the AOF reaches, and its flushes. */
  describe(): string[] {
    const { baseSeconds, datedSeconds, flushes, lastSeconds } = this;
    const since = baseSeconds || datedSeconds;
    const stamps = lastSeconds
      ? `--until can go back to ${timeText(datedSeconds)}, and its last timestamp is ${timeText(lastSeconds)}`
      : 'It has no timestamps';
    const listed = flushes.map(({ command, seconds }, i) => {
      return `  Flush ${i + 1}: ${command}${seconds ? ` at ${timeText(seconds)}` : ''}`;
    });
    return [
      `The AOF reaches back to its creation or last rewrite${since ? `, at ${timeText(since)}` : ''}. ${stamps}.`,
      ...listed.slice(-FLUSHES_SHOWN),
    ];
  }

  /** @returns undefined for the whole AOF @throws UsageError if it does not reach that end */
  findEnd(): { place: AofPlace; text: string } | undefined {
    const { end, flushes } = this;
    if (end === undefined) return undefined;
    if ('untilSeconds' in end) return this.findTime(end.untilSeconds);
    if (flushes.length === 0)
      throw new UsageError(`The AOF has no FLUSHALL or FLUSHDB. ${LOST_HISTORY}`);
    const number = end.flush === 'last' ? flushes.length : end.flush;
    if (number > flushes.length)
      throw new UsageError(`The last flush of the AOF has the number ${flushes.length}.`);
    return { place: flushes[number - 1]!.place, text: `before flush ${number}` };
  }

  private findTime(seconds: number): { place: AofPlace; text: string } {
    const time = timeText(seconds);
    if (!this.lastSeconds)
      throw new UsageError(
        '--until needs timestamps, which a server writes only with aof-timestamp-enabled yes.',
      );
    if (seconds < this.datedSeconds)
      throw new UsageError(`The AOF does not reach back to ${time}. ${LOST_HISTORY}`);
    if (this.firstLate === undefined)
      throw new UsageError(
        `The AOF has no timestamp after ${time}. To restore all of it, leave out --until.`,
      );
    return { place: this.firstLate, text: `at ${time}` };
  }

  private readCommands(part: number, path: string): void {
    const { end } = this;
    const untilSeconds = end && 'untilSeconds' in end ? end.untilSeconds : Infinity;
    // The reader reports an annotation before it returns the commands in front of it.
    const ahead: { seconds: number; at: number }[] = [];
    const reader: AofFileReader = new AofFileReader(this.aof.files, path, noRdb, (line, at) => {
      if (line.startsWith('#TS:')) ahead.push({ seconds: reader.timestamp, at });
    });
    try {
      let offset = 0;
      for (let step = reader.step(); step !== 'end'; step = reader.step()) {
        if (step !== 'command') continue;
        const { args, inMulti } = reader.commands;
        if (!inMulti) offset = reader.offset;
        while (ahead.length > 0 && ahead[0]!.at < reader.offset) this.pass(ahead.shift()!.seconds);
        if (!this.lastSeconds) this.hasUndatedWrites = true;
        if (this.lastSeconds > untilSeconds) this.firstLate ??= { part, offset };
        if (isFlush(args)) {
          const command = args.text(0).toUpperCase();
          this.flushes.push({ command, seconds: this.lastSeconds, place: { part, offset } });
        }
      }
    } finally {
      reader.close();
    }
    const verdict = reader.verdict!;
    if (verdict.kind === 'unreadable') throw verdict.error;
    if (verdict.kind === 'bad')
      throw new UsageError(
        `${path} is damaged at offset ${verdict.offset}: ${verdict.reason}. Repair a copy with respd-check-aof --fix.`,
      );
  }

  private pass(seconds: number): void {
    this.datedSeconds ||= this.hasUndatedWrites
      ? seconds
      : Math.min(this.baseSeconds || seconds, seconds);
    this.lastSeconds = seconds;
  }
}

function isFlush(args: Args): boolean {
  if (!args.is(0, 'FLUSHALL')) return args.is(0, 'FLUSHDB');
  return args.count !== 2 || RESTORE_FLUSH.some((word, i) => args.text(i) !== word);
}

function noRdb(): never {
  throw new UsageError('A file of the AOF was replaced while it was read.');
}

export function timeText(seconds: number): string {
  return new Date(seconds * 1000).toISOString().replace(/\.\d+/, '');
}
