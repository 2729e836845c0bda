/**
 * Exports the keys of one database with SCAN, DUMP and PTTL, which a read-only user may run.
 *
 * It is no snapshot: each value is read at its own moment. A key that exists throughout is in the
 * export, or the export fails.
 */
import { type Argument, CommandError, optional, type Reply } from '../server/network/link.js';
import { HEADER, TRAILER } from '../text/export-marks.js';
import { quoteBytes } from '../text/quote.js';
import { hasCompactionRule, isTimeSeries } from './compaction-rules.js';
import { type Entry, entryLines, FIELD_COMMANDS, MAX_PAYLOAD_BYTES } from './export-file.js';
import { type Field, PayloadConverter, timedType, untimedPayload } from './payloads.js';
import { BATCH_BYTES, BATCH_KEYS, TransferError } from './peer.js';
import { SCAN_COUNT, type Source, slotOwners, slotsMoved } from './sources.js';

/** Of the payloads with field TTLs in a batch. A few of their bytes can become FIELD_BYTES. */
const TIMED_BYTES = 32 * 1024;
const FIELDS_PER_COMMAND = 1000;
/** How often a key is read if it changes between the commands. The last result then counts. */
const MAX_READS = 4;
/** Replies of PTTL and HPTTL. */
const NO_TTL = -1;
const MISSING = -2;

export interface ExportCounts {
  exported: number;
  /** Keys that were deleted or expired after SCAN had returned them. */
  vanished: number;
  /** An estimate of the keys that SCAN has visited, matching or not. Compare it with DBSIZE. */
  scanned: number;
  /** Exported time series that have compaction rules, which the file lacks. */
  withRules: number;
}

export interface ExportOptions {
  readonly pattern?: Argument | undefined;
  /** Called after each batch, with or without keys. It may throw to end the export. */
  onProgress?(counts: Readonly<ExportCounts>): void;
}

/**
 * Yields the file in chunks, and reads no further until the next is requested.
 * @param sources the server, or all masters of a cluster
 * @throws TransferError, and what the sources throw
 */
export async function* exportKeys(
  sources: readonly Source[],
  options: ExportOptions = {},
): AsyncGenerator<Buffer> {
  const counts = { exported: 0, vanished: 0, scanned: 0, withRules: 0 };
  const slots = await slotOwners(sources);
  // It goes with the first keys, so that an early refusal leaves no output.
  const header = [Buffer.from(`${HEADER}\n`)];
  for (const source of sources) {
    for await (const entries of readBatches(source, options.pattern ?? '*', counts)) {
      options.onProgress?.(counts);
      if (entries.length > 0)
        yield Buffer.concat([...header.splice(0), ...entries.flatMap(entryLines)]);
    }
  }
  if ((await slotOwners(sources)) !== slots) throw slotsMoved();
  yield Buffer.concat([...header, Buffer.from(`${TRAILER}\n`)]);
}

/** Sizes are unknown in advance, so a batch starts with one key and grows while they are small. */
async function* readBatches(
  source: Source,
  pattern: Argument,
  counts: ExportCounts,
): AsyncGenerator<Entry[]> {
  const converter = new PayloadConverter();
  let size = 1;
  let cursor = '0';
  do {
    const reply = await source.command('SCAN', cursor, 'MATCH', pattern, 'COUNT', SCAN_COUNT);
    const [next, keys] = reply as [Buffer, Buffer[]];
    cursor = String(next);
    counts.scanned += Math.max(SCAN_COUNT - keys.length, 0);
    if (keys.length === 0) yield [];
    while (keys.length > 0) {
      const batch = keys.splice(0, size);
      const timed = { bytes: 0 };
      const results = await Promise.all(batch.map((key) => readKey(source, key, converter, timed)));
      const later = batch.filter((_, i) => results[i] === 'later');
      keys.unshift(...later);
      const entries = results.filter((result) => typeof result === 'object');
      counts.scanned += batch.length - later.length;
      counts.exported += entries.length;
      counts.vanished += results.filter((result) => result === 'vanished').length;
      counts.withRules += await countWithRules(source, entries);
      const largest = Math.max(1, ...entries.map(({ payload }) => payload.length));
      size = later.length > 0 ? batch.length - later.length : 2 * size;
      size = Math.min(size, BATCH_KEYS, Math.ceil(BATCH_BYTES / largest));
      yield entries;
    }
  } while (cursor !== '0');
}

async function countWithRules(source: Source, entries: readonly Entry[]): Promise<number> {
  const series = entries.filter(({ payload }) => isTimeSeries(payload as Buffer));
  const infos = await Promise.all(
    series.map(({ key }) => optional(source.command('TS.INFO', key))),
  );
  return infos.filter((info) => info !== null && hasCompactionRule(info as Reply[])).length;
}

/**
 * - foreign: a copy that a slot migration has left outside the slot's owner
 * - later: the batch has no room for its field TTLs
 */
type Read = Entry | 'vanished' | 'foreign' | 'later';

async function readKey(
  source: Source,
  key: Buffer,
  converter: PayloadConverter,
  timed: { bytes: number },
  reads = 1,
): Promise<Read> {
  try {
    const entry = await dump(source, key);
    if (entry === undefined) return 'vanished';
    if (reads === 1 && timedType(entry.payload)) {
      if (timed.bytes > 0 && timed.bytes + entry.payload.length > TIMED_BYTES) return 'later';
      timed.bytes += entry.payload.length;
    }
    const whole = await withRelativeFieldTtls(source, entry, converter);
    if (whole !== undefined) return whole;
  } catch (error) {
    if (!(error instanceof CommandError) || error.code === 'CLOSED') throw error;
    if (error.code === 'MOVED' && source.address !== '') return 'foreign';
    if (error.code === 'ASK') throw slotsMoved();
    if (error.code !== 'WRONGTYPE' || reads === MAX_READS) throw refusal(key, error.message);
  }
  // All fields that were dumped are gone, but the key may have a new value.
  return reads < MAX_READS ? readKey(source, key, converter, timed, reads + 1) : 'vanished';
}

function refusal(key: Uint8Array, reason: string): TransferError {
  return new TransferError(`Cannot export the key ${quoteBytes(key)}: ${reason}`);
}

async function dump(source: Source, key: Buffer): Promise<Entry | undefined> {
  for (let reads = 1; ; reads++) {
    const replies = await Promise.all(['PTTL', 'DUMP', 'PTTL'].map((c) => source.command(c, key)));
    const [before, payload, after] = replies as [number, Buffer | null, number];
    if (payload === null || after === MISSING) return undefined;
    if (payload.length > MAX_PAYLOAD_BYTES) throw refusal(key, 'its DUMP exceeds 512 MB');
    if (Math.min(before, 0) === Math.min(after, 0) || reads === MAX_READS)
      return { key, ttlMs: after === NO_TTL ? 0 : usableTtl(after), payload, fieldTtls: [] };
  }
}

/** For RESTORE, 0 means no TTL, and one near 2^63 overflows. */
function usableTtl(ms: number): number {
  return Math.min(Math.max(ms, 1), Number.MAX_SAFE_INTEGER);
}

/** A payload has absolute times for its fields, which pass before a fixture is loaded. */
async function withRelativeFieldTtls(
  source: Source,
  entry: Entry,
  converter: PayloadConverter,
): Promise<Entry | undefined> {
  const { fieldTtls, key, payload } = entry;
  const type = timedType(payload);
  if (type === undefined) return entry;
  const fields = converter.fields(payload);
  if (fields === undefined) throw refusal(key, 'the encoding of its field TTLs is unknown');
  const commands = FIELD_COMMANDS[type];
  const timed = fields.filter(({ hasTtl }) => hasTtl);
  const gone = new Set<Field>();
  for (let start = 0; start < timed.length; start += FIELDS_PER_COMMAND) {
    const names = timed.slice(start, start + FIELDS_PER_COMMAND).map(({ name }) => name);
    const ttls = await source.command(commands.read, key, commands.keyword, names.length, ...names);
    for (const [i, name] of names.entries()) {
      const ms = (ttls as number[])[i] ?? MISSING;
      if (ms === MISSING) gone.add(timed[start + i]!);
      else if (ms !== NO_TTL) fieldTtls.push({ commands, name, ttlMs: usableTtl(ms) });
    }
  }
  const kept = fields.filter((field) => !gone.has(field));
  return kept.length === 0 ? undefined : { ...entry, payload: untimedPayload(type, kept) };
}
