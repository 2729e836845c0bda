/** SORT with STORE is propagated as it is, so a replay must see the hash fields that the master saw. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask, run } from '../../support/resp-client.js';

const opened = new Opened();

test('the AOF restores results that were sorted before and after a field expired', async () => {
  const server = await opened.server({
    clock: 'manual',
    appendonly: true,
    dir: opened.folder(),
    'enable-debug-command': 'yes',
  });
  const client = await opened.client(server);
  await run(client, 'DEBUG SET-ACTIVE-EXPIRE 0', 'RPUSH ids 1', 'HSETEX h1 PX 10 FIELDS 1 f v');
  await ask(client, 'SORT ids GET h*->f STORE before');
  server.advance(20);
  expect(await run(client, 'SORT ids GET h*->f STORE after', 'DEBUG LOADAOF')).toBe('+OK');
  expect([await ask(client, 'LPOP before'), await ask(client, 'LPOP after')]).toEqual([
    '"v"',
    '""',
  ]);
});
