/** What ends a session of the web UI, and what must not. */
import { expect, it } from 'vitest';
import { createServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { Visitor } from './visitor.js';

const opened = new Opened();

async function start(options = {}) {
  const user = 'ann on >secret ~* +@all';
  const server = opened.keep(
    await createServer({ 'http-port': 'any', 'http-write': true, user, ...options }),
  );
  const visitor = new Visitor(server.httpPort);
  await visitor.login('ann', 'secret');
  return { server, visitor };
}

it.each([
  ['requests without a login', (other: Visitor) => other.ask('session'), 65],
  ['logins of a user without a password', (other: Visitor) => other.login('default', ''), 65],
  ['wrong passwords', (other: Visitor) => other.login('ann', 'guess'), 1],
])('a session outlasts many %s', async (_, request, sessions) => {
  const { server, visitor } = await start();
  await Promise.all(Array.from({ length: 70 }, () => request(new Visitor(server.httpPort))));
  expect((await visitor.ask('session')).json.user).toBe('ann');
  await expect
    .poll(() => String(server.call('CLIENT', 'LIST')).match(/respd-web/g))
    .toHaveLength(sessions);
});

it('a disabled user can neither write nor read', async () => {
  const { server, visitor } = await start({ requirepass: 'other' });
  server.call('ACL', 'SETUSER', 'ann', 'off');
  expect((await visitor.post('command', { line: 'SET k v' })).status).toBe(401);
  expect((await visitor.ask('keys')).status).toBe(401);
  expect(server.call('DBSIZE')).toBe(0);
});
