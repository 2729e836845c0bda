// @slow
/** Writers beside an index that is rebuilt under `maxmemory`. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { showReply } from '../../support/resp-client.js';

const opened = new Opened();
const DOCUMENTS = 20_000;
const FILL = `for i = 1, ${DOCUMENTS} do redis.call('HSET', 'doc:' .. i, 't', 'a' .. i .. ' b' .. i .. ' c', 'n', i) end`;
const WAIT_FOR_INDEX = 'FT.SEARCH i * LIMIT 0 0 TIMEOUT 0';
const VALUE_BYTES = 2000;

/**
 * Reloads a server, and writes at once.
 * @param roomShare `maxmemory`, relative to the data with its index
 * @param writtenShare the same for the size of the writes
 */
async function writeAfterLoad(roomShare: number, writtenShare: number, policy = 'noeviction') {
  const options = { dir: opened.folder(), debugArena: false, 'enable-debug-command': 'yes' };
  const { ask, client, field, run } = await opened.start(options);
  await run(
    'FT.CREATE i PREFIX 1 doc: SCHEMA t TEXT n NUMERIC',
    `EVAL "${FILL}" 0`,
    WAIT_FOR_INDEX,
  );
  const usedBytes = await field('used_memory');
  const limitBytes = Math.round(roomShare * usedBytes);
  await run(`CONFIG SET maxmemory ${limitBytes} maxmemory-policy ${policy}`);
  // Scripts, because a long pipeline would fill the memory with its query buffer.
  const write = `for i = 1, 10 do redis.call('SET', ARGV[1] .. ':' .. i, ('x'):rep(${VALUE_BYTES})) end`;
  const length = Math.ceil((writtenShare * usedBytes) / (10 * VALUE_BYTES));
  const writes = Array.from({ length }, (_, i) => ['EVAL', write, 0, i]);
  const replies = await client.pipeline([['DEBUG', 'RELOAD'], ...writes, ['FT.INFO', 'i']]);
  const wasIndexing = showReply(replies.pop()!.reply).includes('"indexing" :1');
  const refused = replies.filter(({ reply }) => reply.kind === 'error').length;
  const found = await ask(WAIT_FOR_INDEX);
  return { found, refused, share: (await field('used_memory')) / limitBytes, wasIndexing };
}

test.each(['noeviction', 'volatile-lru'])('under %s, they leave room for it', async (policy) => {
  const { found, refused, share } = await writeAfterLoad(1.1, 1, policy);
  expect(found).toContain(`${DOCUMENTS}`);
  expect(refused).toBeGreaterThan(0);
  expect(share).toBeGreaterThan(0.97);
  expect(share).toBeLessThan(1.03);
});

test('an estimate refuses no write that fits', async () => {
  expect(await writeAfterLoad(1.1, 0.04)).toMatchObject({ refused: 0 });
});

test.each([
  ['there is room', 4, 'noeviction'],
  ['any key can be evicted', 1.1, 'allkeys-lru'],
])('they do not wait for it if %s', async (_when, roomShare, policy) => {
  expect(await writeAfterLoad(roomShare, 0.3, policy)).toMatchObject({
    refused: 0,
    wasIndexing: true,
  });
});
