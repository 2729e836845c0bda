/** An export names a node that keeps it waiting. */
import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import { runClient } from '../../../src/cli/client/run-client.js';
import { signal } from '../../scenarios/servers.js';
import { Opened } from '../../support/opened.js';
import { TcpProcess } from '../../support/tcp-process.js';

const opened = new Opened();

test.each(['0', '1'])(
  'an export of database %s names a frozen server, and then continues',
  async (db) => {
    const server = await TcpProcess.start(opened, 'respd', []);
    await server.text(`SELECT ${db}`);
    await server.text('SET k v');
    signal(server, 'SIGSTOP');
    const [stdin, stdout, stderr] = [new PassThrough(), new PassThrough(), new PassThrough()];
    let reports = '';
    stderr.on('data', (bytes) => {
      reports += bytes;
    });
    const args = ['-p', `${server.port}`, '-n', db, '--export', '-'];
    const status = runClient(args, 'respd cli', { stdin, stdout, stderr, env: {} });
    await expect.poll(() => reports).toContain(`${server.address} has not answered for 5 s`);
    signal(server, 'SIGCONT');
    expect([await status, reports]).toEqual([0, expect.stringContaining('Exported 1 key')]);
  },
);
