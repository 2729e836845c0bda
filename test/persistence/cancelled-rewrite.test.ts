/** Redis waits for a killed child. respd's worker exits in the background, which must not refuse a save. */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask, showReply, text } from '../support/resp-client.js';

const opened = new Opened();

test('BGSAVE works directly after the AOF was turned off during a rewrite', async () => {
  const options = {
    dir: opened.folder(),
    data: { a: '1', b: '2' },
    'rdb-key-save-delay': 100_000_000,
  };
  const client = await opened.client(await opened.server(options));
  await ask(client, 'CONFIG SET appendonly yes');
  const lines = ['CONFIG SET appendonly no rdb-key-save-delay 0', 'SET c 3', 'BGSAVE'];
  const replies = await client.pipeline(lines.map((line) => line.split(' ')));
  expect(showReply(replies[2].reply)).toMatch(/^\+Background saving/);
  await expect.poll(() => text(client, 'INFO')).toContain('rdb_changes_since_last_save:0');
});
