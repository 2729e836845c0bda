/**
 * `--rdb` and `--functions-rdb`: download an RDB file with SYNC, as a replica would. The server sends
 * newlines while it prepares the file, and then one of:
 *
 *     $LENGTH CRLF file
 *     $EOF:MARKER CRLF file MARKER        diskless; the marker has 40 bytes
 */

import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ProgressBar } from '../../../text/progress-bar.js';
import { systemErrorText } from '../../../text/system-error.js';
import { UsageError } from '../../usage-error.js';
import { saveOutput } from '../save-output.js';
import type { ToolContext } from './tool.js';

const MAX_HEADER_BYTES = 4096;
const TRUNCATED = 'I/O Error reading RDB payload from socket';

export async function downloadRdb(context: ToolContext): Promise<number> {
  const { link, options, socket, stdio } = context;
  const { rdbFile } = options;
  await configure(context, 'capa', 'eof');
  await configure(context, 'rdb-only', '1');
  if (options.wantsFunctionsOnly && !(await configure(context, 'rdb-filter-only', 'functions')))
    throw new UsageError('Failed requesting functions only RDB from server, aborting');
  const input = takeOver(socket);
  link.send(['SYNC']);
  const header = await readHeader(input);
  const marker = /^\$EOF:(.{40})$/.exec(header)?.[1];
  if (marker === undefined && !/^\$\d+$/.test(header))
    throw new UsageError(`SYNC with master failed: ${header}`);
  const length = Number(header.slice(1));
  const amount =
    marker === undefined ? `${length} bytes` : 'bytes of bulk transfer until EOF marker';
  stdio.stderr.write(`SYNC sent to master, writing ${amount} to '${rdbFile}'\n`);
  const bar = new ProgressBar('Downloading', stdio.stderr, () => performance.now());
  let received = 0;
  async function* chunks() {
    const body = marker === undefined ? untilLength(input, length) : untilMarker(input, marker);
    for await (const chunk of body) {
      received += chunk.length;
      if (marker === undefined) bar.show(received / length);
      yield chunk;
    }
  }
  try {
    if (rdbFile === '-') await pipeline(chunks, stdio.stdout, { end: false });
    else await save(rdbFile, chunks());
  } finally {
    bar.clear();
  }
  const size = marker === undefined ? '.' : ` after ${received} bytes`;
  stdio.stderr.write(`Transfer finished with success${size}\n`);
  return 0;
}

/** @returns whether the server accepts the option */
async function configure(
  { link, stdio }: ToolContext,
  name: string,
  value: string,
): Promise<boolean> {
  stdio.stderr.write(`sending REPLCONF ${name} ${value}\n`);
  const reply = await link.request(['REPLCONF', name, value]);
  if (reply.type === 'error') stdio.stderr.write(`REPLCONF ${name} error: ${reply.bytes}\n`);
  return reply.type !== 'error';
}

/** Diverts the socket's input from the link's RESP parser, which would hold the whole file in memory. */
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

async function save(path: string, chunks: AsyncIterable<Buffer>): Promise<void> {
  try {
    await saveOutput(path, chunks);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const isOfOpen = (error as NodeJS.ErrnoException).syscall === 'open';
    const what = isOfOpen ? `Error opening '${path}'` : 'Error writing data to file';
    throw new UsageError(`${what}: ${systemErrorText(error)}`);
  }
}
