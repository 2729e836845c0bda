// @slow
/** Request bodies that are within the size limit, but expand to more than a small heap. */
import { expect, test } from 'vitest';
import { info, withHeap } from '../memory/small-heap.js';
import { Opened } from '../support/opened.js';
import { showReply } from '../support/resp-client.js';
import { ask, Visitor } from './visitor.js';

const opened = new Opened();
const MANY = 400_000;
const list = (item: string, count = MANY) => `[${item}${`,${item}`.repeat(count - 1)}]`;

async function start() {
  const flags = '--http-port any --http-token t --http-write yes'.split(' ');
  const [client] = await opened.process(withHeap(64, opened.folder(), ...flags));
  const port = Number(/\d+/.exec(showReply(await client.send('CONFIG', 'GET', 'http-port')))![0]);
  const headers = { authorization: 'Bearer t' };
  const post = async (path: string, body: string) =>
    (await ask(port, path, { method: 'POST', headers, body })).status;
  return { client, port, post };
}

test('too many values are refused on every route, but their text in a string is not', async () => {
  const { port, post } = await start();
  expect(await post('/', '['.repeat(MANY) + ']'.repeat(MANY))).toBe(413);
  expect(await post('/', list('true'))).toBe(413);
  expect(await post('/', '-1'.repeat(MANY))).toBe(413);
  expect(await post('/pipeline', list('[1]'))).toBe(413);
  expect(await post('/multi-exec', list('["x"]'))).toBe(413);
  expect(await post('/', JSON.stringify(['SET', 'k', list('["",1]', MANY / 4)]))).toBe(200);

  const visitor = new Visitor(port);
  await visitor.ask('session');
  const command = async (body: unknown) => (await visitor.post('command', body)).status;
  expect(await command({ words: Array(MANY).fill({}) })).toBe(413);
  expect(await command({ line: `DEL${' k'.repeat(MANY)}` })).toBe(413);
  expect(await command({ line: `SET k "${' k'.repeat(MANY)}"` })).toBe(200);
});

test('a request keeps its share of the heap until it has its replies', async () => {
  const { client, post } = await start();
  const large = list('"DEL"', 130_000);
  const blocked = post('/pipeline', `[["BLPOP","list",0],${large}]`);
  await expect.poll(() => info(client, 'blocked_clients')).toBe(1);
  expect(await post('/', large)).toBe(503);
  expect(await post('/', '["RPUSH","list",1]')).toBe(200);
  expect(await blocked).toBe(200);
  expect(await post('/', large)).toBe(200);
});

test('a reply that does not fit the heap is an error, and the others of its pipeline are not', async () => {
  const { client, port } = await start();
  const headers = { authorization: 'Bearer t' };
  const post = (path: string, body: unknown) =>
    ask(port, path, { method: 'POST', headers, body: JSON.stringify(body) });
  const fill = `for i = 1, ${MANY} do redis.call('RPUSH', 'l', i) end
    for i = 1, 60000 do redis.call('XADD', 's', '*', 'f', i) end`;
  await client.pipeline([
    ['EVAL', fill, 0],
    ['SETRANGE', 'zeros', 10_000_000, 'x'],
    ['SET', 'text', 'x'.repeat(5_000_000)],
  ]);
  const tooLarge = /OOM the command has run, but its reply is too large/;
  const visitor = new Visitor(port);
  await visitor.ask('session');
  for (const line of ['LRANGE l 0 -1', 'XRANGE s - +', 'GET zeros']) {
    expect(await post('/', line.split(' '))).toMatchObject({
      status: 400,
      text: expect.stringMatching(tooLarge),
    });
    expect((await visitor.post('command', { line })).text).toMatch(tooLarge);
  }
  const pipeline = await post('/pipeline', [
    ['INCR', 'n'],
    ['XRANGE', 's', '-', '+'],
    ['INCR', 'n'],
  ]);
  expect(JSON.parse(pipeline.text)).toEqual([
    { result: 1 },
    { error: expect.stringMatching(tooLarge) },
    { result: 2 },
  ]);
  const ranges = await post('/pipeline', Array(400).fill(['LRANGE', 'l', 0, 2000]));
  expect(ranges.text).toMatch(tooLarge);
  for (const line of ['LRANGE l 0 79999', 'GET text']) {
    expect((await post('/', line.split(' '))).status).toBe(200);
    expect((await visitor.post('command', { line })).text).not.toMatch(tooLarge);
  }
});
