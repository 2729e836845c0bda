/**
 * The server releases memory without detaching an ArrayBuffer, which would slow it down: see
 * collector-release.ts.
 */
import { expect, test } from 'vitest';
import { residentGoal } from '../../bench/lib/goals.mjs';
import { takePeakResidentBytes } from '../../bench/lib/process-stats.mjs';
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

test.runIf(process.platform === 'linux')(
  'the buffers that a load discards are freed while it runs',
  async () => {
    const [folder, keys] = [opened.folder(), 120];
    const command = [process.execPath, distFile('main.js')];
    const start = () =>
      opened.process(ServerProcess.other(command, folder, '--rdbcompression', 'no'));
    const [writer, first] = await start();
    for (let i = 0; i < keys; i++) await writer.send('SETRANGE', `key${i}`, 990_000, 'x');
    writer.write('SHUTDOWN', 'SAVE');
    await first.ended;
    const [client, second] = await start();
    expect(infoNumber(await text(client, 'INFO persistence'), 'rdb_last_load_keys_loaded')).toBe(
      keys,
    );
    expect(takePeakResidentBytes(second.pid)).toBeLessThan(residentGoal(128 * MIB));
  },
);
