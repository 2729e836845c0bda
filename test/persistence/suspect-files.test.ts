// @slow
/**
 * An AOF with other bytes than its checksums, where no damage is proven. With exactly its recorded size it
 * is refused. A longer one is reported until a rewrite.
 */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { distFile } from '../support/dist.js';
import { infoNumber } from '../support/info.js';
import { Opened } from '../support/opened.js';
import { spawnSync } from '../support/run-sync.js';

const opened = new Opened();

/** @returns a stopped server's files, in which one byte of a value has two wrong bits */
async function damaged(appended = '*1\r\n$4\r\nPING\r\n') {
  const dir = opened.folder();
  const file = (name: string) => join(dir, 'appendonlydir', `appendonly.aof.${name}`);
  async function start(options = {}) {
    const warnings: string[] = [];
    const log = { warning: (line: string) => void warnings.push(line) };
    const server = await opened.server({ dir, appendonly: true, save: '', log, ...options });
    const suspects = () => infoNumber(server.call('INFO'), 'aof_suspect_files');
    return { server, suspects, warnings };
  }
  const { server } = await start();
  server.call('SET', 'key', 'value');
  await server.close();
  const incr = file('1.incr.aof');
  writeFileSync(incr, readFileSync(incr, 'latin1').replace('value', 'valuf') + appended, 'latin1');
  const check = (...options: string[]) =>
    spawnSync(process.execPath, [distFile('check-aof.js'), ...options, file('manifest')], {
      encoding: 'utf8',
      input: 'y\n',
    });
  return { check, incr, start };
}

test('a file of the recorded size is refused, until its checksums are deleted', async () => {
  const { check, incr, start } = await damaged('');
  const bytes = readFileSync(incr);
  await expect(start()).rejects.toThrow(/is damaged.*delete appendonly.aof.1.incr.aof.sums/);
  expect([check().status, readFileSync(incr)]).toEqual([1, bytes]);
  rmSync(`${incr}.sums`);
  expect((await start()).server.call('GET', 'key')).toBe('valuf');
});

test.each([
  ['shorter', '$4\r\nvale'],
  ['longer', '$6\r\nvalues'],
])('a %s file may be a restore, and loads', async (_, value) => {
  const { incr, start } = await damaged('');
  writeFileSync(incr, readFileSync(incr, 'latin1').replace('$5\r\nvaluf', value), 'latin1');
  expect((await start()).server.call('GET', 'key')).toBe(value.slice(4));
});

test('respd-check-aof fails, and cuts nothing', async () => {
  const { check, incr } = await damaged();
  const bytes = readFileSync(incr);
  for (const options of [[], ['--fix']])
    expect(check(...options)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('damaged or edited'),
    });
  expect(readFileSync(incr)).toEqual(bytes);
  rmSync(`${incr}.sums`);
  expect(check().status).toBe(0);
});

test('a torn tail behind it can be cut, and the warning stays', async () => {
  const { check, incr, start } = await damaged();
  const first = await start();
  first.server.call('INCR', 'n');
  await first.server.close();
  appendFileSync(incr, 'garbage');
  expect(check('--fix')).toMatchObject({ status: 0 });
  const { server, suspects } = await start();
  expect([server.call('GET', 'n'), suspects()]).toEqual(['1', 1]);
});

test('it can be cut back to a time', async () => {
  const { check, start } = await damaged();
  const first = await start({ 'aof-timestamp-enabled': true });
  first.server.call('FLUSHALL');
  await first.server.close();
  expect(check('--truncate-to-timestamp', '1000')).toMatchObject({ status: 0 });
  expect((await start()).server.call('GET', 'key')).toBe('valuf');
});

test('an edit that makes the file longer is accepted', async () => {
  const { check, incr } = await damaged();
  const text = readFileSync(incr, 'latin1').replace('$5\r\nvaluf', '$8\r\nlengthen');
  writeFileSync(incr, text, 'latin1');
  expect(check().status).toBe(0);
});

test('each start warns and keeps new writes, until a rewrite', async () => {
  const { check, start } = await damaged();
  for (const count of [1, 2, 3]) {
    const { server, suspects, warnings } = await start();
    expect([server.call('INCR', 'n'), suspects()]).toEqual([count, 1]);
    expect(warnings.join()).toContain('damaged or edited');
    if (count === 3) {
      await opened.redis(server).bgrewriteaof();
      await expect.poll(suspects).toBe(0);
    }
    await server.close();
    expect(check().status).toBe(count === 3 ? 0 : 1);
  }
  expect((await start()).warnings.join()).not.toContain('damaged');
});
