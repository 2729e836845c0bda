/** The command that the entrypoint produces. The programs only print their arguments. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { spawnSync } from '../support/run-sync.js';
import { ENTRYPOINT } from './image.js';

const PROGRAMS = 'redis-server valkey-server valkey-sentinel valkey-cli redis-check-rdb respd wrap';
const opened = new Opened();

/** @returns the words of the final command, joined by `|`, and the entrypoint's warnings */
function run(command: string, env: Record<string, string>): { words: string; warnings: string } {
  const cwd = opened.folder();
  const script = `#!/bin/sh\nIFS='|'\nprintf %s "$(basename "$0")|$*"\n`;
  for (const name of PROGRAMS.split(' ')) writeFileSync(join(cwd, name), script, { mode: 0o755 });
  const { stderr, stdout } = spawnSync(ENTRYPOINT, command.match(/\S+/g) ?? [], {
    cwd,
    encoding: 'utf8',
    env: { PATH: `${cwd}:${process.env['PATH']}`, SKIP_DROP_PRIVS: '1', ...env },
  });
  return { words: stdout, warnings: stderr };
}

describe.runIf(process.platform === 'linux')('the entrypoint', () => {
  test.each([
    ['', 'redis-server|--hz|1|--hz|3'],
    ['a.conf --hz 2', 'redis-server|a.conf|--hz|1|--hz|2|--hz|3'],
    ['valkey-server --hz 2', 'valkey-server|--hz|1|--hz|2|--hz|3'],
    ['redis-stack-server a.conf', 'redis-server|a.conf|--hz|1|--hz|3'],
    ['valkey-sentinel a.conf', 'valkey-sentinel|a.conf|--hz|3'],
    ['valkey-server a.conf --sentinel', 'valkey-server|a.conf|--sentinel|--hz|3'],
    ['wrap valkey-server', 'wrap|valkey-server|--hz|3'],
    ['valkey-cli RPUSH jobs a', 'valkey-cli|RPUSH|jobs|a'],
    ['redis-check-rdb dump.rdb', 'redis-check-rdb|dump.rdb'],
    ['respd doctor', 'respd|doctor'],
    ['respd run -- wrap', 'respd|run|--hz|1|--|wrap'],
    ['--version', 'redis-server|--version'],
  ])('places REDIS_ARGS and VALKEY_EXTRA_FLAGS in %j', (command, words) => {
    const env = { REDIS_ARGS: '--hz 1', VALKEY_EXTRA_FLAGS: '--hz 3' };
    expect(run(command, env)).toEqual({ words, warnings: '' });
  });

  test.each(['REDIS_ARGS', 'VALKEY_EXTRA_FLAGS'])('splits %s at whitespace only', (name) => {
    const { words } = run('', { [name]: ' --bind *\n\t--requirepass "$HOME;  b" ' });
    expect(words).toBe('redis-server|--bind|*|--requirepass|"$HOME;|b"');
  });

  test('puts REDIS_DATA_DIR after the file and before REDIS_ARGS', () => {
    const dir = join(opened.folder(), 'my data');
    mkdirSync(dir);
    const { words } = run('a.conf', { REDIS_DATA_DIR: dir, REDIS_ARGS: '--dir b' });
    expect(words).toBe(`redis-server|a.conf|--dir|${dir}|--dir|b`);
  });

  test.each(['.', '/no/such/directory'])('ignores REDIS_DATA_DIR=%s, and says so', (dir) => {
    const { warnings, words } = run('--hz 2', { REDIS_DATA_DIR: dir });
    expect(words).toBe('redis-server|--hz|2');
    expect(warnings).toContain(`REDIS_DATA_DIR is ignored: ${dir} is not`);
  });
});
