/** A server gives memory back without detaching a buffer, which would slow it down: collector-release.ts. */
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const MIB = 1024 * 1024;
const DETACHED = /protector cell ArrayBufferDetaching/;
const opened = new Opened();

/** Has 48 MiB of values, removes them, and ends once their memory is back. @returns what V8 has said */
async function removeBy(...requests: string[][]): Promise<string> {
  const command = [process.execPath, '--trace-protector-invalidation', distFile('main.js')];
  const [client, server] = await opened.process(
    ServerProcess.other(command, opened.folder(), '--save', ''),
  );
  const residentBytes = async () =>
    Number(/used_memory_rss:(\d+)/.exec(await text(client, 'INFO memory'))![1]);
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

// Other systems' allocators keep what is freed for a while; newer engines have other ways to detach.
test.runIf(process.platform === 'linux' && process.version.startsWith('v20.'))(
  'the memory of flushed keys goes back by the collector, and at once by MEMORY PURGE',
  async () => {
    expect(await removeBy(['FLUSHALL'])).not.toMatch(DETACHED);
    expect(await removeBy(['FLUSHALL'], ['MEMORY', 'PURGE'])).toMatch(DETACHED);
  },
);
