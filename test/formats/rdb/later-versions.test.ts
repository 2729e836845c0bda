/** The RDB versions of Redis 8.12, Valkey 9.2 and later servers, and Valkey's compressed files. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { checkAof, checkRdb } from '../../support/check-tools.js';
import { fileOf, payloadOf, startOn } from '../../support/foreign-data.js';
import { Opened } from '../../support/opened.js';
import { readRdb } from '../../support/rdb-file.js';
import { ask, encodeCommand, showReply } from '../../support/resp-client.js';
import { digestOf, emptyKeyspace } from '../rdb-support.js';

const opened = new Opened();
const STRING = '\0\x01v';
/** Large enough for RESTORE to read it in steps. */
const LONG_STRING = `\0\x80\0\x06\xb6\xc0${'abcdefg'.repeat(20_000)}${'x'.repeat(300_000)}`;
/** The field `f`, which expires at 2^42, in each server's layout. */
const VALKEY_HASH = '\x16\x01\x01f\x01v\0\0\0\0\0\x04\0\0';
const REDIS_HASH = '\x18\0\0\0\0\0\x04\0\0\x01\x01\x01f\x01v';
const EXPIRY = `[:${2 ** 42}]`;
const versionOf = (header: string) => Number(header.slice(-2));

function saved(bytes: Buffer): string {
  const path = join(opened.folder(), 'file');
  writeFileSync(path, bytes);
  return path;
}

test.each([
  ['REDIS0016', 'strict'],
  ['REDIS0017', 'strict'],
  ['VALKEY081', 'strict'],
  ['REDIS0018', 'relaxed'],
  ['VALKEY082', 'relaxed'],
] as const)('%s loads with %s from a file, an AOF and RESTORE', async (header, check) => {
  const hash = header.startsWith('V') ? VALKEY_HASH : REDIS_HASH;
  const file = fileOf(header, hash);
  expect(checkRdb([saved(file)]).code).toBe(check === 'strict' ? 0 : 1);
  for (const appendonly of [false, true]) {
    const client = await startOn(opened, file, { appendonly, 'rdb-version-check': check });
    await client.send('RESTORE', 'copy', 0, payloadOf(versionOf(header), hash));
    await client.send('RESTORE', 'long', 0, payloadOf(versionOf(header), LONG_STRING));
    for (const key of ['k', 'copy'])
      expect(await ask(client, `HPEXPIRETIME ${key} FIELDS 1 f`)).toBe(EXPIRY);
    expect(await ask(client, 'STRLEN long')).toBe(':440000');
  }
});

test('a relaxed RESTORE is propagated in a version that a strict server reads', async () => {
  const options = { dir: opened.folder(), appendonly: true };
  const server = await opened.server({ ...options, 'rdb-version-check': 'relaxed' });
  server.call('RESTORE', 'k', 0, payloadOf(18, '\x1c\x01\0\0\0\x01v'));
  await server.close();
  expect((await opened.server(options)).call('ARGET', 'k', 0)).toBe('v');
});

test.each([
  ['REDIS0018', STRING, /rdb-version-check relaxed/],
  ['VALKEY082', STRING, /rdb-version-check relaxed/],
  ['REDIS0017', '\x21\0', /Roaring bitmap/],
  ['VALKEY081', '\x17\0', /path hash/],
])('%s with %j is refused with the reason', async (header, value, reason) => {
  const file = fileOf(header, value);
  const { message } = await startOn(opened, file).catch((error) => error);
  expect(message).toMatch(reason);
  expect(message).not.toContain('damaged');
  const client = await startOn(opened, fileOf('REDIS0009', STRING));
  for (const key of ['a', 'b'])
    expect(
      showReply(await client.send('RESTORE', key, 0, payloadOf(versionOf(header), value))),
    ).toMatch(/^-ERR/);
  expect(client.warnings.filter((line) => reason.test(line))).toHaveLength(1);
  if (value === STRING) return;
  expect(message).toContain('(key "k")');
  expect(checkRdb([saved(file)]).out).toMatch(new RegExp(`${reason.source}.*Reading key 'k'`, 's'));
});

test.each([
  [fileOf('REDIS0018', '\x63\0'), /key "k".*unknown type or opcode 99/],
  [fileOf('VALKEY081', '\xf2'), /forkless full sync.*SAVE/],
])('a relaxed server skips nothing (%#)', async (file, reason) => {
  await expect(startOn(opened, file, { 'rdb-version-check': 'relaxed' })).rejects.toThrow(reason);
});

test('RESTORE skips the metadata that a module has attached to a key, and warns', async () => {
  const client = await startOn(opened, fileOf('REDIS0009', STRING));
  for (const [key, value] of Object.entries({ a: STRING, b: LONG_STRING }))
    await client.send('RESTORE', key, 0, payloadOf(17, `\xf3\x01meta\x02\x07\0${value}`));
  expect([await ask(client, 'GET a'), await ask(client, 'STRLEN b')]).toEqual(['"v"', ':440000']);
  expect(client.warnings.join()).toContain('module metadata');
});

// The frames hold PLAIN. They were made with `lz4 -B4 -BD -BX`, as Valkey's settings, and `zstd`.
const PLAIN = fileOf('VALKEY081', LONG_STRING);

function compressed(codec: string): Buffer {
  const frame = readFileSync(new URL(`./files/frame.${codec}`, import.meta.url));
  return Buffer.concat([Buffer.from('VCS'), Buffer.of(1, codec === 'lz4' ? 1 : 2, 0, 1), frame]);
}

describe.each(['lz4', 'zst'])('a file compressed with %s', (codec) => {
  const file = compressed(codec);

  test.each([1, 5, 100, 1 << 20])('loads in chunks of %i bytes', (chunkBytes) => {
    const [wanted, loaded] = [emptyKeyspace(), emptyKeyspace()];
    readRdb(wanted, PLAIN);
    const { fault, keys, offset } = readRdb(loaded, file, { chunkBytes });
    expect([fault, keys, offset]).toEqual([undefined, 1, file.length]);
    expect(digestOf(loaded)).toBe(digestOf(wanted));
  });

  test('is refused if it is truncated or changed', () => {
    const changed = Buffer.from(file.toString('latin1').replace('abcdefg', 'abcdefh'), 'latin1');
    for (const bad of [file.subarray(0, -1), file.subarray(0, 30), changed, file.with(3, 2)])
      expect(readRdb(emptyKeyspace(), bad).fault).toBeDefined();
  });

  test('can be followed by commands, and passes the check tools', async () => {
    const aof = Buffer.concat([file, encodeCommand(['APPEND', 'k', '!'])]);
    expect([checkRdb([saved(file)]).code, checkAof([saved(aof)]).code]).toEqual([0, 0]);
    expect(await ask(await startOn(opened, aof, { appendonly: true }), 'STRLEN k')).toBe(':440001');
  });

  test('becomes the base of a new AOF', async () => {
    const options = { dir: opened.folder(), appendonly: true };
    writeFileSync(join(options.dir, 'dump.rdb'), file);
    for (const length of [440_001, 440_002]) {
      const server = await opened.server(options);
      expect(server.call('APPEND', 'k', '!')).toBe(length);
      await server.close();
    }
  });
});
