/**
 * respd-check-aof gives the same output and exit code as redis-check-aof on valid, truncated and
 * corrupt files.
 * CHECK_AOF_RUNS sets how many random files are compared.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { Args } from '../../../src/resp/args.js';
import { type CheckResult, checkAof } from '../../support/check-tools.js';
import { findRedisTool, redisRequirement } from '../../support/real-redis.js';
import { lacks } from '../../support/requirements.js';
import { execFileSync, spawnSync } from '../../support/run-sync.js';

const PROGRAM = fileURLToPath(new URL('../../../dist/check-aof.js', import.meta.url));
const REAL = findRedisTool('redis-check-aof');
const RUNS = Number(process.env.CHECK_AOF_RUNS ?? 150);

const dir = mkdtempSync(join(tmpdir(), 'respd-check-aof-'));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

/** Runs respd-check-aof in this process, in `dir`. */
function ours(args: string[], answer = ''): CheckResult {
  const before = process.cwd();
  process.chdir(dir);
  try {
    return checkAof(args, answer);
  } finally {
    process.chdir(before);
  }
}

function real(args: string[], answer = ''): CheckResult {
  const { status, stdout } = spawnSync(REAL!, args, { cwd: dir, input: answer });
  return { code: status, out: stdout.toString('latin1') };
}

/**
 * Masks what must differ: the PID, the time, the program's name, and bytes that the C code reads
 * past a line's end.
 */
function comparable({ code, out }: CheckResult): CheckResult {
  return {
    code,
    out: out
      // redis-check-rdb exits with a server's log line.
      .replace(/^\d+:C .* Terminating server after rdb file reading failure\.\n/m, '')
      .replace(/ reading offset \d+(, function at rdb\.c:\d+)?/, '')
      .replace(/^\d+:C .*? # /gm, 'LOG ')
      .replace(/^Usage: .*/m, 'Usage')
      .replace(/(got: 00)[0-9a-f]+/, '$1'),
  };
}

function write(name: string, content: Uint8Array | string): void {
  writeFileSync(join(dir, name), content, typeof content === 'string' ? 'latin1' : undefined);
}

function command(...words: string[]): string {
  return Args.from(words).encode().toString('latin1');
}

function expectSame(args: string[], answer = ''): void {
  expect(comparable(ours(args, answer))).toEqual(comparable(real(args, answer)));
}

const words = fc.array(
  fc.oneof(
    fc.constantFrom('SET', 'MULTI', 'EXEC', 'multi', 'k', '', 'a\r\nb', '\0'),
    fc.string({ unit: 'binary-ascii', maxLength: 20 }),
  ),
  { minLength: 1, maxLength: 4 },
);
const item = fc.oneof(
  { weight: 6, arbitrary: words.map((w) => command(...w)) },
  { weight: 2, arbitrary: fc.constantFrom(command('MULTI'), command('EXEC')) },
  { weight: 2, arbitrary: fc.integer({ min: 0, max: 300 }).map((ts) => `#TS:${ts}\r\n`) },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      '#\n',
      '#TS:x\r\n',
      '*0\r\n',
      '*-1\r\n',
      '*\r\n',
      '* 1\r\n$1\r\na\r\n',
      '*1\n',
      '*1\r\n$-1\r\n',
      '$',
      '*1\r\n$99999999999\r\n',
      '*1\r\n$9223372036854775807\r\n',
      '*1\r\n$99999999999999999999\r\n',
      '*9999999\r\n',
      '#'.repeat(1500),
      `*${'1'.repeat(200)}`,
      'x',
      '\n',
      `*1${' '.repeat(130)}\r\n`,
    ),
  },
);
const damage = fc.option(
  fc.record({
    at: fc.double({ min: 0, max: 1, noNaN: true }),
    byte: fc.integer({ min: 0, max: 255 }),
  }),
);
const cut = fc.option(fc.double({ min: 0, max: 1, noNaN: true }));
const content = fc.record({ items: fc.array(item, { maxLength: 6 }), damage, cut }).map((made) => {
  let bytes = Buffer.from(made.items.join(''), 'latin1');
  if (made.damage && bytes.length > 0) {
    bytes[Math.min(bytes.length - 1, Math.floor(made.damage.at * bytes.length))] = made.damage.byte;
  }
  if (made.cut !== null) bytes = bytes.subarray(0, Math.round(made.cut * bytes.length));
  return bytes;
});

describe.skipIf(
  lacks(redisRequirement()) ||
    lacks({ isMet: REAL !== undefined, needs: 'redis-check-aof next to redis-server' }),
)('respd-check-aof compared with redis-check-aof', () => {
  test('valid and corrupt files get the same report', async () => {
    await fc.assert(
      fc.property(content, (bytes) => {
        write('a.aof', bytes);
        expectSame(['a.aof']);
      }),
      { numRuns: RUNS, seed: 5 },
    );
  });

  test('--fix leaves the same file', async () => {
    await fc.assert(
      fc.property(content, fc.constantFrom('y\n', 'Y', 'n\n', ''), (bytes, answer) => {
        write('a.aof', bytes);
        const mine = comparable(ours(['--fix', 'a.aof'], answer));
        const kept = readFileSync(join(dir, 'a.aof'));
        write('a.aof', bytes);
        expect(mine).toEqual(comparable(real(['--fix', 'a.aof'], answer)));
        expect(kept).toEqual(readFileSync(join(dir, 'a.aof')));
      }),
      { numRuns: RUNS, seed: 6 },
    );
  });

  test('--truncate-to-timestamp leaves the same file', async () => {
    await fc.assert(
      fc.property(content, fc.integer({ min: -1, max: 300 }), (bytes, seconds) => {
        const args = ['--truncate-to-timestamp', String(seconds), 'a.aof'];
        write('a.aof', bytes);
        const mine = comparable(ours(args));
        const kept = readFileSync(join(dir, 'a.aof'));
        write('a.aof', bytes);
        expect(mine).toEqual(comparable(real(args)));
        expect(kept).toEqual(readFileSync(join(dir, 'a.aof')));
      }),
      { numRuns: RUNS, seed: 7 },
    );
  });

  test.each(['#REPL:2:id:0\r\n#POS:none\r\n', '#HISTORY:id\r\n#AT:0:0\r\n'])(
    '--truncate-to-timestamp finds nothing before a time in %j',
    (positions) => {
      const writes = '#TS:200\r\n*2\r\n$3\r\nDEL\r\n$1\r\na\r\n';
      const args = ['--truncate-to-timestamp', '100', 'a.aof'];
      write('a.aof', writes);
      const refusal = comparable(real(args));
      write('a.aof', positions + writes);
      expect(comparable(ours(args))).toEqual(refusal);
      expect(readFileSync(join(dir, 'a.aof'), 'latin1')).toBe(positions + writes);
    },
  );

  test('an RDB preamble is checked too', () => {
    const rdb = Buffer.concat([
      Buffer.from('REDIS0009\xfe\0\0\x01k\x01v\xff', 'latin1'),
      Buffer.alloc(8),
    ]);
    const commands = Buffer.from(command('SET', 'a', 'b'));
    for (const bytes of [
      rdb,
      Buffer.concat([rdb, commands]),
      Buffer.concat([rdb, commands]).subarray(0, -3),
      rdb.subarray(0, -5),
      Buffer.concat([rdb.subarray(0, 12), commands]),
    ]) {
      write('a.aof', bytes);
      expectSame(['a.aof']);
      const mine = comparable(ours(['--fix', 'a.aof'], 'y'));
      write('a.aof', bytes);
      expect(mine).toEqual(comparable(real(['--fix', 'a.aof'], 'y')));
    }
  });

  test('all files of a manifest are checked, and --fix repairs only the last', async () => {
    await fc.assert(
      fc.property(
        fc.array(content, { minLength: 1, maxLength: 3 }),
        fc.boolean(),
        (files, fixes) => {
          const lines = files.map((bytes, i) => {
            write(`f${i}`, bytes);
            return `file f${i} seq ${i + 1} type ${i === 0 ? 'b' : 'i'}\n`;
          });
          write('m.manifest', lines.join(''));
          const args = [...(fixes ? ['--fix'] : []), 'm.manifest'];
          const mine = comparable(ours(args, 'y'));
          const kept = files.map((_, i) => readFileSync(join(dir, `f${i}`)));
          files.forEach((bytes, i) => {
            write(`f${i}`, bytes);
          });
          expect(mine).toEqual(comparable(real(args, 'y')));
          expect(kept).toEqual(files.map((_, i) => readFileSync(join(dir, `f${i}`))));
        },
      ),
      { numRuns: RUNS, seed: 8 },
    );
  });

  test('valid and corrupt manifests get the same report', async () => {
    const line = fc.oneof(
      fc
        .tuple(
          fc.constantFrom('f0', 'f1', '"f0"', 'none', 'a/b', '"a b"', "'f1'", '""', 'ü'),
          fc.constantFrom('1', '2', '-3', '0', 'x', '5x', ' 7', '99999999999999'),
          fc.constantFrom('b', 'i', 'h', 'x', 'base', '""'),
        )
        .map(([name, seq, type]) => `file ${name} seq ${seq} type ${type}\n`),
      fc.constantFrom(
        '# note\n',
        '\n',
        'file f0 seq 1\n',
        'FILE f0 SEQ 9 Type i\n',
        'file f0 seq 3 type i more 1\n',
        'type h seq 1 file x\n',
        `# ${'x'.repeat(1100)}\n`,
        `file ${'x'.repeat(1100)} seq 1 type h\n`,
        'file "f0 seq 1 type b\n',
        'file f0 seq 1 type b',
        '  file f1 seq 4 type i  \r\n',
        'file f1 seq 4 type i odd\n',
        'file f\0 seq 1 type b\n',
      ),
    );
    write('f0', command('SET', 'a', 'b'));
    write('f1', command('DEL', 'a'));
    await fc.assert(
      fc.property(fc.array(line, { maxLength: 4 }), (lines) => {
        // 7.0 and 7.2 differ in which other files they detect as manifests.
        fc.pre(lines[0]?.startsWith('file') ?? true);
        write('m.manifest', Buffer.from(lines.join('')));
        expectSame(['m.manifest']);
      }),
      { numRuns: RUNS, seed: 9 },
    );
  });

  test('unreadable files and invalid arguments get the same errors', () => {
    write('a.aof', command('PING'));
    write('gone.manifest', 'file nothing seq 1 type b\n');
    for (const args of [
      [],
      ['none'],
      ['.'],
      ['--fix'],
      ['--fix', 'none'],
      ['--what', 'a.aof'],
      ['a', 'b', 'c', 'd'],
      ['gone.manifest'],
      ['--truncate-to-timestamp', 'x', 'a.aof'],
      ['--truncate-to-timestamp', '1x', 'a.aof'],
      ['--truncate-to-timestamp', '', 'a.aof'],
      ['--truncate-to-timestamp', '99999999999999999999', 'a.aof'],
    ]) {
      expectSame(args);
    }
  });
});

describe('respd-check-aof', () => {
  test('checks a file, and prints per-command totals with --summary', () => {
    write('s.aof', command('SELECT', '0') + command('set', 'k', 'v') + command('SET', 'k', 'w'));
    const out = execFileSync(process.execPath, [PROGRAM, '--summary', 's.aof'], {
      cwd: dir,
      encoding: 'utf8',
    });
    expect(out).toMatch(/^AOF s\.aof is valid$/m);
    expect(out).toMatch(/^SET +2 +54$/m);
    expect(out).toMatch(/^SELECT +1 +23$/m);
  });

  test('exits with 1 for an invalid file', () => {
    write('w.aof', 'nonsense');
    const { status } = spawnSync(process.execPath, [PROGRAM, 'w.aof'], { cwd: dir });
    expect(status).toBe(1);
  });
});
