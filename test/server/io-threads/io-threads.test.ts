/** Tests of running I/O threads are in threads.long.ts. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { text } from '../../support/resp-client.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();

test('io-threads starts the threads', async () => {
  const [client] = await opened.process(ServerProcess.respd(opened.folder(), '--io-threads', '2'));
  expect(await text(client, 'INFO server')).toContain('io_threads_active:1');
});
