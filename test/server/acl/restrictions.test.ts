/** A single restriction on an otherwise unlimited user holds, however it is set and the command is sent. */
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask, run, showReply } from '../../support/resp-client.js';

const opened = new Opened();
const UNLIMITED = '+@all ~* &*';

describe.each([
  ['SETUSER u', UNLIMITED],
  ['SETROLE r', 'role=r'],
])('ACL %s', (change, granted) => {
  test.each([
    ['db=0', 'GET k'],
    ['resetdbs', 'GET k'],
    ['-get', 'GET k'],
    ['resetkeys', 'GET k'],
    ['resetchannels', 'PUBLISH c m'],
  ])('%s refuses %s to a connected client, also after a new password', async (rule, request) => {
    const admin = await opened.start({}, [
      `ACL SETROLE r ${UNLIMITED}`,
      `ACL SETUSER u on >old ${granted}`,
    ]);
    const user = await opened.client(admin.server);
    await run(user, 'AUTH u old', 'SELECT 1');
    expect(await ask(user, request)).not.toMatch(/^-/);
    for (const line of [`ACL ${change} ${rule}`, 'ACL SETUSER u >new']) {
      await admin.run(line);
      expect(await ask(user, request), line).toMatch(/^-NOPERM/);
    }
  });
});

test.each([0, 1])('a script has the permissions of the database it selects: %i', async (db) => {
  const user = await opened.start({}, [`ACL SETUSER default -get (+get ~* db=${db})`]);
  const script = "redis.call('SELECT', ARGV[1]) return redis.call('GET', 'k')";
  const getIn = async (index: number) =>
    showReply(await user.send('EVAL', script, '0', `${index}`));
  expect(await getIn(db)).toBe('null-bulk');
  expect(await getIn(1 - db)).toMatch(/ACL failure in script: No permissions to access database/);
});
