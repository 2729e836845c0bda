/** Database arguments, as the ACL rule `db=` sees them. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { showReply } from '../../support/resp-client.js';

const opened = new Opened();

/** A client whose user may access databases 0 and 1. */
async function restricted(): Promise<(line: string) => Promise<string>> {
  const client = await opened.client(await opened.server());
  const send = async (line: string) => showReply(await client.send(...line.split(' ')));
  await send('ACL SETUSER u on nopass ~* +@all db=0,1');
  await send('AUTH u any');
  return send;
}

test.each(['SELECT #', 'MOVE k #', 'COPY k to REPLACE DB #', 'SWAPDB 0 #', 'SWAPDB # 0'])(
  '%s names a database only with a canonical integer',
  async (form) => {
    const send = await restricted();
    expect(await send(form.replace('#', '2'))).toContain('NOPERM');
    for (const malformed of ['02', '2.0', '0x2', 'two'])
      expect(await send(form.replace('#', malformed))).toMatch(/ERR (value is|invalid)/);
    expect(await send(form.replace('#', '1'))).not.toMatch(/NOPERM|ERR/);
  },
);

test('a malformed SELECT in a transaction leaves the database selected', async () => {
  const send = await restricted();
  await send('MULTI');
  await send('SELECT two');
  expect(await send('SET k v')).toContain('QUEUED');
});
