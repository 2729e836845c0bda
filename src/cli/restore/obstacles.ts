/** Finds what would stop a restore half-way, without changing the server. All functions throw UsageError. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { nodeDisk } from '../../formats/disk.js';
import { humanBytes } from '../../text/memory-units.js';
import { quoteBytes } from '../../text/quote.js';
import { UsageError } from '../usage-error.js';
import { RESTORE_FLUSH } from './aof-history.js';
import type { SourceData, Survey } from './source-data.js';
import type { Request, Target } from './target.js';

/** Each limits the size of a payload. */
const SIZE_LIMITS = ['proto-max-bulk-len', 'client-query-buffer-limit'];

/** The flush of a restore makes a server with save points overwrite its RDB file. */
export async function expectOtherFile(target: Target, source: string): Promise<void> {
  const [dir, name] = [await target.directive('dir'), await target.directive('dbfilename')];
  const id = dir && name && nodeDisk.fileId!(join(dir, name));
  if (id && id === nodeDisk.fileId!(source))
    throw new UsageError(
      `${source} is the server's own RDB file, which its next save overwrites. Restore a copy of it.`,
    );
}

export async function expectNoObstacle(
  target: Target,
  data: SourceData,
  survey: Survey,
  merges: boolean,
): Promise<void> {
  // A user who may write this key may write all.
  const key = randomUUID();
  await expectPermission(target, [
    ['RESTORE', key, 0, ''],
    ...(merges ? [] : [RESTORE_FLUSH, ['FUNCTION', 'FLUSH']]),
    ...(data.functions.length > 0 ? [['FUNCTION', 'LOAD', '']] : []),
    ...(survey.hasBlessed ? [['BLESS', 'SET', key, 'NO-EVICT']] : []),
    ...data.moduleRequests,
  ]);
  for (const { index } of data.databases)
    await expectAccepted(target, ['SELECT', index], `database ${index}`);
  await expectSize(target, survey);
  // With a time in the past, the server parses the payload, and stores nothing.
  for (const { name, payload } of survey.samples) {
    const request = ['RESTORE', key, 1, payload, 'ABSTTL'];
    await expectAccepted(target, request, `the value of ${quoteBytes(name)}`);
  }
  expectMemory(target, data, survey, merges);
}

/** A server checks a command when it queues it. MULTI is awaited first, so nothing can run. */
async function expectPermission(target: Target, requests: readonly Request[]): Promise<void> {
  await target.command('MULTI');
  for (const request of requests)
    await expectAccepted(target, request, String(request[0]).toUpperCase());
  await target.command('DISCARD');
}

async function expectAccepted(target: Target, request: Request, what: string): Promise<void> {
  const reply = await target.request(request);
  // The flush makes room in a full server. `expectMemory` decides whether that is enough.
  if (reply instanceof Error && !reply.message.startsWith('OOM'))
    throw new UsageError(`${target.address} refuses ${what}: ${reply.message}`);
}

async function expectSize(target: Target, { largest }: Survey): Promise<void> {
  for (const name of SIZE_LIMITS) {
    if (largest !== undefined && largest.bytes >= Number(await target.directive(name)))
      throw new UsageError(
        `The value of ${quoteBytes(largest.name)} takes ${humanBytes(largest.bytes)}. Raise ${name} above that, also on the replicas.`,
      );
  }
}

/** Besides the keys, a server holds the request that it reads, and its replication backlog. */
function expectMemory(
  target: Target,
  data: SourceData,
  { largest }: Survey,
  merges: boolean,
): void {
  const limit = target.number('maxmemory');
  if (limit === 0 || largest === undefined) return;
  const kept = merges
    ? target.number('used_memory') - target.number('mem_not_counted_for_evict')
    : target.number('used_memory_startup') + target.number('mem_replication_backlog');
  const needed = kept + data.measure() + largest.bytes;
  if (needed > limit)
    throw new UsageError(
      `${target.address} would need about ${humanBytes(needed)}, but its maxmemory is ${humanBytes(limit)}. Raise it with CONFIG SET.`,
    );
}
