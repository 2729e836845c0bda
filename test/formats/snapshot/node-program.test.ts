/** Hosts whose executable is the application itself, imitated. */
import { expect, test } from 'vitest';
import { distFile } from '../../support/dist.js';
import { Opened } from '../../support/opened.js';
import { ask } from '../../support/resp-client.js';
import { execFileSync } from '../../support/run-sync.js';

const opened = new Opened();

test.each([
  ['Electron', "process.versions.electron = '38.0.0'"],
  ['a single executable', "require('node:sea').isSea = () => true"],
])('a background save in %s starts no process', async (_, imitation) => {
  const dir = opened.folder();
  const program = `
    ${imitation};
    child_process.spawn = () => process.exit(1);
    const [, library, dir] = process.argv;
    require(library).createServer({ dir, save: '' }).then(async (server) => {
      server.call('SET', 'k', 'v');
      server.call('BGSAVE');
      while (!fs.existsSync(path.join(dir, 'dump.rdb'))) await new Promise(setImmediate);
      await server.close();
    });`;
  execFileSync(process.execPath, ['-e', program, distFile('index.cjs'), dir]);
  const { client } = await opened.start({ dir });
  expect(await ask(client, 'GET k')).toBe('"v"');
});
