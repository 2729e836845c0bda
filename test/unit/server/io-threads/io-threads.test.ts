/** Threads at work are in test/threads: they need a newer Node.js. */
import { expect, test } from 'vitest';
import { handsOverSockets } from '../../../../src/server/io-threads/io-threads.js';
import { Opened } from '../../../support/opened.js';
import { text } from '../../../support/resp-client.js';
import { ServerProcess } from '../../../support/server-process.js';

const opened = new Opened();

test('which versions of Node.js can hand over a socket', () => {
  const versions = [
    '20.20.2',
    '22.22.0',
    '24.19.0',
    '24.20.0',
    '25.9.0',
    '26.5.1',
    '26.6.0',
    '27.0.0',
  ];
  expect(versions.filter(handsOverSockets)).toEqual(['24.20.0', '26.6.0', '27.0.0']);
});

test('a server has its threads, or says which Node.js it needs', async () => {
  const can = handsOverSockets(process.versions.node);
  const [client, server] = await opened.process(
    ServerProcess.respd(opened.folder(), '--io-threads', '2'),
  );
  expect(await text(client, 'INFO server')).toContain(`io_threads_active:${Number(can)}`);
  expect(server.output.includes('io-threads 2 needs Node.js 26.6')).toBe(!can);
});
