/** Data files are closed to other users, so a start may meet one that root has put there. */
import { realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();

test.runIf(process.platform === 'linux')('the start fails, and names the cure', async () => {
  const dir = realpathSync(opened.folder());
  writeFileSync(join(dir, 'dump.rdb'), '', { mode: 0 });
  const asUser = process.getuid() === 0 ? ['setpriv', '--bounding-set=-all'] : [];
  const server = ServerProcess.other([...asUser, process.execPath, distFile('main.js')], dir);
  expect(await server.ended).toMatchObject({ code: 1 });
  expect(server.output).toContain(`chown -R ${process.getuid()} ${dir}`);
});
