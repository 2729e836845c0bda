/** Runs the commands of docs/operations.md and docs/backups.md on folders and a service of the test's own. */
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { isNewer } from '../../src/server/persistence/loading/left-out.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { describeWithProgram, findProgram } from '../support/programs.js';
import { findRedisServer, redisRequirement } from '../support/real-redis.js';
import { lacks } from '../support/requirements.js';
import { execFileSync } from '../support/run-sync.js';

const PAGES = ['operations', 'backups']
  .map((name) => readFileSync(new URL(`../../docs/${name}.md`, import.meta.url), 'utf8'))
  .join('');
const BLOCK = /<!-- commands: (.*?) -->\n```sh\n([\s\S]*?)```/g;
const BLOCKS = new Map([...PAGES.matchAll(BLOCK)].map(([, name, code]) => [name!, code!]));
const HOUR_SECONDS = 3600;

const opened = new Opened();
let root: string;

/** Runs shell commands in which the folders of the page are the test's. */
function run(commands: string): string {
  const own = commands
    .replaceAll('/etc/respd/respd.conf', `${root}/conf`)
    .replace(/\/(var\/lib\/respd|var\/log\/respd|backup)/g, `${root}/$1`);
  const env = { ...process.env, PATH: `${root}/bin:${process.env['PATH']}` };
  return execFileSync('sh', ['-ec', own], { encoding: 'utf8', env });
}

function block(name: string): void {
  run(BLOCKS.get(name)!);
}

function program(name: string, script: string): void {
  writeFileSync(join(root, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}

function configure(...lines: string[]): void {
  const all = [
    'port 0',
    `unixsocket ${root}/s`,
    `dir ${root}/var/lib/respd`,
    `logfile ${root}/var/log/respd/respd.log`,
    `pidfile ${root}/pid`,
    'daemonize yes',
    'save 3600 1',
    ...lines,
  ];
  writeFileSync(join(root, 'conf'), `${all.join('\n')}\n`);
}

/** The production example, on the test's folder. */
function configureProduction(...lines: string[]): void {
  const example = new URL('../../deploy/respd.conf', import.meta.url);
  configure(readFileSync(example, 'utf8').replace('/var/lib', `${root}/var/lib`), ...lines);
}

function expectWayBack(lastBlock: string): void {
  expect(run('redis-cli GET a')).not.toBe('good\n');
  run(`generation=$(echo /var/lib/respd/dump.rdb.kept/0001-*)\n${BLOCKS.get('exchange')}`);
  block(lastBlock);
  expect(run('redis-cli GET a; redis-cli SET b 1')).toBe('good\nOK\n');
}

describeWithProgram('redis-cli', 'the shell commands of the manual', () => {
  beforeEach(() => {
    root = opened.folder();
    for (const name of ['bin', 'backup', 'var/lib/respd', 'var/log/respd']) {
      mkdirSync(join(root, name), { recursive: true });
    }
    program('redis-cli', `exec '${findProgram('redis-cli')}' -s '${root}/s' "$@"`);
    program('respd', `exec '${process.execPath}' '${distFile('main.js')}' "$@"`);
    program('respd-check-aof', `exec '${process.execPath}' '${distFile('check-aof.js')}' "$@"`);
    program(
      'systemctl',
      `if [ "$1" = start ]; then
         if [ "$2" = respd ]; then respd '${root}/conf'; else '${findRedisServer()}' '${root}/conf'; fi
         until redis-cli PING | grep -q PONG; do sleep 0.05; done
       elif [ -e '${root}/pid' ]; then
         redis-cli SHUTDOWN
         while [ -e '${root}/pid' ]; do sleep 0.05; done
       fi`,
    );
    opened.keep({ close: () => run('systemctl stop respd') });
  });

  test.each([
    ['without an AOF', []],
    ['with an AOF', ['appendonly yes']],
  ])('back up and restore, %s', (_what, lines) => {
    configure(...lines);
    run('systemctl start respd; redis-cli SET a before');
    block('back up');
    run('redis-cli SET a after');
    block('restore');
    expect(run('redis-cli GET a')).toBe('before\n');
  });

  test('go back to a point in time', () => {
    configure('appendonly yes', 'aof-timestamp-enabled yes');
    run('systemctl start respd; redis-cli SET a before; systemctl stop respd');
    const folder = join(root, 'var/lib/respd/appendonlydir');
    const log = join(folder, readdirSync(folder).find((name) => name.endsWith('.incr.aof'))!);
    const now = Math.floor(Date.now() / 1000);
    const text = readFileSync(log, 'latin1');
    expect(text).toContain('#TS:');
    writeFileSync(log, text.replace(/#TS:\d+/g, `#TS:${now - HOUR_SECONDS}`), 'latin1');
    appendFileSync(log, `#TS:${now}\r\n*1\r\n$8\r\nFLUSHALL\r\n`);
    run('systemctl start respd');
    expect(run('redis-cli DBSIZE')).toBe('0\n');
    block('point in time');
    expect(run('redis-cli GET a')).toBe('before\n');
  });

  test.each(['yes', 'no'])('undo two flushes, with appendonly %s', (appendonly) => {
    configureProduction(`appendonly ${appendonly}`);
    run('systemctl start respd; redis-cli SET a good; redis-cli SAVE');
    run('redis-cli FLUSHALL; redis-cli SET a bad; redis-cli FLUSHALL');
    expectWayBack('after a flush');
  });

  test('undo a full sync from an empty master', async () => {
    const master = await opened.server({ 'repl-diskless-sync-delay': 0 });
    configureProduction();
    run(
      `systemctl start respd; redis-cli SET a good; redis-cli REPLICAOF 127.0.0.1 ${master.port}`,
    );
    run('redis-cli CONFIG REWRITE');
    await expect.poll(() => run('redis-cli DBSIZE')).toBe('0\n');
    expectWayBack('on a replica');
  });

  test.each([
    ['AOF', 'yes', 'no'],
    ['RDB file', 'no', 'yes'],
  ])('undo a start from a stale %s', async (stale, usually, once) => {
    configureProduction(`appendonly ${usually}`);
    run('systemctl start respd; redis-cli SET a stale; systemctl stop respd');
    const stoppedMs = Date.now();
    await expect.poll(() => isNewer(Date.now(), stoppedMs)).toBe(true);
    configureProduction(
      `appendonly ${once}`,
      'keep-previous-files no',
      once === 'yes' ? 'save ""' : '',
    );
    run('systemctl start respd; redis-cli SET a good; systemctl stop respd');
    configureProduction(`appendonly ${usually}`);
    run('systemctl start respd; redis-cli SAVE; redis-cli BGREWRITEAOF');
    expectWayBack(`after a stale ${stale}`);
  });

  test.skipIf(lacks(redisRequirement()))('replace Redis, and go back', () => {
    configure();
    run('systemctl start redis-server; redis-cli SET a 1');
    block('replace');
    expect(run('redis-cli INCR a')).toBe('2\n');
    expect(run('redis-cli INFO server')).toContain('respd');
    block('go back');
    expect(run('redis-cli INCR a')).toBe('3\n');
  });

  test('rotate the server log', () => {
    configure();
    run('systemctl start respd');
    block('rotate');
    block('back up');
    expect(existsSync(join(root, 'var/log/respd/respd.log'))).toBe(true);
  });
});
