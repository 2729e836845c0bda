/**
 * The server releases memory without detaching an ArrayBuffer, which would slow it down: see
 * collector-release.ts.
 */
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const MIB = 1024 * 1024;
const DETACHED = /protector cell ArrayBufferDetaching/;
const opened = new Opened();

/**
 * Stores 48 MiB, deletes it, and shuts down once RSS has dropped. @returns the output, including
 * V8's trace
 */
async function removeBy(...requests: string[][]): Promise<string> {
  const command = [process.execPath, '--trace-protector-invalidation', distFile('main.js')];
  const [client, server] = await opened.process(
    ServerProcess.other(command, opened.folder(), '--save', ''),
  );
  const residentBytes = async () =>
    infoNumber(await text(client, 'INFO memory'), 'used_memory_rss');
  const empty = await residentBytes();
  await client.send('SETRANGE', 'key', 48 * MIB, 'x');
  await client.send('BITOP', 'NOT', 'key', 'key');
  await expect.poll(residentBytes).toBeGreaterThan(empty + 48 * MIB);
  await client.pipeline(requests);
  await expect.poll(residentBytes).toBeLessThan(empty + 44 * MIB);
  client.write('SHUTDOWN');
  await server.ended;
  return server.output;
}

// Other systems' allocators retain freed memory.
test.runIf(process.platform === 'linux')(
  'memory freed by FLUSHALL is released by the garbage collector, and only MEMORY PURGE detaches buffers',
  async () => {
    expect(await removeBy(['FLUSHALL'])).not.toMatch(DETACHED);
    expect(await removeBy(['FLUSHALL'], ['MEMORY', 'PURGE'])).toMatch(DETACHED);
  },
);
