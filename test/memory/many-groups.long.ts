/** A GROUPBY of many properties with unique values, as in a search for duplicates. */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { text } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();
const FIELDS = [...'abcdefghi'];

test('fits a small heap, and finds early and late duplicates', async () => {
  const env = { NODE_OPTIONS: '--max-old-space-size=96' };
  const [client] = await opened.process(ServerProcess.withEnvironment(env, opened.folder()));
  await text(
    client,
    `FT.CREATE i SCHEMA ${FIELDS.map((name) => `${name} NUMERIC SORTABLE NOINDEX`).join(' ')}`,
  );
  const values = [...Array(70_000).keys(), 1, 69_999, 'inf', '-inf'];
  await client.pipeline(values.map((n, i) => ['HSET', i, ...FIELDS.flatMap((name) => [name, n])]));
  const groups = `GROUPBY 9 @${FIELDS.join(' @')} REDUCE COUNT 0 AS n`;
  const query = `FT.AGGREGATE i * TIMEOUT 0 ${groups} GROUPBY 1 @n REDUCE COUNT 0 AS groups`;
  expect((await text(client, query)).match(/\d+/g).join()).toBe('2,1,70000,2,2');
});
