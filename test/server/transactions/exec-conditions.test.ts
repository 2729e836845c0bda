/** EXEC with IFEQ, IFNE, NX and XX. */
import { createClient } from 'redis';
import { expect, test } from 'vitest';
import { Nodes } from '../../cluster/nodes.js';
import { describeReplies, type Row } from '../../support/module-type.js';
import { Opened } from '../../support/opened.js';
import { ask, run } from '../../support/resp-client.js';
import { seeded } from '../../support/seeded.js';

const opened = new Opened();
const exec = (conditions: string, reply: string | RegExp, queued = 'INCR n'): Row[] => [
  'MULTI',
  queued,
  [`EXEC ${conditions}`, reply],
];

describeReplies('conditions of EXEC', [
  'RPUSH list a',
  ['EXEC NX k', '-ERR EXEC without MULTI'],
  ...exec('IFNE list a', /^-EXECABORT .*WRONGTYPE/),
  ...exec('XX k IFEQ k', /^-EXECABORT .*syntax/),
  ...exec('NX k IFDEQ k v', /^-EXECABORT .*syntax/),
  'WATCH k',
  'SET k v',
  ...exec('IFEQ list a', 'null-array'),
  ...exec('xx list nx n', '[:1]'),
  ['COMMAND GETKEYS EXEC IFEQ a NX XX b', '["a" "b"]'],
  ['COMMAND GETKEYS EXEC', '-ERR The command has no key arguments'],
  'ACL SETUSER u on nopass +@all ~n %W~k db=1',
  'AUTH u x',
  ...exec('XX n', /^-EXECABORT .*NOPERM.*database/, 'SELECT 1'),
  ...exec('', '[+OK]', 'SELECT 1'),
  ...exec('NX n NX k', /^-EXECABORT .*NOPERM.*key/),
  ...exec('NX n', '[:1]'),
]);

test.each(['ioredis', 'node-redis'])('they agree with a model, through %s', async (library) => {
  const server = await opened.server();
  const ioredis = opened.redis(server);
  const nodeRedis = await createClient({ url: server.url }).connect();
  opened.keep({ close: () => nodeRedis.destroy() });
  const send = (name: string, ...args: string[]) =>
    library === 'ioredis' ? ioredis.call(name, args) : nodeRedis.sendCommand([name, ...args]);
  const below = seeded(2);
  const pair = () => [`k${below(3)}`, ['', '1', '01'][below(3)]!] as const;
  const model = new Map<string, string>();
  for (let i = 0; i < 100; i++) {
    const conditions = Array.from({ length: below(3) }, () => {
      const [key, value] = pair();
      return [
        { words: ['NX', key], holds: !model.has(key) },
        { words: ['XX', key], holds: model.has(key) },
        { words: ['IFEQ', key, value], holds: model.get(key) === value },
        { words: ['IFNE', key, value], holds: model.get(key) !== value },
      ][below(4)]!;
    });
    const [[gone], [key, value]] = [pair(), pair()];
    await Promise.all([send('MULTI'), send('DEL', gone), send('SET', key, value)]);
    const reply = await send('EXEC', ...conditions.flatMap(({ words }) => words));
    expect(reply !== null).toBe(conditions.every(({ holds }) => holds));
    if (reply === null) continue;
    model.delete(gone);
    model.set(key, value);
  }
});

test('their keys are routed in a cluster', async () => {
  const [a, b] = await new Nodes(opened).masters(2);
  expect(await run(a.client, 'MULTI', 'SET bar 1', 'EXEC NX b')).toMatch(/^-CROSSSLOT/);
  expect(await run(a.client, 'MULTI', 'EXEC NX foo')).toBe(`-MOVED 12182 ${b.address}`);
  expect(await run(a.client, 'MULTI', 'SET bar 1', 'EXEC NX {bar}2')).toBe('[+OK]');
  await a.ask(`CLUSTER SETSLOT 5061 MIGRATING ${b.id}`);
  expect(await run(a.client, 'MULTI', 'SET bar 2', 'EXEC NX {bar}2')).toMatch(/^-TRYAGAIN/);
});

test('a replica that serves no stale data does not test them', async () => {
  const { port } = await opened.server({ requirepass: 'unknown' });
  const options = { replicaof: `127.0.0.1 ${port}`, 'replica-serve-stale-data': false };
  const replica = await opened.client(await opened.server(options));
  expect(await run(replica, 'MULTI', 'EXEC NX k')).toMatch(/^-EXECABORT .*MASTERDOWN/);
  await ask(replica, 'MULTI');
  expect(await ask(replica, 'EXEC')).toBe('[]');
});
