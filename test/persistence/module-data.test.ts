/**
 * Module aux data in an RDB file is preserved byte for byte until the keys are flushed, so the file
 * can go back to a server that has the modules.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask, type RespClient, run } from '../support/resp-client.js';

const opened = new Opened();

/** Module aux data: opcode, module type ID, when to load it, a string, a double, the end marker. */
const moduleData = (type: number, when: number, text: string): Buffer =>
  Buffer.concat([
    Buffer.from([0xf7, 0x81, 1, 2, 3, 4, 5, 6, 7, type, 2, when, 5, text.length]),
    Buffer.from(text),
    Buffer.from([4, 1, 2, 3, 4, 5, 6, 7, 8, 0]),
  ]);
const BEFORE = moduleData(1, 1, 'an index');
const BEHIND = moduleData(1, 2, 'its end');
const OTHER = moduleData(2, 2, 'x'.repeat(60));
const KEY = Buffer.from([0xfe, 0, 0, 1, 107, 1, 118]);
const DUMP = Buffer.concat([
  Buffer.from('REDIS0009'),
  ...[BEFORE, KEY, BEHIND, OTHER],
  Buffer.from([0xff]),
  Buffer.alloc(8),
]);

let lines: string[] = [];

const start = opened.starter(() => {
  lines = [];
  const keep = (line: string) => void lines.push(line);
  return { log: { notice: keep, warning: keep } };
});

function folderWithDump(): string {
  const dir = opened.folder();
  writeFileSync(join(dir, 'dump.rdb'), DUMP);
  return dir;
}

/** The offset of each part in a file; -1 if it is missing. */
function places(path: string): number[] {
  const file = readFileSync(path);
  return [BEFORE, Buffer.from([1, 107, 1, 118]), BEHIND, OTHER].map((part) => file.indexOf(part));
}

function expectAll(path: string): void {
  const found = places(path);
  expect(found).not.toContain(-1);
  expect(found).toEqual(found.toSorted((a, b) => a - b));
}

async function untilSaved(client: RespClient): Promise<void> {
  await expect
    .poll(() => ask(client, 'INFO persistence'), { interval: 1 })
    .toContain('rdb_bgsave_in_progress:0');
}

const base = (dir: string): string => {
  const folder = join(dir, 'appendonlydir');
  return join(folder, readdirSync(folder).find((name) => name.includes('.base.'))!);
};

test('SAVE and BGSAVE preserve module aux data in order, and loading it is logged once', async () => {
  const dir = folderWithDump();
  const client = await start({ dir, save: '3600 1' });
  expect(lines.filter((line) => /'AQIDBAUGB'/.test(line))).toHaveLength(1);
  expect(await ask(client, 'SAVE')).toBe('+OK');
  expectAll(join(dir, 'dump.rdb'));
  writeFileSync(join(dir, 'dump.rdb'), '');
  await ask(client, 'BGSAVE');
  await untilSaved(client);
  expectAll(join(dir, 'dump.rdb'));
  expect(await ask(await start({ dir }), 'GET k')).toBe('"v"');
  expect(lines.join()).toMatch(/nothing is lost/);
});

test.each(['yes', 'no'] as const)(
  'The AOF base keeps module aux data, also after a rewrite with aof-use-rdb-preamble %s',
  async (preamble) => {
    const dir = folderWithDump();
    const options = { appendonly: true, 'aof-use-rdb-preamble': preamble === 'yes' };
    const client = await start({ dir, ...options });
    expectAll(base(dir));
    const first = base(dir);
    await run(client, 'SET other 1', 'BGREWRITEAOF');
    await expect.poll(() => existsSync(first), { interval: 1 }).toBe(false);
    expectAll(base(dir));
    const isTold = lines.some((line) => /although aof-use-rdb-preamble is no/.test(line));
    expect(isTold).toBe(preamble === 'no');
  },
);

test('FLUSHALL removes module aux data, also when replayed from the AOF', async () => {
  const dir = folderWithDump();
  const client = await start({ dir, appendonly: true });
  expect(await run(client, 'FLUSHALL', 'SET k v', 'SAVE')).toBe('+OK');
  expect(places(join(dir, 'dump.rdb')).filter((at) => at >= 0)).toHaveLength(1);
  await opened.closeLast();
  await opened.closeLast();
  expect(await run(await start({ dir, appendonly: true }), 'SAVE')).toBe('+OK');
  expect(places(join(dir, 'dump.rdb')).filter((at) => at >= 0)).toHaveLength(1);
});

test('Keys of an unknown module type are preserved, and the server log names one', async () => {
  const dir = opened.folder();
  const key = Buffer.from([7, 1, 109, 0x81, 1, 2, 3, 4, 5, 6, 7, 1, 2, 5, 0]);
  writeFileSync(
    join(dir, 'dump.rdb'),
    Buffer.concat([DUMP.subarray(0, 9), KEY, key, DUMP.subarray(-9)]),
  );
  const client = await start({ dir, appendonly: true, 'aof-use-rdb-preamble': false });
  expect(lines.join()).toContain(`'AQIDBAUGB' (version 769), such as "m"`);
  expect(await run(client, 'COPY m n', 'RENAME n m', 'SAVE', 'TYPE m')).toBe('+AQIDBAUGB');
  const first = base(dir);
  await ask(client, 'BGREWRITEAOF');
  await expect.poll(() => existsSync(first), { interval: 1 }).toBe(false);
  for (const path of [join(dir, 'dump.rdb'), base(dir)])
    expect(readFileSync(path).includes(key)).toBe(true);
});
