import { expect, test } from 'vitest';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { text } from '../../support/resp-client.js';
import { ServerProcess } from '../../support/server-process.js';

const opened = new Opened();

test('under --pending-deprecation, clients are served through public events without a warning', async () => {
  const command = [process.execPath, '--pending-deprecation', distFile('main.js')];
  const [client, server] = await opened.process(
    ServerProcess.other(command, opened.folder(), '--save', ''),
  );
  const value = 'v'.repeat(300_000);
  await client.send('SET', 'k', value);
  expect(await text(client, 'GET k')).toBe(value);
  expect(server.output).not.toContain('process.binding');
});
