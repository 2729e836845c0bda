/** `unixsocketgroup`. */
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { execFileSync } from '../../support/run-sync.js';

const opened = new Opened();
/** Only root can choose a group that it is not a member of. */
const USER = process.getuid!() === 0 ? ['daemon'] : [];
const id = (option: string) => execFileSync('id', [option, ...USER], { encoding: 'utf8' }).trim();

test.each(['-g', '-gn'])('sets the group that `id %s` prints', async (option) => {
  const unixsocket = join(opened.folder(), 's');
  await opened.server({ unixsocket, unixsocketgroup: id(option), unixsocketperm: 0o660 });
  const { gid, mode } = statSync(unixsocket);
  expect([gid, mode & 0o777]).toEqual([Number(id('-g')), 0o660]);
});

test('an unknown group prevents startup', async () => {
  const unixsocket = join(opened.folder(), 's');
  const starting = opened.server({ unixsocket, unixsocketgroup: '-no-such-group' });
  await expect(starting).rejects.toThrow("unixsocketgroup '-no-such-group': ");
  expect(existsSync(unixsocket)).toBe(false);
});
