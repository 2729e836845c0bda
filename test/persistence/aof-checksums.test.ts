// @slow
/** A server keeps checksums of each file of its AOF. It and respd-check-aof find damage, and accept edits. */
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { ManifestStore } from '../../src/formats/aof/manifest-store.js';
import { nodeDisk } from '../../src/formats/disk.js';
import { checkAof } from '../support/check-tools.js';
import { Opened } from '../support/opened.js';

const INCR = '1.incr.aof';
const WRITES = ['SET first 1', 'SET n n1000', 'SET last 1'];
const opened = new Opened();
let dir: string;
let warnings: string[];

beforeEach(() => {
  dir = opened.folder();
});

const path = (name: string): string => join(dir, 'appendonlydir', `appendonly.aof.${name}`);
const sumsFiles = () =>
  readdirSync(join(dir, 'appendonlydir')).filter((name) => name.endsWith('.sums'));

function start(lines: string[] = [], options = {}) {
  warnings = [];
  const log = { warning: (line: string) => void warnings.push(line) };
  return opened.start({ dir, appendonly: true, save: '', log, ...options }, lines);
}

/** Runs a server for these commands. @returns the value of `n` */
async function serve(lines: string[] = [], options = {}): Promise<unknown> {
  const { info, server } = await start(lines, options);
  await expect.poll(info).toContain('aof_rewrite_in_progress:0');
  const value = server.call('GET', 'n');
  await server.close();
  return value;
}

/** @returns the offset of the change */
function edit(name: string, from: string, to: string): number {
  const text = readFileSync(path(name), 'latin1');
  expect(text).toContain(from);
  writeFileSync(path(name), text.replace(from, to), 'latin1');
  return text.indexOf(from);
}

async function expectDamageFound(name: string, options = {}): Promise<void> {
  const message = `${name} is damaged: byte ${edit(name, 'n1000', 'n9000') + 1} does not match`;
  await expect(start([], options)).rejects.toThrow(message);
  expect(checkAof([path('manifest')])).toEqual({ code: 1, out: expect.stringContaining(message) });
}

test.each([
  [INCR, WRITES, {}],
  ['2.incr.aof', ['BGREWRITEAOF', ...WRITES], {}],
  [INCR, ['CONFIG SET appendonly yes', ...WRITES], { appendonly: false }],
  ['2.base.aof', [...WRITES, 'BGREWRITEAOF'], { 'aof-use-rdb-preamble': false }],
  ['2.base.rdb', [...WRITES, 'BGREWRITEAOF'], { rdbchecksum: false }],
])('a flipped bit in %s prevents startup, after %j with %j', async (name, lines, options) => {
  await serve(lines, options);
  await expectDamageFound(name);
  expect(warnings.join()).toContain(`delete appendonly.aof.${name}.sums`);
  rmSync(path(`${name}.sums`));
  expect(await serve()).toBe('n9000');
});

test('a base that was copied from an RDB file without a checksum gets one', async () => {
  await serve([...WRITES, 'SAVE'], { appendonly: false, rdbchecksum: false });
  await serve();
  await expectDamageFound('1.base.rdb');
});

test.each([0, 40])(
  'a running server has covered its last write, after %i others',
  async (count) => {
    const { server } = await start([...Array(count).fill('INCR i'), ...WRITES], {
      clock: 'manual',
    });
    if (count > 0) server.advance(100);
    const running = dir;
    dir = opened.folder();
    cpSync(running, dir, { recursive: true });
    await expectDamageFound(INCR);
  },
);

test('every flipped bit of the manifest is found', async () => {
  await serve(WRITES);
  const bytes = readFileSync(path('manifest'));
  const store = new ManifestStore(nodeDisk, dir, 'appendonlydir', 'appendonly.aof');
  for (let bit = 0; bit < 8 * bytes.length; bit++) {
    const flipped = bytes.with(bit >> 3, bytes[bit >> 3]! ^ (1 << (bit & 7)));
    writeFileSync(path('manifest'), flipped, { flag: 'r+' });
    expect(() => store.verify()).toThrow(`byte ${bit >> 3} does`);
  }
  writeFileSync(path('manifest'), bytes.toString().replace('type i', 'type h'));
  await expect(start()).rejects.toThrow('manifest is damaged');
  expect(checkAof([path('manifest')]).code).toBe(1);
});

test('an offset that Redis 8 has updated in the manifest is no damage', async () => {
  await serve(WRITES);
  edit('manifest', 'type i', 'type i startoffset 0 endoffset 2');
  await serve();
  edit('manifest', 'endoffset 2', 'endoffset 3');
  expect([await serve(), warnings]).toEqual(['n1000', []]);
});

test('aof-checksum no loads a damaged file, and the next start with checksums covers it', async () => {
  await serve(WRITES);
  edit(INCR, 'n1000', 'n9000');
  expect(await serve(['SET n n1000'], { 'aof-checksum': false })).toBe('n1000');
  expect(sumsFiles()).toEqual([]);
  await serve();
  await expectDamageFound(INCR);
});

test('--fix keeps the commands before the damage, and their checksums', async () => {
  await serve([...WRITES, 'MULTI', 'DEL n', 'SET m m1', 'EXEC']);
  edit(INCR, 'm1', 'm3');
  expect(checkAof(['--fix', path('manifest')], 'y').code).toBe(0);
  expect([await serve(), warnings]).toEqual(['n1000', []]);
});

test('--truncate-to-timestamp renews the checksums', async () => {
  const { run, server } = await start(WRITES, { 'aof-timestamp-enabled': true, clock: 'manual' });
  const [seconds] = server.call('TIME') as string[];
  server.advance(2000);
  await run('FLUSHALL');
  await server.close();
  expect(checkAof(['--truncate-to-timestamp', seconds!, path('manifest')]).code).toBe(0);
  await expectDamageFound(INCR);
});

test('a FLUSHALL can be cut out, which is logged once', async () => {
  await serve([...WRITES, 'FLUSHALL']);
  edit(INCR, '*1\r\n$8\r\nFLUSHALL\r\n', '');
  expect(checkAof([path('manifest')]).code).toBe(0);
  expect([await serve(), warnings]).toEqual(['n1000', [expect.stringContaining('edited')]]);
  expect([await serve(), warnings]).toEqual(['n1000', []]);
  await expectDamageFound(INCR);
});

test('a file of 0.6.0 whose position has a wrong checksum loads with a warning', async () => {
  await serve(WRITES, { 'aof-checksum': false });
  writeFileSync(path(INCR), `#REPL:2:${'a'.repeat(40)}:1\r\n#POS:90:0:1234\r\n`, { flag: 'a' });
  expect(await serve()).toBe('n1000');
  expect(warnings.join()).toContain('do not match the checksum of its replication position');
});

test('a checksum file that cannot be written is logged, and fails no write', async () => {
  mkdirSync(path(`${INCR}.sums`), { recursive: true });
  expect(await serve(WRITES)).toBe('n1000');
  expect(warnings).toEqual([expect.stringContaining("Can't update the checksums")]);
  expect(await serve()).toBe('n1000');
});
