/**
 * Imports an export with RESTORE. A key that the server refuses is counted, and the rest continue.
 * An import that ends early keeps what it has written.
 */
import { RdbVersion } from '../formats/rdb/format.js';
import { CommandError } from '../server/network/link.js';
import { quoteBytes } from '../text/quote.js';
import { type Entry, fieldTtlCommand, readEntries } from './export-file.js';
import { PayloadConverter } from './payloads.js';
import { BATCH_BYTES, BATCH_KEYS, FIELD_BYTES, type Peer } from './peer.js';

const MAX_EXAMPLES = 10;
/** What is offered, in turn, to a server that refuses a payload's version. */
const OLDER_VERSIONS = [RdbVersion.SetListpacks, RdbVersion.Listpacks, RdbVersion.Streams];

export interface ImportCounts {
  imported: number;
  /** Keys that exist, and were left alone. */
  skipped: number;
  failed: number;
  /** The first skipped keys, quoted. */
  readonly skippedKeys: string[];
  /** The first failed keys, quoted, each with its error. */
  readonly failures: string[];
}

export interface ImportOptions {
  readonly replaces?: boolean;
  /** Called after each batch, also one that fails. It may throw to end the import. */
  onProgress?(counts: Readonly<ImportCounts>): void;
}

/** Reads an export without importing it. @returns its number of keys @throws TransferError */
export async function checkExport(source: AsyncIterable<Uint8Array>): Promise<number> {
  let count = 0;
  for await (const _ of readEntries(source)) count++;
  return count;
}

/**
 * @param peerOf the connection for a key, which follows redirections
 * @throws TransferError if the file is no complete export; the error of a lost connection
 */
export async function importKeys(
  source: AsyncIterable<Uint8Array>,
  peerOf: (key: Uint8Array) => Peer,
  options: ImportOptions = {},
): Promise<ImportCounts> {
  const counts: ImportCounts = {
    imported: 0,
    skipped: 0,
    failed: 0,
    skippedKeys: [],
    failures: [],
  };
  const converter = new PayloadConverter();
  const flags = options.replaces ? ['REPLACE'] : [];
  const importOne = async ([name, entry]: [string, Entry]) => {
    try {
      const peer = peerOf(entry.key);
      await requireFieldTtls(peer, entry);
      await restore(peer, entry, flags, converter);
      await setFieldTtls(peer, entry);
      counts.imported++;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      if (error.code === 'BUSYKEY') {
        if (counts.skipped++ < MAX_EXAMPLES) counts.skippedKeys.push(name);
      } else if (counts.failed++ < MAX_EXAMPLES) counts.failures.push(`${name}: ${error.message}`);
    }
  };
  for await (const batch of batchesOf(readEntries(source))) {
    const results = await Promise.allSettled([...batch].map(importOne));
    options.onProgress?.(counts);
    for (const result of results) if (result.status === 'rejected') throw result.reason;
  }
  return counts;
}

function isRefusal(error: unknown): error is CommandError {
  return error instanceof CommandError && error.code !== 'CLOSED' && error.code !== 'NOAUTH';
}

/** Groups entries by quoted key. The commands for two copies of a key must not interleave. */
async function* batchesOf(entries: AsyncIterable<Entry>): AsyncGenerator<Map<string, Entry>> {
  let batch = new Map<string, Entry>();
  let bytes = 0;
  for await (const entry of entries) {
    const name = quoteBytes(entry.key);
    if (batch.has(name) || batch.size === BATCH_KEYS || bytes >= BATCH_BYTES) {
      yield batch;
      batch = new Map();
      bytes = 0;
    }
    batch.set(name, entry);
    bytes += name.length + entry.payload.length + FIELD_BYTES * entry.fieldTtls.length;
  }
  yield batch;
}

/** A server without field TTLs must not get the fields, which would then never expire. */
async function requireFieldTtls(peer: Peer, { fieldTtls: [first], key }: Entry): Promise<void> {
  if (first === undefined) return;
  const { keyword, read, write } = first.commands;
  await peer.command(read, key, keyword, 1, first.name).catch((error: unknown) => {
    if (!isRefusal(error)) throw error;
    if (error.message.startsWith('ERR unknown command'))
      throw new CommandError(`ERR the key needs ${write}, which the server lacks`);
  });
}

async function restore(
  peer: Peer,
  { key, payload, ttlMs }: Entry,
  flags: readonly string[],
  converter: PayloadConverter,
): Promise<void> {
  let offer = payload;
  for (let i = 0; ; i++) {
    try {
      await peer.command('RESTORE', key, ttlMs, offer, ...flags);
      return;
    } catch (error) {
      if (!isRefusal(error) || !error.message.includes('payload version')) throw error;
      const version = OLDER_VERSIONS[i];
      if (version === undefined)
        throw new CommandError('ERR the value needs an RDB version that the server cannot read');
      const older = converter.inVersion(payload, version);
      if (older === undefined) throw error;
      offer = older;
    }
  }
}

async function setFieldTtls(peer: Peer, { fieldTtls, key }: Entry): Promise<void> {
  try {
    for (let start = 0; start < fieldTtls.length; start += BATCH_KEYS) {
      const fields = fieldTtls.slice(start, start + BATCH_KEYS);
      await Promise.all(fields.map((field) => peer.command(...fieldTtlCommand(key, field))));
    }
  } catch (error) {
    if (!isRefusal(error)) throw error;
    throw new CommandError(`${error.message} (the key was written, but lacks field TTLs)`);
  }
}
