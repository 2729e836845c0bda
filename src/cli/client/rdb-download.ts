/**
 * Downloads an RDB file with SYNC, as a replica would. The server sends
 * newlines while it prepares the file, and then one of:
 *
 *     $LENGTH CRLF file
 *     $EOF:MARKER CRLF file MARKER        diskless; the marker has 40 bytes
 */

import type { Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { encodeRequest } from '../../resp/encode-request.js';
import { UsageError } from '../usage-error.js';

const MAX_HEADER_BYTES = 4096;
const TRUNCATED = 'I/O Error reading RDB payload from socket';

export interface RdbDownload {
  /** In bytes; undefined if the file ends with a marker. */
  readonly length: number | undefined;
  /** @throws UsageError if the file is incomplete */
  readonly body: AsyncGenerator<Buffer>;
}

/** The connection is of no other use afterwards. @throws UsageError if the server refuses */
export async function requestRdb(socket: Socket): Promise<RdbDownload> {
  const input = takeOver(socket);
  socket.write(encodeRequest('SYNC'));
  const header = await readHeader(input);
  const marker = /^\$EOF:(.{40})$/.exec(header)?.[1];
  if (marker !== undefined) return { length: undefined, body: untilMarker(input, marker) };
  if (!/^\$\d+$/.test(header)) throw new UsageError(`SYNC with master failed: ${header}`);
  const length = Number(header.slice(1));
  return { length, body: untilLength(input, length) };
}

/** Diverts the socket's input from its RESP parser, which would hold the whole file in memory. */
function takeOver(socket: Socket): PassThrough {
  const input = new PassThrough();
  socket.removeAllListeners('data');
  socket.pipe(input, { end: false });
  socket.once('close', () => input.end());
  return input;
}

async function readHeader(input: PassThrough): Promise<string> {
  let text = '';
  for await (const chunk of input.iterator({ destroyOnReturn: false })) {
    text = (text + (chunk as Buffer).toString('latin1')).replace(/^\n+/, '');
    const end = text.indexOf('\r\n');
    if (end >= 0) {
      input.unshift(Buffer.from(text.slice(end + 2), 'latin1'));
      return text.slice(0, end);
    }
    if (text.length > MAX_HEADER_BYTES) break;
  }
  throw new UsageError('Error reading bulk length while SYNCing');
}

async function* untilLength(input: PassThrough, length: number): AsyncGenerator<Buffer> {
  let left = length;
  for await (const chunk of input) {
    yield chunk.subarray(0, left);
    left -= chunk.length;
    if (left <= 0) return;
  }
  throw new UsageError(TRUNCATED);
}

async function* untilMarker(input: PassThrough, marker: string): AsyncGenerator<Buffer> {
  // The last bytes received, which may be the marker or its beginning.
  let tail: Buffer = Buffer.alloc(0);
  for await (const chunk of input) {
    const bytes = Buffer.concat([tail, chunk]);
    const end = bytes.indexOf(marker, 0, 'latin1');
    yield bytes.subarray(0, end < 0 ? -marker.length : end);
    if (end >= 0) return;
    tail = bytes.subarray(-marker.length);
  }
  throw new UsageError(TRUNCATED);
}
