import fs, {
  existsSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { openLog } from '../../../src/server/log/log.js';

/** A disk that is always full. */
const FULL = '/dev/full';
let directory: string;
let file: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'respd-log-'));
  file = join(directory, 'respd.log');
});
afterEach(() => rmSync(directory, { recursive: true }));

const lines = () => readFileSync(file, 'utf8').split('\n').slice(0, -1);

/** Collects what is written to the descriptor of standard error, until the test ends. */
function captureStderr(): string[] {
  const captured: string[] = [];
  const { writeSync } = fs;
  const spy = vi
    .spyOn(fs, 'writeSync')
    .mockImplementation((fd, data, ...rest) =>
      fd === 2 ? captured.push(String(data)) : writeSync(fd, data, ...rest),
    );
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return captured;
}

const cannotWrite = (why: string) =>
  `Can't write the server log to ${file}: ${why}. Buffering lines in memory.\n`;

describe('The server log', () => {
  it("uses Redis's line format and honours the log level", () => {
    const log = openLog({ file, format: 'redis', level: 'notice', role: () => 'S' });
    log.verbose('not told');
    log.notice('Ready to accept connections');
    log.warning('something\nis wrong');
    log.setLevel('nothing');
    log.warning('not told');
    log.setLevel('debug');
    log.debug('told');
    const head = `${process.pid}:S \\d\\d [A-Z][a-z]{2} \\d{4} \\d\\d:\\d\\d:\\d\\d\\.\\d{3}`;
    expect(lines()).toEqual([
      expect.stringMatching(new RegExp(`^${head} \\* Ready to accept connections$`)),
      expect.stringMatching(new RegExp(`^${head} # something$`)),
      'is wrong',
      expect.stringMatching(new RegExp(`^${head} \\. told$`)),
    ]);
  });

  it('writes one JSON object per line once the format is switched to json', () => {
    const log = openLog({ file, format: 'redis', level: 'verbose' });
    log.notice('as Redis');
    log.setFormat('json');
    log.debug('not told');
    log.verbose('a "quoted"\nline');
    log.warning('last');
    const [first, ...rest] = lines();
    expect(first).toMatch(/ \* as Redis$/);
    expect(rest.map((line) => JSON.parse(line))).toEqual([
      { level: 25, time: expect.any(Number), pid: process.pid, msg: 'a "quoted"\nline' },
      { level: 40, time: expect.any(Number), pid: process.pid, msg: 'last' },
    ]);
  });

  it("writes Valkey's name=value pairs in the format logfmt", () => {
    openLog({ file, format: 'logfmt', level: 'notice' }).notice('a "quoted"\nline');
    expect(lines().map((line) => line.replace(/timestamp="[^"]+"/, 'timestamp'))).toEqual([
      `pid=${process.pid} role=primary timestamp level=notice message="a \\"quoted\\"\\nline"`,
    ]);
  });

  it('creates a new file when the old one is rotated away', () => {
    const log = openLog({ file, format: 'redis', level: 'notice' });
    log.notice('one');
    renameSync(file, `${file}.1`);
    log.notice('two');
    expect(lines()).toEqual([expect.stringMatching(/two$/)]);
  });

  const written = () => (existsSync(file) ? lines() : []);

  it('buffers lines while its directory is missing, and reports the outage afterwards', async () => {
    const stderr = captureStderr();
    const log = openLog({ file, format: 'redis', level: 'notice' });
    log.notice('one');
    renameSync(directory, `${directory}.away`);
    log.notice('two');
    log.notice('three');
    renameSync(`${directory}.away`, directory);
    await expect.poll(written).toHaveLength(4);
    expect(lines().map((line) => line.replace(/^.* [*#] /, ''))).toEqual([
      'one',
      'two',
      'three',
      'The server log was temporarily not writable: No such file or directory. Lines lost: 0',
    ]);
    expect(stderr).toEqual([cannotWrite('No such file or directory')]);
  });

  it.skipIf(!existsSync(FULL))(
    'buffers a limited amount while the disk is full, and counts the lines lost',
    async () => {
      const stderr = captureStderr();
      symlinkSync(FULL, file);
      const log = openLog({ file, format: 'redis', level: 'notice' });
      const long = 'x'.repeat(1024 * 1024);
      for (let i = 0; i < 5; i++) log.notice(long);
      log.finish();
      unlinkSync(file);
      await expect.poll(written).toHaveLength(4);
      expect(lines().at(-1)).toMatch(/No space left on device\. Lines lost: 2$/);
      expect(stderr).toEqual([cannotWrite('No space left on device')]);
    },
  );

  it('cannot be opened in a missing directory', () => {
    const open = () => openLog({ file: join(file, 'none'), format: 'redis', level: 'notice' });
    expect(open).toThrow('ENOENT');
  });
});
