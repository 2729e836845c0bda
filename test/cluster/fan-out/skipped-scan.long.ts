/** SKIPINITIALSCAN on a master that gets its definitions from the others. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { run } from '../../support/resp-client.js';
import { Nodes } from '../nodes.js';
import { definitionsOf, untilAll } from './rig.js';

const nodes = new Nodes(new Opened());

test('a copied index skips the existing keys, and keeps its documents when it gains a field', async () => {
  const masters = await nodes.masters(2);
  const [{ client, server }] = masters;
  const write = async (prefix: string) => {
    // Only the owner of a key accepts it.
    for (const node of masters)
      for (const tag of 'ab') await node.ask(`HSET ${prefix}{${tag}} t x`);
  };
  await write('old');
  // A direct call reaches the other master in the background.
  server.call('FT.CREATE', 'idx', 'SKIPINITIALSCAN', 'SCHEMA', 't', 'TEXT');
  await untilAll(masters, definitionsOf(server));
  await write('new');
  server.call('FT.ALTER', 'idx', 'SKIPINITIALSCAN', 'SCHEMA', 'ADD', 'u', 'TAG');
  await untilAll(masters, definitionsOf(server));
  await run(client, 'FT.DROPINDEX idx DD');
  expect(masters.map((node) => node.server.keys())).toEqual([['old{b}'], ['old{a}']]);
});
