/**
 * A JavaScript call takes only some 120,000 arguments. A request may have more, and must still
 * reach the AOF.
 */
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { encodeCommand, showReply, text } from '../support/resp-client.js';

const WORDS = 140_000;
const opened = new Opened();

const names = Array.from({ length: WORDS }, (_, i) => `n${i}`);
const half = names.slice(0, WORDS / 2);
const pairs = half.flatMap((name) => [name, 'v']);
const hash = ['HSET', 'k', ...names.flatMap((name) => [name, 'v'])];
const fields = ['FIELDS', WORDS, ...names];
/** The DUMP of the string "v", without a checksum. */
const PAYLOAD = Buffer.from(`0001760900${'00'.repeat(8)}`, 'hex');
const again = (word) => names.map(() => word);

test.each([
  ['XADD', ['XADD', 'k', '*', ...pairs]],
  ['GEOADD', ['GEOADD', 'k', ...half.flatMap((name, i) => [i / 1000, 1, name])]],
  [
    'GEOSEARCHSTORE',
    ['GEOADD', 'a', 1, 1, 'm'],
    ['GEOSEARCHSTORE', 'k', 'a', 'FROMLONLAT', 1, 1, 'BYRADIUS', 1, 'KM', ...again('ASC')],
  ],
  ['SET', ['SET', 'k', 'v', 'GET', ...again('NX')]],
  [
    'RESTORE',
    ['DEBUG', 'SET-SKIP-CHECKSUM-VALIDATION', 1],
    ['RESTORE', 'k', 900_000, PAYLOAD, ...again('REPLACE')],
  ],
  ['HSETEX', ['HSETEX', 'k', 'EX', 1000, 'FIELDS', half.length, ...pairs]],
  ['HGETDEL', hash, ['HGETDEL', 'k', ...fields]],
  [
    'HEXPIRE and HGETEX',
    hash,
    ['HEXPIRE', 'k', 1000, ...fields],
    ['HGETEX', 'k', 'PERSIST', ...fields],
  ],
])('%s with very many arguments runs and replays from the AOF', async (_, ...requests) => {
  const options = { dir: opened.folder(), appendonly: 'yes', 'enable-debug-command': 'yes' };
  const client = await opened.client(await opened.server(options));
  for (const request of requests) {
    const [{ reply }] = await client.request(encodeCommand(request), 1);
    expect(showReply(reply).slice(0, 80)).not.toMatch(/^-/);
  }
  const digest = await text(client, 'DEBUG DIGEST');
  expect(await text(client, 'DEBUG LOADAOF')).toBe('+OK');
  expect(await text(client, 'DEBUG DIGEST')).toBe(digest);
});
