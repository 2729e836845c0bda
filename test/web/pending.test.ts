/** The routes for a consumer group's pending messages. */
import { beforeEach, expect, it } from 'vitest';
import type { RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { Visitor } from './visitor.js';

const opened = new Opened();
/** Binary, and longer than a name is shown. */
const GROUP = Buffer.alloc(600, 0xff);
const key = Buffer.from('jobs').toString('base64url');

let server: RespdServer;
let visitor: Visitor;
let group: string;

beforeEach(async () => {
  server = await opened.server({ 'http-port': 'any', 'http-write': true });
  for (let i = 1; i <= 200; i++) server.call('XADD', 'jobs', i, 'n', i);
  server.call('XGROUP', 'CREATE', 'jobs', GROUP, 0);
  server.call('XREADGROUP', 'GROUP', GROUP, 'old', 'STREAMS', 'jobs', '>');
  visitor = new Visitor(server.httpPort);
  group = (await visitor.ask(`stream-groups?key=${key}`)).json.groups[0].group;
});

const page = async (cursor = '') =>
  (await visitor.ask(`pending?key=${key}&group=${group}&cursor=${cursor}`)).json;
const act = async (verb: string, more = {}) => {
  const body = { key, group, id: '1-0', consumer: 'new', minIdleMs: 0, ...more };
  return (await visitor.post(`${verb}-pending`, body)).status;
};

it('lists each pending message once, in pages', async () => {
  const first = await page();
  const second = await page(first.next);
  expect(second.next).toBe('');
  expect([...first.messages, ...second.messages]).toMatchObject(
    Array.from({ length: 200 }, (_, i) => ({ id: `${i + 1}-0`, consumer: 'old', deliveries: 1 })),
  );
});

it('claims and acknowledges, and fails if that had no effect', async () => {
  expect(await act('claim', { minIdleMs: 3_600_000 })).toBe(409);
  expect(await act('claim')).toBe(200);
  expect((await page()).messages[0]).toMatchObject({ id: '1-0', consumer: 'new', deliveries: 1 });
  expect([await act('ack'), await act('ack'), await act('claim')]).toEqual([200, 409, 409]);
  expect((await page()).messages[0].id).toBe('2-0');
});

it.each(['ack', 'claim'])('%s needs valid input, http-write and permission', async (verb) => {
  for (const bad of [{ id: 'FORCE' }, { group: null }]) expect(await act(verb, bad)).toBe(400);
  server.call('CONFIG', 'SET', 'http-write', 'no');
  expect(await act(verb)).toBe(403);
  server.call('CONFIG', 'SET', 'http-write', 'yes');
  server.call('ACL', 'SETUSER', 'reader', 'on', '>p', '+@all', '%R~*');
  await visitor.login('reader', 'p');
  expect(await act(verb)).toBe(403);
  expect((await page()).messages[0]).toMatchObject({ id: '1-0', consumer: 'old' });
});
