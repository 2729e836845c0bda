/**
 * `/api/content` and `/api/download`: the value that a reference names (reference.ts), in parts for
 * display or whole. A gzip or zlib value is decompressed unless the request has `raw`.
 */
import { count, isHyperLogLog } from '../../../datastructs/hyperloglog/hyperloglog.js';
import type { ReplyOf } from '../../contract/routes.js';
import type { ContentPart, Ref } from '../../contract/values.js';
import { HttpError } from '../../http.js';
import { shown } from '../../shown.js';
import { type ApiRequest, cursorOf, type KeyApiRequest, keyOf } from '../endpoint.js';
import { compressionOf, decompress } from './decompress.js';
import { fieldsOf, indexOf, jsonParameter } from './input.js';
import { resolve, type Value } from './reference.js';
import { digest } from './version.js';

const MIB = 1024 * 1024;
/** The size of a part. Only a value that fits into one part can be edited. */
const PART_BYTES = 256 * 1024;
/** The limit on reading a value whole. A string is read in parts, and so can be shown at any size. */
const WHOLE_MAX_BYTES = 16 * MIB;
/** The bytes by which a part can be extended to end with a whole UTF-8 character. */
const CHARACTER_REST = 3;

export async function content(request: ApiRequest<'content'>): Promise<ReplyOf<'content'>> {
  const { query } = request;
  const value = await requestedValue(request);
  const from = indexOf(cursorOf(query), 'cursor');
  const whole = value.readRange && value.size > PART_BYTES ? undefined : await readWhole(value);
  const size = whole?.length ?? value.size;
  const read = async (start: number, end: number) =>
    whole?.subarray(start, end) ?? value.readRange!(start, end);
  const facts = { storedSize: size, canDownload: size <= WHOLE_MAX_BYTES };
  let note: string | undefined;
  const compression = compressionOf(await read(0, 3));
  if (compression !== undefined && !query.has('raw')) {
    const result = await decompress(compression, size, () => read(0, size));
    if (result.bytes !== undefined) {
      const part = partOf(result.bytes.subarray(from), from, result.bytes.length);
      return {
        ...facts,
        ...part,
        compression,
        isCompressed: true,
        isDecompressed: true,
        note: result.note,
      };
    }
    note = result.note;
  }
  const isCompressed = compression !== undefined && note === undefined;
  const isWhole = whole !== undefined && from === 0 && size <= PART_BYTES;
  const stored = partOf(await read(from, from + PART_BYTES + CHARACTER_REST), from, size);
  return {
    ...facts,
    ...stored,
    isCompressed,
    compression: isCompressed ? compression : undefined,
    // A text has the header only by chance.
    note: typeof stored.part === 'string' ? undefined : note,
    version: isWhole ? digest(whole) : undefined,
    cardinality: isWhole ? cardinalityOf(whole) : undefined,
  };
}

/** The stored bytes. One command reads them, so a concurrent write cannot tear them. */
export async function download(request: ApiRequest<'download'>): Promise<ReplyOf<'download'>> {
  return readWhole(await requestedValue(request));
}

function requestedValue({ connections, query }: KeyApiRequest<'ref'>): Promise<Value> {
  const key = keyOf(query);
  return resolve(connections.at(key), key, fieldsOf<Ref>(jsonParameter(query, 'ref'), 'reference'));
}

function readWhole(value: Value): Promise<Buffer> {
  if (value.size <= WHOLE_MAX_BYTES) return value.read();
  const limit = `${WHOLE_MAX_BYTES / MIB} MiB`;
  throw new HttpError(413, `This value is larger than ${limit}. Read it with a Redis client.`);
}

/** @param rest the value's bytes from the offset `from` */
function partOf(rest: Buffer, from: number, size: number): ContentPart {
  let length = Math.min(rest.length, PART_BYTES);
  const isContinuation = () => ((rest[length] ?? 0) & 0xc0) === 0x80;
  while (length < PART_BYTES + CHARACTER_REST && isContinuation()) length++;
  const to = from + length;
  return { size, from, to, part: shown(rest.subarray(0, length)), next: to < size ? `${to}` : '' };
}

/** Counts from a copy of the bytes, because PFCOUNT would write its cache into the key. */
function cardinalityOf(bytes: Buffer): number | undefined {
  const estimate = isHyperLogLog(bytes, 0, bytes.length) ? count(bytes, 0, bytes.length) : NaN;
  return Number.isNaN(estimate) ? undefined : estimate;
}
