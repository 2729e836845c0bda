/** ZMOVE, BZMOVE and ZMOVEMEMBER. */
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { describeReplies } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
const SYNTAX = '-ERR syntax error';

describeReplies('requests that move nothing', [
  'ZADD due 5 mail',
  'SET text x',
  ['ZMOVE none text MIN', 'null-array'],
  ['ZMOVE due due MAX', 'null-array'],
  ['BZMOVE none none MAX 0', 'null-array'],
  ['BZMOVE none running MAX 0.001', 'null-array'],
  ['ZMOVE due running BYSCORE (5 9', 'null-array'],
  ['ZMOVEMEMBER due running MEMBERS 1 mail XX', 'null-array'],
  ['ZMOVE due text BYSCORE 8 9', /^-WRONGTYPE/],
  ['BZMOVE text text MIN 0', /^-WRONGTYPE/],
  ['ZMOVE due running FIRST', SYNTAX],
  ['ZMOVE due running BYSCORE 1', SYNTAX],
  ['ZMOVE due running MIN COUNT', SYNTAX],
  ['BZMOVE due running BYSCORE 1 9 0', SYNTAX],
  ['ZMOVE due running MIN COUNT 0', '-ERR count should be greater than 0'],
  ['ZMOVE due running BYSCORE x 9', '-ERR min or max is not a float'],
  ['ZMOVEMEMBER due running MEMBERS 0 mail', /positive integer/],
  ['ZMOVEMEMBER due running MEMBERS 2 mail', /must match/],
  ['ZMOVEMEMBER due running MEMBERS 1 mail more', SYNTAX],
  ['ZMOVEMEMBER due running NX XX NX', SYNTAX],
  ['ZMOVEMEMBER due running XX MEMBERS 1 mail XX', SYNTAX],
  ['ZMOVEMEMBER due running NX MEMBERS 1 mail XX', /not compatible/],
  ['ZCARD due', ':1'],
  ['EXISTS running', ':0'],
]);

test.each([10, 200, 2000])('moves among %i members agree with a model', async (size) => {
  const redis = opened.redis(await opened.server());
  const below = seeded(size);
  const member = () => String(below(size)).padEnd(below(50) === 0 ? 80 : 0, '.');
  const sorted = (set) => [...set].sort((a, b) => a[1] - b[1] || (a[0] < b[0] ? -1 : 1));
  const model = [new Map(), new Map()];
  for (let step = 0; step < 40; step++) {
    const from = below(2);
    const [source, target] = [model[from], model[1 - from]];
    const added = Array.from({ length: 1 + below(size) }, () => [String(below(30)), member()]);
    for (const [score, name] of added) source.set(name, score);
    await redis.zadd(from, added.flat());
    const all = sorted(source);
    const [count, min, condition] = [1 + below(size), below(30), [[], ['NX'], ['XX']][below(3)]];
    const names = Array.from({ length: count }, member);
    const isAllowed = (name) => condition[0] !== (target.has(name) ? 'NX' : 'XX');
    const named = [...new Set(names)].filter((name) => source.has(name) && isAllowed(name));
    const [command, options, moved] = [
      ['ZMOVE', ['MIN', 'COUNT', count], all.slice(0, count)],
      ['BZMOVE', ['MAX', 0, 'COUNT', count], all.slice(-count).reverse()],
      ['ZMOVE', ['BYSCORE', `(${min}`, '+inf'], all.filter(([, score]) => score > min)],
      [
        'ZMOVEMEMBER',
        [...condition, 'MEMBERS', count, ...names],
        named.map((name) => [name, source.get(name)]),
      ],
    ][step % 4];
    const reply = await redis.call(command, from, 1 - from, ...options);
    expect(reply).toEqual(moved.length > 0 ? moved : null);
    for (const [name, score] of moved) {
      source.delete(name);
      target.set(name, score);
    }
    for (const [key, set] of model.entries()) {
      expect((await redis.zrange(key, 0, -1, 'WITHSCORES')).join()).toBe(sorted(set).join());
      expect(await redis.exists(key)).toBe(Math.sign(set.size));
    }
  }
});

test('a move wakes the clients that wait for its destination, through node-redis', async () => {
  const { url } = await opened.server();
  const [worker, scheduler] = await Promise.all([0, 1].map(() => createClient({ url }).connect()));
  for (const client of [worker, scheduler]) opened.keep({ close: () => client.destroy() });
  const job = [{ value: 'mail', score: 1.5 }];
  const taken = worker.bzMove('due', 'running', 'MIN', 0, { COUNT: 5 });
  await expect.poll(() => scheduler.info('clients')).toContain('blocked_clients:1');
  await scheduler.zAdd('later', job);
  expect(await scheduler.zMove('later', 'due', { min: 0, max: 2 })).toEqual(job);
  expect(await taken).toEqual(job);
  expect(await worker.zMoveMember('running', 'done', 'mail', { condition: 'NX' })).toEqual(job);
  expect(await worker.keys('*')).toEqual(['done']);
});

test('the destination gets an event only if it changes', async () => {
  const server = await opened.server({ 'notify-keyspace-events': 'KA' });
  const [redis, listener] = [opened.redis(server), opened.redis(server)];
  await redis.zadd('s', 1, 'x', 2, 'y', 3, 'z');
  await redis.zadd('d', 1, 'x');
  const events = [];
  listener.on('pmessage', (_, channel, event) => events.push(`${channel.at(-1)} ${event}`));
  await listener.psubscribe('*');
  await redis.call('ZMOVE', 's', 'd', 'MIN');
  await redis.call('ZMOVE', 's', 'd', 'BYSCORE', 2, 9, 'COUNT', 1);
  await redis.call('ZMOVEMEMBER', 's', 'd', 'MEMBERS', 1, 'z');
  await listener.ping();
  expect(events.join()).toBe('s zpopmin,s zrem,d zadd,s zrem,s del,d zadd');
});
