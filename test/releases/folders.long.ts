/**
 * Runs each row of the table of `--dir` in docs/legacy.md on today's package and on each release. Today's
 * package also opens the folders that the releases leave.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { execFileSync } from '../support/run-sync.js';
import { checkout, RELEASES } from './releases.js';

const opened = new Opened();
const TODAY = distFile('main.js');
const ROWS = [
  ...readFileSync('docs/legacy.md', 'utf8').matchAll(/^\| `respd (.+)` \| (.+) \|$/gm),
].map(([, form, result]) => ({ form, result }));
const NO_SUCH_FORM = 'no such form';

/** Where a release differs from the table. CHANGELOG.md lists each as a bug, a break or a feature. */
const DIFFERENCES: Record<string, Record<string, string>> = {
  '0.5.0': {
    run: 'yes | AOF | at each start',
    'run --appendonly no --save 60 1': 'yes | RDB file | at each start',
    'run redis.conf': NO_SUCH_FORM,
    'run --private': NO_SUCH_FORM,
    '--test-controls': 'no | nothing | at each start',
  },
  '0.6.0': {
    'run redis.conf': 'yes | nothing | once',
    'run --appendonly no': 'yes | nothing | once',
    'run --private': NO_SUCH_FORM,
    '--test-controls --appendonly no': 'yes | nothing | once',
  },
};

function project(): string {
  const cwd = opened.folder();
  writeFileSync(join(cwd, 'redis.conf'), 'appendonly no\n');
  writeFileSync(join(cwd, 'seed'), 'INCR seeded\n');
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

/** The cells of a form's row. Also checks that today's package continues what the form has saved. */
async function rowOf(main: string, form: string): Promise<string> {
  const cwd = project();
  const isShared = await serving(main, cwd, form, (port) => {
    sending('SET n 1')(port);
    return serving(main, cwd, form, (second) => second === port);
  });
  const has = (name: string) => existsSync(join(cwd, 'd', name));
  const saves = [has('appendonlydir') && 'AOF', has('dump.rdb') && 'RDB file'].filter(Boolean);
  expect(await serving(TODAY, cwd, form, sending('INCR n'))).toBe(saves.length > 0 ? '2' : '1');

  const fixture = project();
  await (
    await opened.server({ dir: join(fixture, 'd'), save: '60 1', data: { seeded: 10 } })
  ).close();
  const seeded = (folder: string) =>
    serving(main, folder, `${form} --data-file seed`, sending('GET seeded'));
  expect(await seeded(project())).toBe('1');
  const seeds = { 10: 'once', 11: 'at each start' }[await seeded(fixture)];
  return [isShared ? 'yes' : 'no', saves.join() || 'nothing', seeds].join(' | ');
}

test('the manual has the table', () => {
  expect(ROWS).toHaveLength(7);
});

test.each(ROWS)('today: respd $form', async ({ form, result }) => {
  expect(await rowOf(TODAY, form)).toBe(result);
});

describe.each(RELEASES)('release $version', ({ commit, version }) => {
  const path = checkout(commit);
  const main = () => path('dist/main.js');
  beforeAll(() => void execFileSync(process.execPath, [path('scripts/build.mjs'), '--no-types']));

  test.each(ROWS)('respd $form', async ({ form, result }) => {
    const expected = DIFFERENCES[version]?.[form] ?? result;
    const row = rowOf(main(), form);
    if (expected === NO_SUCH_FORM) await expect(row).rejects.toThrow(/not start.*(conf|private)/s);
    else expect(await row).toBe(expected);
  });

  const RDB = 'run --appendonly no --save 60 1';
  test.each([
    [`${RDB} --dbfilename dev.rdb`, RDB],
    [`${RDB} --dbfilename dev.rdb`, 'run'],
    ['run', `${RDB} --dbfilename dev.rdb`],
    ['run --appenddirname log --appendfilename app', 'run'],
    ['run --appenddirname log --save 60 1', RDB],
    ['run', RDB],
  ])('its folder opens whole after `%s` and `%s`', async (first, second) => {
    const cwd = project();
    await serving(main(), cwd, first, sending('INCRBY n 10'));
    const count = Number(await serving(main(), cwd, second, sending('INCR n')));
    for (const more of [1, 2])
      expect(await serving(TODAY, cwd, second, sending('INCR n'))).toBe(String(count + more));
  });

  test('its folder opens after it has saved a seed with an index', async () => {
    const cwd = project();
    writeFileSync(join(cwd, 'seed'), 'RPUSH jobs a b\nFT.CREATE i SCHEMA t TEXT');
    const form = 'run --appendonly no --data-file seed';
    await serving(main(), cwd, form, sending('RPUSH jobs c', 'SAVE'));
    expect(await serving(TODAY, cwd, form, sending('LRANGE jobs 0 -1'))).toBe('a\nb\nc');
  });
});
