/** `cluster-compatibility-sample-ratio`. */
import { expect, test } from 'vitest';
import { infoField } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { ask, run, text } from '../../support/resp-client.js';

const opened = new Opened();

async function start(percent: number) {
  const { client, field } = await opened.start({ 'cluster-compatibility-sample-ratio': percent });
  return { client, count: () => field('cluster_incompatible_ops') };
}

test.each([
  [0, ['MSET {a}1 x {a}2 y', 'GET b', 'SELECT 0', 'COPY a {a}3', 'SORT l BY {l}* GET #']],
  [0, ['MULTI', 'SET a 1', 'SET {a}b 1', 'EXEC']],
  [1, ['MSET a 1 b 2 c 3']],
  [1, ['MULTI', 'SET a 1', 'SET b 1', 'EXEC']],
  [3, ['SELECT 1', 'SWAPDB 0 1', 'MOVE a 2']],
  [1, ['SORT l BY w* GET x*']],
])('counts %i for %s', async (expected, requests) => {
  const { client, count } = await start(100);
  await run(client, ...requests);
  expect(await count()).toBe(expected);
});

test.each([
  [0, "redis.call('get', 'a') redis.call('get', 'b')"],
  [0, "#!lua flags=allow-cross-slot-keys\nredis.call('get', 'a') redis.call('get', 'b')"],
  [1, "#!lua\nredis.call('get', 'a') redis.call('get', 'b') redis.call('get', 'c')"],
  [1, "redis.call('mget', 'a', 'b') redis.call('mget', 'a', 'b')"],
  [1, '#!lua flags=no-cluster\nreturn 1'],
])('counts %i for the script %j', async (expected, script) => {
  const { client, count } = await start(100);
  await client.send('EVAL', script, 0);
  expect(await count()).toBe(expected);
});

test('checks a share of the commands, and none with 0', async () => {
  const { client, count } = await start(50);
  await client.pipeline(Array(1000).fill(['DEL', 'a', 'b']));
  expect(await count()).toBeGreaterThan(350);
  expect(await count()).toBeLessThan(650);
  await run(
    client,
    'CONFIG SET cluster-compatibility-sample-ratio 0',
    'CONFIG RESETSTAT',
    'DEL a b',
  );
  expect(infoField(await text(client, 'INFO'), 'cluster_incompatible_ops')).toBeUndefined();
  await ask(client, 'CONFIG SET cluster-compatibility-sample-ratio 1');
  expect(await count()).toBe(0);
});
