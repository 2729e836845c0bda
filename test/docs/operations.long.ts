/** Runs the commands of docs/operations.md and docs/backups.md on folders and a service of the test's own. */
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { isNewer } from '../../src/persistence/loading/left-out.js';
import { Opened } from '../support/opened.js';
import { redisRequirement } from '../support/real-redis.js';
import { lacks } from '../support/requirements.js';
import { blocksOf, Machine } from './machine.js';

const BLOCKS = blocksOf('operations', 'backups');
const KEEP = 'keep-previous-files yes';
const HOUR_SECONDS = 3600;

const opened = new Opened();
let machine: Machine;
const run = (commands: string) => machine.run(commands);
const block = (name: string) => run(BLOCKS.get(name)!);

function expectWayBack(file: string): void {
  expect(run('respd cli GET a')).not.toBe('good\n');
  const choice = `source=$(echo /var/lib/respd/dump.rdb.kept/0001-*/${file})`;
  run(`${choice}\n${BLOCKS.get('go back to a generation')}`);
  expect(run('respd cli GET a; respd cli SET b 1')).toBe('good\nOK\n');
}

describe('the shell commands of the manual', () => {
  beforeEach(() => {
    machine = new Machine(opened);
  });

  test('back up and restore the AOF, twice', () => {
    machine.configureProduction();
    run('systemctl start respd');
    for (const night of ['first', 'second']) {
      run(`respd cli SET a ${night}`);
      block('back up the AOF');
      run('respd cli SET a later');
      run('cd /backup; respd restore "$(ls -dt aof-* | head -n 1)/appendonlydir" --yes');
      expect(run('respd cli GET a')).toBe(`${night}\n`);
    }
  });

  test.each(['', 'backup=/backup/missing', 'backup=/etc/respd/respd.conf'])(
    'exchange no files without a backup: %j',
    (choice) => {
      machine.configureProduction();
      run('systemctl start respd; respd cli SET a live');
      expect(() => run(`set +e; ${choice}\n${BLOCKS.get('exchange the files')}`)).toThrow();
      expect(run('respd cli GET a')).toBe('live\n');
    },
  );

  test('restore a server that does not start', () => {
    machine.configureProduction();
    run('systemctl start respd; respd cli SET a good; respd cli --rdb /backup/plain.rdb');
    run('systemctl stop respd');
    run('for file in /var/lib/respd/appendonlydir/*.manifest; do echo damage > $file; done');
    expect(() => run(`respd /etc/respd/respd.conf --daemonize no --pidfile ''`)).toThrow();
    run(`backup=/backup/plain.rdb\n${BLOCKS.get('exchange the files')}`);
    expect(run('respd cli GET a')).toBe('good\n');
  });

  test('undo a flush from the AOF', () => {
    machine.configureProduction();
    run('systemctl start respd; respd cli SET a good; respd cli FLUSHALL');
    block('undo a flush');
    expect(run('systemctl restart respd; respd cli GET a')).toBe('good\n');
  });

  test('restore the files of BACKUP', async () => {
    machine.configureProduction();
    run('systemctl start respd; respd cli SET a 1; respd cli BACKUP START');
    await expect.poll(() => run('respd cli BACKUP STATUS')).toContain('incrementing');
    run('respd cli SET b 2; respd cli BACKUP SEAL; respd cli SET c 3');
    run('cd /backup; mkdir files; cp $(respd cli BACKUP LIST) files; respd restore files --yes');
    expect(run('respd cli --csv MGET a b c')).toBe('"1","2",NULL\n');
  });

  test('go back to a point in time', () => {
    machine.configure('appendonly yes', 'aof-timestamp-enabled yes');
    run('systemctl start respd; respd cli SET a before; systemctl stop respd');
    const folder = join(machine.root, 'var/lib/respd/appendonlydir');
    const log = join(folder, readdirSync(folder).find((name) => name.endsWith('.incr.aof'))!);
    const now = Math.floor(Date.now() / 1000);
    const text = readFileSync(log, 'latin1');
    expect(text).toContain('#TS:');
    writeFileSync(log, text.replace(/#TS:\d+/g, `#TS:${now - HOUR_SECONDS}`), 'latin1');
    appendFileSync(log, `#TS:${now}\r\n*1\r\n$8\r\nFLUSHALL\r\n`);
    run('rm /var/lib/respd/appendonlydir/*.incr.aof.sums; systemctl start respd');
    expect(run('respd cli DBSIZE')).toBe('0\n');
    block('point in time');
    expect(run('respd cli GET a')).toBe('before\n');
  });

  test('refuse a time before the last rewrite of a master', async () => {
    machine.configure('appendonly yes', 'aof-timestamp-enabled yes', 'repl-diskless-sync-delay 0');
    run('systemctl start respd; respd cli --rdb /backup/starts-replication.rdb');
    run('respd cli SET a 1; systemctl restart respd; respd cli BGREWRITEAOF');
    await expect
      .poll(() => run('respd cli INFO persistence'))
      .toMatch(/aof_rewrite_in_progress:0.*aof_rewrites:1/s);
    run('respd cli SET b 2');
    expect(run('head -c 6 /var/lib/respd/appendonlydir/*.incr.aof')).toBe('#REPL:');
    expect(() => block('point in time')).toThrow('does not reach back');
    expect(run('respd cli MGET a b')).toBe('1\n2\n');
  });

  test('do not pass for a recovery if the AOF has no timestamps', () => {
    machine.configure('appendonly yes');
    run('systemctl start respd; respd cli SET a 1');
    expect(() => block('point in time')).toThrow('needs timestamps');
    expect(run('respd cli GET a')).toBe('1\n');
  });

  test.each(['yes', 'no'])('undo two flushes, with appendonly %s', (appendonly) => {
    machine.configureProduction(KEEP, `appendonly ${appendonly}`);
    run('systemctl start respd; respd cli SET a good; respd cli SAVE');
    run('respd cli FLUSHALL; respd cli SET a bad; respd cli FLUSHALL');
    expectWayBack(appendonly === 'yes' ? 'appendonlydir' : 'dump.rdb');
  });

  test('undo a full sync from an empty master', async () => {
    const master = await opened.server({ 'repl-diskless-sync-delay': 0 });
    machine.configureProduction(KEEP);
    run(
      `systemctl start respd; respd cli SET a good; respd cli REPLICAOF 127.0.0.1 ${master.port}`,
    );
    run('respd cli CONFIG REWRITE');
    await expect.poll(() => run('respd cli DBSIZE')).toBe('0\n');
    await machine.runAsync(
      `cd /backup; respd restore /var/lib/respd/dump.rdb.kept/0001-*/appendonlydir --yes -s '' -p ${master.port}`,
    );
    expect(run('respd cli GET a')).toBe('good\n');
  });

  test.each([
    ['AOF', 'yes', 'no'],
    ['RDB file', 'no', 'yes'],
  ])('undo a start from a stale %s', async (stale, usually, once) => {
    machine.configureProduction(KEEP, `appendonly ${usually}`);
    run('systemctl start respd; respd cli SET a stale; systemctl stop respd');
    const stoppedMs = Date.now();
    await expect.poll(() => isNewer(Date.now(), stoppedMs)).toBe(true);
    machine.configureProduction(`appendonly ${once}`, once === 'yes' ? 'save ""' : '');
    run('systemctl start respd; respd cli SET a good; systemctl stop respd');
    machine.configureProduction(KEEP, `appendonly ${usually}`);
    run('systemctl start respd; respd cli SAVE; respd cli BGREWRITEAOF');
    expectWayBack(stale === 'AOF' ? 'dump.rdb' : 'appendonlydir');
  });

  test.skipIf(lacks(redisRequirement()))('replace Redis, and go back', () => {
    machine.configure();
    run('systemctl start redis-server; respd cli SET a 1');
    block('replace');
    expect(run('respd cli INCR a')).toBe('2\n');
    expect(run('respd cli INFO server')).toContain('respd');
    run(`echo 'redis-version "7.0.15"' >> /etc/redis/redis.conf`); // as CONFIG REWRITE does
    block('go back');
    expect(run('respd cli INCR a')).toBe('3\n');
  });

  test('rotate the server log', () => {
    machine.configure();
    run('systemctl start respd');
    block('rotate');
    run('respd cli SAVE');
    expect(existsSync(join(machine.root, 'var/log/respd/respd.log'))).toBe(true);
  });
});
