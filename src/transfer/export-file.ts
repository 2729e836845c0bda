/**
 * The text of an export. It is an ordinary `dataFile`, in ASCII:
 *
 *     # respd export, version 1
 *     RESTORE "user:1" 0 "\x04\x02…" REPLACE
 *     HPEXPIRE "user:1" 59000 FIELDS 1 "token"
 *     # End of export
 *
 * TTLs are relative, so they start when the file is loaded. REPLACE is there because SCAN may
 * return a key twice. The reader accepts no other commands, so an import writes only keys.
 */
import type { Argument } from '../server/network/link.js';
import { HEADER, TRAILER, TRUNCATED } from '../text/export-marks.js';
import { LineSplitter } from '../text/line-splitter.js';
import { countArgs, quotedLength, splitArgs, writeQuoted } from '../text/quote.js';
import { TransferError } from './peer.js';

/** The largest argument that servers accept by default. */
export const MAX_PAYLOAD_BYTES = 512 * 1024 * 1024;
/** An escaped byte takes four. */
const MAX_LINE_BYTES = 5 * MAX_PAYLOAD_BYTES;
const LONG_LINE_BYTES = 16 * 1024;
const LF = 10;
const BLANKS = Buffer.from(' \t\r');
const HASH_SIGN = 35;

/** The commands for the TTLs of hash fields and of set members. */
export const FIELD_COMMANDS = {
  hash: { read: 'HPTTL', write: 'HPEXPIRE', keyword: 'FIELDS' },
  set: { read: 'SPTTL', write: 'SPEXPIRE', keyword: 'MEMBERS' },
} as const;
export type FieldCommands = (typeof FIELD_COMMANDS)[keyof typeof FIELD_COMMANDS];

export interface FieldTtl {
  readonly commands: FieldCommands;
  readonly name: Uint8Array;
  readonly ttlMs: number;
}

export interface Entry {
  readonly key: Uint8Array;
  /** 0 for none. */
  readonly ttlMs: number;
  readonly payload: Uint8Array;
  readonly fieldTtls: FieldTtl[];
}

export function fieldTtlCommand(key: Uint8Array, { commands, name, ttlMs }: FieldTtl): Argument[] {
  return [commands.write, key, ttlMs, commands.keyword, 1, name];
}

export function entryLines({ fieldTtls, key, payload, ttlMs }: Entry): Buffer[] {
  const fields = fieldTtls.map((field) => fieldTtlCommand(key, field));
  return [['RESTORE', key, ttlMs, payload, 'REPLACE'], ...fields].map(lineOf);
}

function lineOf(words: readonly Argument[]): Buffer {
  let size = words.length;
  for (const word of words)
    size += typeof word === 'object' ? quotedLength(word) : String(word).length;
  const line = Buffer.allocUnsafe(size).fill(' ');
  let at = 0;
  for (const word of words) {
    at = typeof word === 'object' ? writeQuoted(word, line, at) : at + line.write(`${word}`, at);
    at++;
  }
  line[size - 1] = LF;
  return line;
}

/**
 * Reads one export in UTF-8, or several that were concatenated. An entry is yielded once it is complete.
 * @throws TransferError for any other text, and for a truncated export
 */
export async function* readEntries(source: AsyncIterable<Uint8Array>): AsyncGenerator<Entry> {
  let state: 'before' | 'inside' | 'after' = 'before';
  let entry: Entry | undefined;
  let number = 0;
  for await (const bytes of splitLines(source)) {
    const line = withoutBlanks(++number === 1 ? withoutByteOrderMark(bytes) : bytes);
    if (line.length === 0) continue;
    if (line[0] === HASH_SIGN) {
      const text = line.toString('latin1', 0, HEADER.length + 1);
      if (text === HEADER && state === 'inside') break;
      if (text === HEADER) state = 'inside';
      else if (text === TRAILER && state === 'inside') state = 'after';
      continue;
    }
    if (state === 'before') break;
    const parsed = state === 'inside' ? parseLine(line, entry) : undefined;
    if (parsed === undefined)
      throw new TransferError(`Line ${number} is truncated, or does not belong in an export.`);
    if ('key' in parsed) {
      if (entry !== undefined) yield entry;
      entry = parsed;
    } else entry!.fieldTtls.push(parsed);
  }
  if (state === 'before')
    throw new TransferError(`The file is not an export: it does not start with "${HEADER}".`);
  if (state === 'inside') throw new TransferError(TRUNCATED);
  if (entry !== undefined) yield entry;
}

function withoutByteOrderMark(line: Buffer): Buffer {
  return line.toString('hex', 0, 3) === 'efbbbf' ? line.subarray(3) : line;
}

/** Editors, mail and here-documents add blanks around a line. None belongs to a value, which is quoted. */
function withoutBlanks(line: Buffer): Buffer {
  const isText = (byte: number) => !BLANKS.includes(byte);
  return line.subarray(Math.max(line.findIndex(isText), 0), line.findLastIndex(isText) + 1);
}

function parseLine(line: Buffer, previous: Entry | undefined): Entry | FieldTtl | undefined {
  // Each word becomes an object, so those of a long line are counted first.
  if (line.length > LONG_LINE_BYTES && countArgs(line) > 6) return undefined;
  const words = splitArgs(line) ?? [];
  const text = (i: number) => Buffer.from(words[i]!.subarray(0, 20)).toString();
  if (words.length < 5 || !/^\d{1,16}$/.test(text(2))) return undefined;
  const [key, ttlMs] = [words[1]!, Number(text(2))];
  if (words.length === 5 && text(0) === 'RESTORE' && text(4) === 'REPLACE')
    return { key, ttlMs, payload: words[3]!, fieldTtls: [] };
  if (words.length !== 6 || !previous || Buffer.compare(previous.key, key) !== 0) return undefined;
  const commands = Object.values(FIELD_COMMANDS).find(
    ({ keyword, write }) => text(0) === write && text(3) === keyword && text(4) === '1',
  );
  return commands && { commands, name: words[5]!, ttlMs };
}

async function* splitLines(source: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  const splitter = new LineSplitter();
  for await (const chunk of source) {
    yield* splitter.push(chunk);
    if (splitter.pendingBytes > MAX_LINE_BYTES)
      throw new TransferError('A line is too long for an export.');
  }
  yield splitter.take();
}
