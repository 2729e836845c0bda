/** Cluster-wide queries: their directives, and who may run them. faults.long.ts has the failures. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask, run } from '../../support/resp-client.js';
import { ALL, COUNT, idOf, shardName, startIndexed } from './rig.js';

const opened = new Opened();

test('each node answers for all shards, or with cluster-query-scope node for itself', async () => {
  const { masters, once } = await startIndexed(opened);
  for (const node of masters) expect(await once(node, COUNT)).toBe(ALL);
  const [node] = masters;
  expect(await once(node, 'FT.SEARCH idx @nope:x DIALECT 2')).toMatch(/^-Unknown field/);
  expect(await once(node, 'FT.SEARCH idx * SORTBY nope')).toBe(
    '-Property `nope` not loaded nor in schema',
  );
  const client = await opened.client(node);
  expect(await run(client, 'MULTI', COUNT, 'EXEC')).toBe(
    '[-Cannot perform `FT.SEARCH`: Cannot block]',
  );
  node.server.call('CONFIG', 'SET', 'cluster-query-scope', 'node');
  expect(await run(client, 'MULTI', COUNT, 'EXEC')).toBe(`[[:${node.server.keys().length}]]`);
  expect(await once(masters[1], COUNT)).toBe(ALL);
});

test("the caller's ACL holds on every shard", async () => {
  const { masters, connect } = await startIndexed(opened, { requirepass: 'secret' });
  const [first, second, third] = masters;
  const setUser = (node: typeof first, rules: string) =>
    node.server.call('ACL', 'SETUSER', 'reader', ...rules.split(' '));
  for (const node of [first, second]) setUser(node, 'on >pass ~doc:* +ft.search');
  const client = await connect(first);
  await run(client, 'AUTH reader pass');
  const refusal = `-NOPERM ${shardName(third)} replies: User`;
  expect(await ask(client, COUNT)).toBe(`${refusal} reader is missing or disabled`);
  setUser(third, 'on >pass ~other:* +ft.search');
  expect(await ask(client, COUNT)).toBe(
    `${refusal} does not have the required permissions to query the index`,
  );
  setUser(third, '~doc:* -ft.search');
  expect(await ask(client, COUNT)).toBe(
    `${refusal} reader has no permissions to run the 'ft.search' command`,
  );
  setUser(third, '+ft.search');
  expect(await ask(client, COUNT)).toBe(ALL);
});

test('a client cannot pose as a node', async () => {
  const { masters, connect } = await startIndexed(opened, { requirepass: 'secret' });
  const [first, second] = masters;
  const login = `CLUSTER PEER LOGIN ${idOf(second)} ${idOf(first)} guess`;
  const stranger = await opened.client(first);
  expect(await ask(stranger, login)).toMatch(/^-NOAUTH/);
  const admin = await connect(first);
  expect(await ask(admin, login)).toMatch(/^-NOPERM The calling node does not confirm/);
  expect(await ask(admin, `CLUSTER PEER LOGIN ${idOf(first)} ${idOf(first)} guess`)).toMatch(
    /^-TRYAGAIN/,
  );
  for (const client of [stranger, admin]) {
    for (const step of ['ORDER x', 'FREEZE 1000', 'THAW'])
      expect(await ask(client, `CLUSTER PEER ${step}`)).toMatch(/^-NOPERM Only a node/);
  }
  expect(await ask(stranger, COUNT)).toMatch(/^-NOAUTH/);
});
