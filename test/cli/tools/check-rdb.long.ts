/**
 * respd-check-rdb gives the same output and exit code as redis-check-rdb on valid, truncated and
 * corrupt files.
 * CHECK_RDB_RUNS sets how many corrupt files are compared.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { fullRig } from '../../formats/rdb-support.js';
import { type CheckResult, checkRdb } from '../../support/check-tools.js';
import { distFile } from '../../support/dist.js';
import { writeRdb } from '../../support/rdb-file.js';
import { findRedisTool, redisRequirement } from '../../support/real-redis.js';
import { lacks } from '../../support/requirements.js';
import { spawnSync } from '../../support/run-sync.js';
import { seeded } from '../../support/seeded.js';

const PROGRAM = distFile('check-rdb.js');
const REAL = findRedisTool('redis-check-rdb');
const RUNS = Number(process.env.CHECK_RDB_RUNS ?? 25);
/** The RDB version of Redis 7.0. */
const VERSION = 10;
const NOW = 1_700_000_000_000;

const dir = mkdtempSync(join(tmpdir(), 'respd-check-rdb-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Runs respd-check-rdb in this process. */
const ours = (...args: string[]): CheckResult => checkRdb(args, NOW);

function write(content: Uint8Array, name = 'file.rdb'): string {
  const path = join(dir, name);
  writeFileSync(path, content);
  return path;
}

/**
 * Before 7.2, redis-check-rdb misreported the two cases in NEWER and lacked the names of newer
 * types.
 */
const IS_OLD =
  REAL !== undefined && / 7\.0\./.test(spawnSync(REAL, ['-v']).stdout.toString('latin1'));
const NEWER = new Set(['functions before their time', 'a value of an old module']);

const LENGTH_ENCODING = 'Unknown length encoding N in rdbLoadLen()';

/**
 * Masks what must differ: source line numbers, and the detail that redis-check-rdb gives for a
 * truncated stream.
 */
function comparable({ code, out }: CheckResult): CheckResult {
  return {
    code,
    out: out
      .replace(/^\d+:C .*? # .*\n/gm, '')
      .replace(/ reading offset \d+(, function at rdb\.c:\d+)?/g, '')
      .replace(/(Reading type \d+) \(.*\)/g, IS_OLD ? '$1' : '$&')
      .replace(/Unknown length encoding \d in rdbLoadLen\(\)/, LENGTH_ENCODING)
      .replace(
        /Internal error in RDB -> Stream .*(loading failed.*|short read .*)/,
        'Unexpected EOF reading RDB file',
      ),
  };
}

function bytes(...parts: readonly (number | string | Uint8Array)[]): Buffer {
  return Buffer.concat(
    parts.map((part) =>
      typeof part === 'number'
        ? Buffer.from([part])
        : typeof part === 'string'
          ? Buffer.from(part, 'latin1')
          : part,
    ),
  );
}

/** A short string. */
function text(of: string): Buffer {
  return bytes(of.length, of);
}

const NO_SUM = Buffer.alloc(8);
const KEY = bytes(0, text('k'), text('v'));
const MODULE_ID = bytes(0x81, Buffer.from('1122334455667788', 'hex'));

const FILES: Readonly<Record<string, Buffer>> = {
  'nothing at all': bytes(),
  'half a signature': bytes('RED'),
  'another signature': bytes('RADIS0009', 0xff),
  'a version of zero': bytes('REDIS0000', 0xff, NO_SUM),
  'a version to come': bytes('REDIS0099', 0xff, NO_SUM),
  'a version of letters': bytes('REDISabcd', 0xff, NO_SUM),
  'no end': bytes('REDIS0009', 0xfe, 0, KEY),
  'no checksum': bytes('REDIS0009', 0xfe, 0, KEY, 0xff, NO_SUM),
  'half a checksum': bytes('REDIS0009', 0xfe, 0, KEY, 0xff, 1, 2, 3),
  'another checksum': bytes('REDIS0009', 0xfe, 0, KEY, 0xff, 1, 2, 3, 4, 5, 6, 7, 8),
  'a version without checksums': bytes('REDIS0004', 0xfe, 0, KEY, 0xff),
  'something behind the end': bytes('REDIS0009', 0xff, NO_SUM, 'rest'),
  'a great database': bytes('REDIS0009', 0xfe, 0x81, Buffer.alloc(8, 0x7f), KEY, 0xff, NO_SUM),
  'sizes of tables': bytes('REDIS0009', 0xfe, 0, 0xfb, 0x40, 200, 1, KEY, 0xff, NO_SUM),
  'a time in seconds': bytes('REDIS0009', 0xfd, 1, 0, 0, 0, KEY, 0xff, NO_SUM),
  'half a time in seconds': bytes('REDIS0009', 0xfd, 1, 0),
  'a time in milliseconds': bytes('REDIS0009', 0xfc, Buffer.alloc(8, 0x7f), KEY, 0xff, NO_SUM),
  'half a time in milliseconds': bytes('REDIS0009', 0xfc, 1, 0, 0, 0),
  'a time that is none': bytes('REDIS0009', 0xfc, Buffer.alloc(8, 0xff), KEY, 0xff, NO_SUM),
  'idle time': bytes('REDIS0009', 0xf8, 0x80, 0, 0, 1, 0, KEY, 0xff, NO_SUM),
  'half an idle time': bytes('REDIS0009', 0xf8, 0x80, 0, 0),
  frequency: bytes('REDIS0009', 0xf9, 255, KEY, 0xff, NO_SUM),
  'no frequency': bytes('REDIS0009', 0xf9),
  notes: bytes('REDIS0009', 0xfa, text('a\0b'), text('\xff'), 0xfa, 2, 'ab', 0xc0, 7, 0xff, NO_SUM),
  'a long note': bytes('REDIS0009', 0xfa, text('a'), 0x47, 0xd0, 'x'.repeat(2000), 0xff, NO_SUM),
  'half a note': bytes('REDIS0009', 0xfa, text('name'), 10, 'val'),
  'functions before their time': bytes('REDIS0009', 0xf6, text('x'), 0xff, NO_SUM),
  'half a library': bytes('REDIS0010', 0xf5, 50, '#!lua'),
  'data of a module': bytes('REDIS0009', 0xf7, MODULE_ID, 2, 1, 2, 5, 5, 1, 'x', 0, 0xff, NO_SUM),
  'half the data of a module': bytes('REDIS0009', 0xf7, MODULE_ID, 2),
  'odd data of a module': bytes('REDIS0009', 0xf7, MODULE_ID, 1, 1, 0),
  'a value of a module': bytes(
    'REDIS0009',
    bytes(7, text('k'), MODULE_ID, 2, 9, 3, 'abcd', 4, 'abcdefgh', 0),
    bytes(0xff, NO_SUM),
  ),
  'a value of an old module': bytes('REDIS0009', 6, text('k'), MODULE_ID, 0xff, NO_SUM),
  'an unknown type': bytes('REDIS0009', KEY, 8, text('k'), text('v'), 0xff, NO_SUM),
  'an unknown opcode': bytes('REDIS0009', 0xf0, 0xff, NO_SUM),
  'half a key': bytes('REDIS0009', KEY, 0, 10, 'abc'),
  'a key without a value': bytes('REDIS0009', KEY, 0, text('a\0b')),
  'half a value': bytes('REDIS0009', KEY, 0, text('k'), 30, 'abc'),
  'half a long length': bytes('REDIS0009', KEY, 0, text('k'), 0x80, 0, 0),
  'half a set': bytes('REDIS0009', KEY, 2, text('k'), 3, text('a'), text('b')),
  'a member twice': bytes('REDIS0009', KEY, 2, text('k'), 2, text('a'), text('a'), 0xff, NO_SUM),
  'a score that is no number': bytes(
    bytes('REDIS0009', 5, text('k'), 1, text('a')),
    bytes(Buffer.from('000000000000f87f', 'hex'), 0xff, NO_SUM),
  ),
  'a list of nothing sane': bytes('REDIS0010', 18, text('k'), 1, 2, text('abcdefg'), 0xff, NO_SUM),
  'odd compression': bytes('REDIS0009', 0, text('k'), 0xc3, 3, 30, 'abc', 0xff, NO_SUM),
  'an odd kind of string': bytes('REDIS0009', 0, text('k'), 0xc7, 0xff, NO_SUM),
  'no length': bytes('REDIS0009', 0xfe, 0x82, 0xff, NO_SUM),
};

describe.skipIf(
  lacks(redisRequirement()) ||
    lacks({ isMet: REAL !== undefined, needs: 'redis-check-rdb next to redis-server' }),
)('respd-check-rdb reports the same as redis-check-rdb for', () => {
  let whole: Buffer;

  beforeAll(() => {
    whole = writeRdb(fullRig().keyspace, { version: VERSION });
  });

  function real(path: string): CheckResult {
    const { status, stdout } = spawnSync(REAL!, [path]);
    return { code: status, out: stdout.toString('latin1') };
  }

  test.each(Object.keys(FILES).filter((name) => !IS_OLD || !NEWER.has(name)))(
    'a file with %s',
    (name) => {
      const path = write(FILES[name]!);
      expect(comparable(ours(path))).toEqual(comparable(real(path)));
    },
  );

  test('a file with every type', () => {
    const path = write(whole);
    const result = ours(path);
    expect(result.code).toBe(0);
    expect(result.out).toBe(real(path).out);
  });

  test('a missing file and a directory', () => {
    mkdirSync(join(dir, 'folder'), { recursive: true });
    for (const name of ['missing', 'folder']) {
      const path = join(dir, name);
      const { code, err, out } = ours(path);
      expect({ code, out }).toEqual(real(path));
      expect(err).toMatch(/^respd-check-rdb: .*: (No such file or directory|Is a directory)\n$/);
    }
  });

  test('truncated files', () => {
    const random = seeded(1);
    for (let i = 0; i < RUNS; i++) {
      const path = write(whole.subarray(0, random(whole.length)));
      expect(comparable(ours(path)), `run ${i}`).toEqual(comparable(real(path)));
    }
  });

  test('files with a flipped bit', () => {
    const random = seeded(2);
    for (let i = 0; i < RUNS; i++) {
      const damaged = Buffer.from(whole);
      const at = random(whole.length);
      damaged[at] = damaged[at]! ^ (1 << random(8));
      const path = write(damaged);
      const theirs = comparable(real(path));
      // Skip types that were added after Redis 7.0.
      if (/Invalid object type: (2\d|3[0-2]|24[2-4])$/m.test(theirs.out)) continue;
      // Redis reads the first byte of an invalid string length as a small length.
      const mine = comparable(ours(path));
      if (mine.out.includes(LENGTH_ENCODING)) expect(theirs.code, `run ${i}`).toBe(1);
      else expect(mine, `run ${i}`).toEqual(theirs);
    }
  });
});

describe("respd-check-rdb's report", () => {
  let path: string;

  beforeAll(() => {
    path = write(writeRdb(fullRig().keyspace, { version: VERSION }), 'full.rdb');
  });

  test('ends with totals per type with --summary', () => {
    const plain = ours(path).out;
    const { code, out } = ours('--summary', path);
    expect(code).toBe(0);
    expect(out.startsWith(plain)).toBe(true);
    const lines = out.slice(plain.length).trimEnd().split('\n');
    expect(lines.slice(0, 8).map((line) => line.replace(/ +/g, ' '))).toMatchInlineSnapshot(`
      [
        "type keys elements bytes expires expired",
        "string 48 48 80398 1 0",
        "list 5 5036 61927 1 0",
        "set 8 3558 22561 0 0",
        "zset 4 3038 59562 0 0",
        "hash 5 5030 146183 1 0",
        "stream 4 448 11384 0 0",
        "all 74 17158 382015 3 0",
      ]
    `);
  });

  test('is JSON with --json', () => {
    const { code, out } = ours('--json', path);
    expect(code).toBe(0);
    const json = JSON.parse(out);
    expect(json).toMatchObject({
      file: path,
      ok: true,
      version: VERSION,
      checksum: 'right',
      aux: { 'redis-ver': '7.0.15' },
    });
    expect(json.types.list).toMatchObject({ keys: 5 });
    expect(json.types.zset.elements).toBeGreaterThan(3000);
    expect(json.error).toBeUndefined();
    const sum = Object.values<{ bytes: number }>(json.types).reduce((n, { bytes }) => n + bytes, 0);
    expect(json.bytes - sum).toBeLessThan(100);
  });

  test('describes the error in JSON for a truncated or missing file', () => {
    const cut = write(readFileSync(path).subarray(0, 1000), 'cut.rdb');
    const { code, out } = ours('--json', cut);
    expect(code).toBe(1);
    expect(JSON.parse(out)).toMatchObject({
      ok: false,
      error: {
        reason: 'Unexpected EOF reading RDB file',
        doing: 'read-object-value',
        key: expect.any(String),
        type: expect.any(String),
        offset: expect.any(Number),
      },
    });
    expect(JSON.parse(ours('--json', join(dir, 'missing')).out)).toMatchObject({
      ok: false,
      error: { reason: 'No such file or directory' },
    });
  });

  test('counts the encodings of hashes with field TTLs', () => {
    const rig = fullRig();
    rig.run('HPEXPIREAT hash:odd 1800000000000 FIELDS 1 -0');
    rig.run('HPEXPIREAT hash:big 1800000000000 FIELDS 1 field:1');
    const { out } = ours('--json', write(writeRdb(rig.keyspace)));
    const { encodings, ok, version } = JSON.parse(out);
    expect({ ok, version }).toEqual({ ok: true, version: 12 });
    expect(encodings).toMatchObject({ 'hash-metadata': 1, 'hash-listpack-ex': 1 });
  });

  test('counts an empty collection, which is not an error', () => {
    const file = bytes('REDIS0009', 2, text('k'), 0, KEY, 0xff, NO_SUM);
    const { code, out } = ours('--json', write(file));
    expect(code).toBe(0);
    expect(JSON.parse(out).types).toMatchObject({ set: { keys: 1, elements: 0 } });
  });
});

describe('respd-check-rdb', () => {
  function program(...args: string[]): CheckResult {
    const { status, stdout, stderr } = spawnSync(process.execPath, [PROGRAM, ...args]);
    return { code: status, out: String(stdout), err: String(stderr) };
  }

  test('checks a file', () => {
    const path = write(FILES['no checksum']!);
    expect(program(path)).toEqual({ code: 0, out: ours(path).out, err: '' });
  });

  test('checks a file that is large enough for the WebAssembly kernels', () => {
    const rig = fullRig();
    for (let i = 0; i < 8; i++) rig.run(['SET', `long:${i}`, `text ${i} `.repeat(70_000)]);
    const { code, out } = program(write(writeRdb(rig.keyspace)));
    expect([code, out]).toEqual([0, expect.stringContaining('Checksum OK')]);
  });

  test('prints its usage and version', () => {
    const usage = 'Usage: respd-check-rdb [--summary|--json] <rdb-file-name>\n';
    expect(program()).toEqual({ code: 1, out: '', err: usage });
    expect(program('a', 'b')).toEqual({ code: 1, out: '', err: usage });
    expect(program('-v').out).toMatch(/^respd-check-rdb \d+\.\d+\.\d+\n$/);
  });
});
