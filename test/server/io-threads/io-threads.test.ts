/** Tests of running I/O threads are in threads.long.ts. */
import { expect, test } from 'vitest';
import { handsOverSockets } from '../../../src/server/io-threads/io-threads.js';
import { Opened } from '../../support/opened.js';
import { text } from '../../support/resp-client.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();

test('only Node.js 26.6+ can transfer a socket to a thread', () => {
  const versions = ['26.0.0', '26.5.1', '26.6.0', '26.15.1', '27.0.0'];
  expect(versions.filter(handsOverSockets)).toEqual(['26.6.0', '26.15.1', '27.0.0']);
});

test('io-threads starts the threads, or logs which Node.js version it needs', async () => {
  const can = handsOverSockets(process.versions.node);
  const [client, server] = await opened.process(
    ServerProcess.respd(opened.folder(), '--io-threads', '2'),
  );
  expect(await text(client, 'INFO server')).toContain(`io_threads_active:${Number(can)}`);
  expect(server.output.includes('io-threads 2 needs Node.js 26.6')).toBe(!can);
});
