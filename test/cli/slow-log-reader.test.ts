/** A slow reader of the server log's pipe neither loses lines nor blocks the server. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { connectTo } from '../support/server-process.js';

const LINES = 1500;
/** The total exceeds the pipe and stream buffers. */
const TEXT = 'x'.repeat(1000);
const opened = new Opened();

test('no log line is lost when the pipe is not read until after SIGTERM', async () => {
  const dir = opened.folder();
  const socket = join(dir, 's');
  const args = ['--port', '0', '--unixsocket', socket, '--dir', dir, '--save', ''];
  const child = spawn(
    process.execPath,
    [distFile('main.js'), ...args, '--enable-debug-command', 'yes'],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  opened.keep({ close: () => child.kill('SIGKILL') });
  // The socket file exists before the server listens on it.
  const client = opened.keep(await vi.waitFor(() => connectTo(socket), { timeout: 20_000 }));
  const requests = Array.from({ length: LINES }, (_, i) => ['DEBUG', 'LOG', `${i} ${TEXT}`]);
  const replies = await client.pipeline(requests);
  expect(replies.every(({ reply }) => reply.kind === 'status')).toBe(true);
  child.kill('SIGTERM');
  let output = '';
  child.stdout.on('data', (chunk) => {
    output += chunk;
  });
  await once(child, 'close');
  const numbers = [...output.matchAll(/ (\d+) x+\n/g)].map(([, number]) => Number(number));
  expect(numbers).toEqual(Array.from({ length: LINES }, (_, i) => i));
  expect(output).toMatch(/ready to exit, bye bye\.\.\.\n$/);
});
