/** `--rdb` and `--functions-rdb`: download an RDB file. */
import { performance } from 'node:perf_hooks';
import { pipeline } from 'node:stream/promises';
import { ProgressBar } from '../../../text/progress-bar.js';
import { systemErrorText } from '../../../text/system-error.js';
import { UsageError } from '../../usage-error.js';
import { requestRdb } from '../rdb-download.js';
import { saveOutput } from '../save-output.js';
import type { ToolContext } from './tool.js';

export async function downloadRdb(context: ToolContext): Promise<number> {
  const { options, socket, stdio } = context;
  const { rdbFile } = options;
  await configure(context, 'capa', 'eof');
  await configure(context, 'rdb-only', '1');
  if (options.wantsFunctionsOnly && !(await configure(context, 'rdb-filter-only', 'functions')))
    throw new UsageError('Failed requesting functions only RDB from server, aborting');
  const { body, length } = await requestRdb(socket);
  const amount =
    length !== undefined ? `${length} bytes` : 'bytes of bulk transfer until EOF marker';
  stdio.stderr.write(`SYNC sent to master, writing ${amount} to '${rdbFile}'\n`);
  const bar = new ProgressBar('Downloading', stdio.stderr, () => performance.now());
  let received = 0;
  async function* chunks() {
    for await (const chunk of body) {
      received += chunk.length;
      if (length !== undefined) bar.show(received / length);
      yield chunk;
    }
  }
  try {
    if (rdbFile === '-') await pipeline(chunks, stdio.stdout, { end: false });
    else await save(rdbFile, chunks());
  } finally {
    bar.clear();
  }
  const size = length === undefined ? ` after ${received} bytes` : '.';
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
