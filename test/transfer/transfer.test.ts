// @slow
/** Export and import, also through `dataFile`. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import type { Argument } from '../../src/server/network/link.js';
import { exportKeys } from '../../src/transfer/export-keys.js';
import { checkExport } from '../../src/transfer/import-keys.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors } from '../support/redis-8-valkey.js';
import { execFileSync } from '../support/run-sync.js';
import { CLASSIC, FIELD_TTLS, REDIS_8, RESPD, transferRig } from './rig.js';

const opened = new Opened();
const { expectRoundTrip, exported, imported, respd, seededNextYear } = transferRig(opened);

test('every type keeps its data and TTLs, a year later', async () => {
  const lines = [...CLASSIC, ...FIELD_TTLS, ...REDIS_8, ...RESPD];
  const [source, target] = [await respd(lines), await respd()];
  const file = await exported(source);
  expect(await imported(file, target)).toMatchObject({ imported: 23, failures: [] });
  for (const copy of [target, await seededNextYear(file)])
    expect(await copy.read(lines)).toEqual(await source.read(lines));
});

test.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('keys travel from and to Redis 8.8', () =>
  expectRoundTrip('REDIS_8_SERVER', [...CLASSIC, ...FIELD_TTLS, ...REDIS_8]),
);

test('an existing key, and its fields, change only on request', async () => {
  const file = await exported(await respd(FIELD_TTLS), { pattern: 'b*' });
  const target = await respd(['HSET big 0 mine']);
  expect(await imported(file, target)).toMatchObject({ imported: 0, skippedKeys: ['"big"'] });
  expect(await target.ask('HTTL big FIELDS 2 0 2')).toEqual([-1, -2]);
  expect(await imported(file, target, true)).toMatchObject({ imported: 1, skipped: 0 });
  expect(await target.ask('HTTL big FIELDS 2 0 2')).toEqual([3600, 3600]);
});

test.each([
  ['SCAN', 'DEL k', [0, null, -2]],
  ['DUMP', 'DEL k', [0, null, -2]],
  ['DUMP', 'SET k new EX 9', [1, Buffer.from('new'), 9]],
  ['DUMP', 'SET k new', [1, Buffer.from('new'), -1]],
])('after %s, another client runs %s', async (trigger, change, expected) => {
  const source = await respd(['HSETEX k EX 60 FIELDS 1 f v']);
  const command = (...args: Argument[]) => {
    const reply = source.command(...args);
    if (args[0] === trigger) void source.ask(change);
    return reply;
  };
  const copy = await seededNextYear(await exported({ address: '', command }));
  expect(await copy.read(['? GET k', '? TTL k'])).toEqual(expected);
});

test('a key that is returned twice is loaded once', async () => {
  const source = await respd(['RPUSH k a']);
  const file = await buffer(exportKeys([source, source]));
  expect(await (await seededNextYear(file)).ask('LLEN k')).toBe(1);
  expect(await imported(file, await respd())).toMatchObject({ imported: 1, skipped: 1 });
});

test('a read-only user can export, and a refused key or command is an error', async () => {
  const user = ['r on >p ~s* +@read', 'nodump on >p ~* +@read -dump'];
  const source = await respd([...FIELD_TTLS, 'AUTH r p'], { user });
  const file = await exported(source, { pattern: 's*' });
  expect((await imported(file, source)).failures).toEqual([expect.stringMatching(/"small": NOP/)]);
  await expect(exported(source)).rejects.toThrow('Cannot export the key "big": NOPERM');
  await source.ask('AUTH nodump p');
  await expect(exported(source)).rejects.toThrow(/NOPERM.*dump/);
});

test('a truncated or interrupted export is refused', async () => {
  const source = await respd(['HSETEX h EX 60 FIELDS 1 f v', 'SET k v']);
  const chunks: Buffer[] = await Readable.from(exportKeys([source])).toArray();
  const file = Buffer.concat(chunks);
  for (let end = 0; end < file.length - 1; end++) {
    const part = Readable.from([file.subarray(0, end)]);
    await expect(checkExport(part)).rejects.toThrow(/truncated|not an export/);
  }
  for (const count of [1, 2])
    await expect(seededNextYear(Buffer.concat(chunks.slice(0, count)))).rejects.toThrow(
      'truncated',
    );
  const bytes = ['\ufeff', ...String(file).repeat(2).replaceAll('\n', '\r\n')].map((c) =>
    Buffer.from(c),
  );
  expect(await checkExport(Readable.from(bytes))).toBe(4);
});

test('an import runs no other command, and repairs no damaged payload', async () => {
  const target = await respd(['SET k value']);
  const text = String(await exported(target));
  const edited = (from: string, to: string) =>
    imported(Buffer.from(text.replace(from, to)), target, true);
  await expect(edited('\n', '\nFLUSHALL\n')).rejects.toThrow('Line 2');
  await expect(edited('version 1', 'version 10')).rejects.toThrow('not an export');
  expect((await edited('value', 'valve')).failures[0]).toContain('checksum');
  expect(String(await target.ask('GET k'))).toBe('value');
});

test('a data file with a large binary value loads within a small heap', () => {
  const file = join(opened.folder(), 'large.redis');
  writeFileSync(file, `SET k "${'\\xff'.repeat(2_000_000)}${' '.repeat(500_000)}"\n`);
  const program = `require(process.argv[1]).createServer({ dataFile: process.argv[2] })
    .then((server) => { console.log(server.call('STRLEN', 'k')); return server.close(); })`;
  const args = ['--max-old-space-size=100', '-e', program, distFile('index.cjs'), file];
  expect(String(execFileSync(process.execPath, args))).toBe('2500000\n');
});

test.each([
  [3000, [1, 1, 1, 1, 1, 1, 1]],
  [100, [1, 2, 4]],
])('keys with %i field TTLs are exported in batches of %j', async (count, sizes) => {
  const fields = Array.from({ length: count }, (_, i) => `f${i} v`).join(' ');
  const source = await respd(
    [...'abcdefg'].map((key) => `HSETEX ${key} EX 60 FIELDS ${count} ${fields}`),
  );
  const chunks = await Readable.from(exportKeys([source])).toArray();
  const lines = chunks.flatMap((chunk) => String(chunk).match(/^HPEXPIRE/gm)?.length ?? []);
  expect(lines).toEqual(sizes.map((size) => size * count));
});
