/**
 * The first write to a large value during a save: the writer waits, other clients are served, and the file has
 * the old value. That others are served shows in `current_cow_size`, which they see grow.
 */
import { beforeAll, expect, test } from 'vitest';
import { createServer, type RespdServer } from '../../src/index.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { ask, type RespClient, run, text } from '../support/resp-client.js';

const START_MS = 1_800_000_000_000;
const MEMBERS = 60_000;
const OPTIONS = { clock: 'manual', startMs: START_MS, 'enable-debug-command': 'yes' } as const;

const opened = new Opened();
const payloads = new Map<string, Buffer>();

beforeAll(async () => {
  await using server = await createServer(OPTIONS);
  const members = Array.from({ length: MEMBERS }, (_, i) => String(i).padEnd(150, '.'));
  const call = (...words) => server.direct.run(words.flat());
  call(
    'ZADD',
    'zset',
    members.flatMap((member, i) => [i, member]),
  );
  call(
    'HSET',
    'hash',
    members.flatMap((member, i) => [i, member]),
  );
  call('HPEXPIRE', 'hash', 50, 'FIELDS', 1, 7);
  call('RPUSH', 'list', members);
  call('ARINSERT', 'array', members);
  call('CONFIG', 'SET', 'rdbcompression', 'no');
  for (const key of server.keys()) payloads.set(key, call('DUMP', key));
});

function field(server: RespdServer, name: string): number {
  return infoNumber(server.call('INFO', 'persistence') as string, name);
}

/** A server whose save stays at its first key until the clock moves. */
const start = opened.starter(() => ({
  ...OPTIONS,
  dir: opened.folder(),
  'rdb-key-save-delay': 1e6,
}));

function fill(server: RespdServer, key: string): void {
  server.call('SET', 'first', 'v');
  server.call('RESTORE', key, 0, payloads.get(key));
}

/** Sizes of the encoded part that a client sees while the value is incomplete. */
async function sizesSeenUntil(reader: RespClient, isDone: () => boolean): Promise<number> {
  const sizes = new Set<number>();
  while (!isDone()) sizes.add(infoNumber(await text(reader, 'INFO'), 'current_cow_size'));
  return sizes.size;
}

async function expectOthersServed(server: RespdServer, reply: () => Promise<unknown>) {
  const reader = await opened.client(server);
  let isDone = false;
  const done = reply().finally(() => {
    isDone = true;
  });
  // Without time slices there would be two sizes: before and after.
  expect(await sizesSeenUntil(reader, () => isDone)).toBeGreaterThan(2);
  return done;
}

test.each([
  ['zset', ['ZADD zset 1 new']],
  ['array', ['ARSET array 3 new']],
  ['zset', ['RENAME zset other']],
  ['zset', ['SELECT 1', 'MULTI', 'SELECT 0', 'ZPOPMIN zset', 'EXEC']],
  ['hash', ["EVAL redis.call('HSET',KEYS[1],1,2) 1 hash"]],
])('a write to a large %s blocks only its own client: %j', async (key, requests) => {
  const { dir, server, client } = await start();
  fill(server, key);
  const digest = await ask(client, 'DEBUG DIGEST');
  await run(client, 'BGSAVE');
  await expectOthersServed(server, () => run(client, ...requests));
  expect(await ask(client, 'DEBUG DIGEST')).not.toBe(digest);
  await expect
    .poll(() => {
      server.advance(1000);
      return field(server, 'rdb_bgsave_in_progress');
    })
    .toBe(0);
  const loaded = await opened.server({ ...OPTIONS, dir });
  expect(await ask(await opened.client(loaded), 'DEBUG DIGEST')).toBe(digest);
});

test('a blocked BLMOVE waits for its large destination', async () => {
  const { server, client } = await start();
  fill(server, 'list');
  const blocked = await opened.client(server);
  const moved = ask(blocked, 'BLMOVE jobs list LEFT LEFT 0');
  await server.waitFor({ blocked: 1 });
  await run(client, 'BGSAVE');
  await expectOthersServed(server, () => run(client, 'RPUSH jobs job').then(() => moved));
  expect(server.call('LINDEX', 'list', 0)).toBe('job');
});

test("a replica's clients are served while its master's write waits", async () => {
  const master = await opened.server();
  const { server, client } = await start({ replicaof: { host: '127.0.0.1', port: master.port } });
  const writer = await opened.client(master);
  await expect
    .poll(() => {
      server.advance(100);
      return ask(client, 'ROLE');
    })
    .toContain('connected');
  fill(master, 'zset');
  await run(writer, 'SET first w', 'WAIT 1 0');
  await run(client, 'BGSAVE');
  await expectOthersServed(server, () => run(writer, 'ZADD zset 1 new', 'WAIT 1 0'));
  expect(server.call('ZSCORE', 'zset', 'new')).toBe('1');
});

test('a read hides an expired field of a large hash, and the expire cycle encodes it in slices', async () => {
  const { server, client } = await start();
  fill(server, 'hash');
  await run(client, 'BGSAVE');
  server.call('DEBUG', 'SET-ACTIVE-EXPIRE', 0);
  server.advance(60);
  expect(server.call('HGET', 'hash', 7)).toBe(null);
  expect(field(server, 'current_cow_size')).toBe(0);
  server.call('DEBUG', 'SET-ACTIVE-EXPIRE', 1);
  server.advance(100);
  expect(server.call('HLEN', 'hash')).toBe(MEMBERS);
  await expect
    .poll(() => {
      server.advance(100);
      return server.call('HLEN', 'hash');
    })
    .toBe(MEMBERS - 1);
});

test('replacing or deleting a large value does not wait', async () => {
  const { server, client } = await start();
  fill(server, 'zset');
  fill(server, 'hash');
  await run(client, 'BGSAVE', 'SET zset v', 'DEL hash');
  expect(field(server, 'current_cow_size')).toBe(0);
});
