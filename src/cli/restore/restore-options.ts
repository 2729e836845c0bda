/** The arguments of `respd restore`. */
import type { ClientOptions } from '../client/client-options.js';
import { connectionArguments, connectionOptions, takeValue } from '../client/connection-options.js';
import { UsageError, wholeNumber } from '../usage-error.js';

export const RESTORE_USAGE = `Usage: respd restore SOURCE [HOST:PORT | URL] [OPTION ...]

Puts the data of SOURCE into a running master, whose replicas follow. SOURCE is an RDB file, which
may be gzipped, or an AOF directory. It is only read. The present data is first saved to a new file.
Without --yes or --merge, SOURCE and the server are only checked.

  --yes               replace all keys, functions and search indexes, in all databases
  --merge             add only those that the server lacks
  --until TIME        leave out the AOF's writes after TIME: 2026-11-21T10:15:00Z,
                      2026-11-21T11:15:00+01:00 or Unix seconds. Needs aof-timestamp-enabled.
  --before-flush[=N]  end before the AOF's last FLUSHALL or FLUSHDB, or before its Nth
  --save-dir DIR      where the present data is saved (default: the working directory)

The connection options are those of respd cli --help: -u, -h, -p, -s, -a, --user, --tls and so on.

A restore is not atomic, so stop your application first. If it is interrupted, repeat it.
`;

/** Where an AOF ends. Flushes are numbered from 1. */
export type AofEnd = { readonly untilSeconds: number } | { readonly flush: number | 'last' };

export interface RestoreOptions {
  readonly client: ClientOptions;
  readonly source: string;
  readonly end: AofEnd | undefined;
  readonly merges: boolean;
  /** Whether the server may be changed. */
  readonly isConfirmed: boolean;
  readonly saveDir: string;
}

const ISO_TIME = /^(\d{4}-\d\d-(\d\d))[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:?\d\d)$/;

/** @throws UsageError */
export function parseRestoreOptions(
  args: readonly string[],
  env: NodeJS.ProcessEnv,
): RestoreOptions {
  const rest = [...args];
  const forClient: string[] = [];
  const ends: AofEnd[] = [];
  let [source, saveDir, merges, isConfirmed] = ['', '.', false, false];
  while (rest.length > 0) {
    const arg = rest.shift()!;
    const [, flush] = /^--before-flush=(.*)/s.exec(arg) ?? [];
    if (arg === '--yes') isConfirmed = true;
    else if (arg === '--merge') merges = isConfirmed = true;
    else if (arg === '--save-dir') saveDir = takeValue(arg, rest);
    else if (arg === '--until') ends.push({ untilSeconds: secondsOf(takeValue(arg, rest)) });
    else if (arg === '--before-flush') ends.push({ flush: 'last' });
    else if (flush !== undefined)
      ends.push({ flush: wholeNumber('--before-flush', flush, 1, 2 ** 31) });
    else if (source === '' && !/^(-|\w+:\/\/)/.test(arg)) source = arg;
    else forClient.push(...connectionArguments(arg, rest, 'respd restore'));
  }
  const client = connectionOptions(forClient, env);
  if (source === '' && !client.wantsHelp)
    throw new UsageError('Name an RDB file or an AOF directory. See respd restore --help.');
  if (ends.length > 1) throw new UsageError('Give only one --until or --before-flush.');
  if (client.db !== 0)
    throw new UsageError('A restore covers all databases. Leave out the database number.');
  return { client, source, end: ends[0], merges, isConfirmed, saveDir };
}

/** A time needs its zone, because the server log and this machine may be in different ones. */
function secondsOf(text: string): number {
  if (/^\d{1,10}$/.test(text)) return Number(text);
  const [, date, day] = ISO_TIME.exec(text) ?? [];
  const ms = Date.parse(text);
  // Date takes February 30 for a day in March.
  if (Number.isFinite(ms) && new Date(date ?? '').getUTCDate() === Number(day))
    return Math.floor(ms / 1000);
  throw new UsageError(
    '--until takes a time with its zone, such as 2026-11-21T10:15:00Z, or Unix seconds.',
  );
}
