/** The web UI's live streams on a single server. live.long.ts has the slower cases. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createServer, type RespdServer } from '../../src/index.js';
import { LiveVisitor, streamsOn } from './live-visitor.js';

let server: RespdServer;
let visitor: LiveVisitor;

beforeEach(async () => {
  server = await createServer({ 'http-port': 'any' });
  visitor = new LiveVisitor(server);
});

afterEach(() => server.close());

it('starts a stream only for a same-origin JSON request with a session', async () => {
  expect((await visitor.post('monitor', {})).status).toBe(401);
  await visitor.ask('session');
  const post = (headers: Record<string, string>) =>
    visitor.ask('monitor', { method: 'POST', body: '{}', headers });
  const json = { 'content-type': 'application/json' };
  expect((await visitor.ask('monitor')).status).toBe(404);
  expect((await post({ 'content-type': 'text/plain' })).status).toBe(415);
  expect((await post({ ...json, 'sec-fetch-site': 'same-site' })).status).toBe(403);
  expect(streamsOn(server)).toBe(0);
});

it("refuses invalid subscriptions, and what the user's ACL rules forbid", async () => {
  server.call('ACL', 'SETUSER', 'reader', 'on', '>secret', '&news', '+subscribe');
  expect((await visitor.login('reader', 'secret')).json).toMatchObject({ user: 'reader' });
  expect((await visitor.post('monitor', {})).json.error).toMatch(/^NOPERM/);
  expect((await visitor.post('subscribe', { channels: 'news other' })).status).toBe(403);
  for (const channels of ['', '"open', 'news '.repeat(101)])
    expect((await visitor.post('subscribe', { channels })).status).toBe(400);
  server.call('ACL', 'SETUSER', 'reader', 'off');
  expect((await visitor.post('subscribe', { channels: 'news' })).status).toBe(401);
  await expect.poll(() => streamsOn(server)).toBe(0);
});

it('limits the streams of a session', async () => {
  for (let i = 0; i < 4; i++) await visitor.start('monitor');
  expect((await visitor.post('monitor', {})).status).toBe(429);
  visitor.response.destroy();
  await expect.poll(() => streamsOn(server)).toBe(3);
  await visitor.start('monitor');
});

it('filters messages by their whole content, and truncates long ones', async () => {
  await visitor.start('subscribe', { channels: '"a\\xff" b', filter: 'ZOË' });
  server.call('PUBLISH', 'b', 'other');
  server.call('PUBLISH', Buffer.from('a\xff', 'latin1'), `x${'é'.repeat(5000)}Zoë`);
  await expect
    .poll(() => visitor.events)
    .toMatchObject([{ channel: { hex: '61ff' }, message: `x${'é'.repeat(1023)}`, length: 10_005 }]);
});
