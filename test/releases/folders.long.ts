/**
 * Each release leaves a folder with each form of `--dir`. Today's package opens it whole, or refuses it with the
 * options that do.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';
import { checkout, RELEASES } from './releases.js';

const opened = new Opened();
const TODAY = distFile('main.js');
const RDB = 'run --appendonly no --save 60 1';
const FORMS = [
  'run',
  RDB,
  'run redis.conf',
  'run --appendonly no',
  'run --private',
  '--test-controls',
  '--test-controls --appendonly no',
];
/** The forms that a release does not have. */
const MISSING: Record<string, string[]> = {
  '0.5.0': ['run redis.conf', 'run --private'],
  '0.6.0': ['run --private'],
};

function project(): string {
  const cwd = opened.folder();
  writeFileSync(join(cwd, 'redis.conf'), 'appendonly no\n');
  return cwd;
}

/** Starts a form on the folder `d`, and stops it after `use`. */
async function serving<T>(main: string, cwd: string, form: string, use: (port: string) => T) {
  const rest = form.startsWith('run')
    ? ['--', 'sh', '-c', 'echo "respd: Ready on port $REDIS_PORT" >&2; exec cat']
    : ['--port', 'any'];
  const child = spawn(process.execPath, [main, ...form.split(' '), '--dir', 'd', ...rest], { cwd });
  onTestFinished(() => void child.kill());
  const ended = once(child, 'close');
  const port = await new Promise<string>((resolve, reject) => {
    let output = '';
    child.stderr.on('data', (chunk) => {
      output += chunk;
      const ready = /^respd: Ready.* port (\d+)\n/m.exec(output);
      if (ready) resolve(ready[1]);
    });
    void ended.then(() => reject(new Error(`It did not start: ${output}`)));
  });
  const result = await use(port);
  if (form.startsWith('run')) child.stdin.end();
  else child.kill();
  await ended;
  return result;
}

/** @returns a function that sends these commands to a port, and returns the replies */
const sending =
  (...lines: string[]) =>
  (port: string) =>
    execFileSync('redis-cli', ['-p', port], { input: lines.join('\n'), encoding: 'utf8' }).trim();

/** Starts a form with today's package. If that is refused, it adds the options of the message. */
function today<T>(cwd: string, form: string, use: (port: string) => T) {
  return serving(TODAY, cwd, form, use).catch(({ message }) => {
    const [, cure] = /do not load\. To load \S+, add (.*?)\. To/.exec(message) ?? [];
    expect(cure, message).toBeDefined();
    return serving(TODAY, cwd, `${form} ${cure}`, use);
  });
}

describe.each(RELEASES)('release $version', ({ commit, version }) => {
  const path = checkout(commit);
  const main = () => path('dist/main.js');
  beforeAll(() => void execFileSync(process.execPath, [path('scripts/build.mjs'), '--no-types']));

  test.each(FORMS.filter((form) => !MISSING[version]?.includes(form)))(
    'its folder opens whole after `%s`',
    async (form) => {
      const cwd = project();
      await serving(main(), cwd, form, sending('SET n 1', 'SAVE', 'INCR n'));
      const stored = await serving(main(), cwd, form, sending('GET n'));
      expect(['1', '2']).toContain(stored);
      expect(await today(cwd, form, sending('GET n'))).toBe(stored);
    },
  );

  test.each([
    [`${RDB} --dbfilename dev.rdb`, RDB],
    [`${RDB} --dbfilename dev.rdb`, 'run'],
    ['run', `${RDB} --dbfilename dev.rdb`],
    ['run --appenddirname log --appendfilename app', 'run'],
    ['run --appenddirname log --save 60 1', RDB],
    ['run', RDB],
    ['run', 'run redis.conf'],
  ])('its folder opens whole after `%s` and `%s`', async (first, second) => {
    const cwd = project();
    await serving(main(), cwd, first, sending('INCRBY n 10'));
    expect(await today(cwd, second, sending('GET n'))).toBe('10');
    if (MISSING[version]?.includes(second)) return;
    const other = project();
    await serving(main(), other, first, sending('INCRBY n 10'));
    const count = Number(await serving(main(), other, second, sending('INCR n')));
    const stored = Number(await serving(main(), other, second, sending('GET n')));
    expect([0, count]).toContain(stored);
    // An empty result of the release means that this form has saved nothing, and the first form's data remains.
    expect(await today(other, second, sending('GET n'))).toBe(String(stored || 10));
  });

  test('its folder opens after it has saved a seed with an index', async () => {
    const cwd = project();
    writeFileSync(join(cwd, 'seed'), 'RPUSH jobs a b\nFT.CREATE i SCHEMA t TEXT');
    const form = 'run --appendonly no --data-file seed';
    await serving(main(), cwd, form, sending('RPUSH jobs c', 'SAVE'));
    const read = (line: string) => serving(TODAY, cwd, line, sending('LRANGE jobs 0 -1'));
    await expect(read(form)).rejects.toThrow('--data-file-runs once');
    expect(await read(`${form} --data-file-runs once`)).toBe('a\nb\nc');
  });
});
