/** BACKUP. */
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { ask, text } from '../support/resp-client.js';

const opened = new Opened();

const start = opened.starter(() => ({
  dir: opened.folder(),
  save: '',
  'enable-debug-command': 'yes',
}));

test('a backup contains the data as of BACKUP SEAL, and is removed after backup-sealed-ttl', async () => {
  const { client, dir, server } = await start({ clock: 'manual', 'backup-sealed-ttl': 5 });
  const folder = join(dir, 'backupdir');
  for (const request of ['SELECT 3', 'MULTI', 'INCR n', 'BACKUP START', 'INCR n', 'EXEC'])
    await ask(client, request);
  server.advance(200);
  const writeAndAsk = () => ask(client, 'INCR n').then(() => text(client, 'BACKUP STATUS'));
  await expect.poll(writeAndAsk, { timeout: 60_000 }).toContain('incrementing');
  expect(await text(client, 'INFO persistence')).toContain('backup_in_progress:1');
  await ask(client, `SET long ${'x'.repeat(300_000)}`);
  await ask(client, 'RPUSH list a');
  const digest = await ask(client, 'DEBUG DIGEST');
  expect(await ask(client, 'BACKUP SEAL')).toBe('+OK');
  await ask(client, 'INCR n');
  expect(await text(client, 'BACKUP LIST')).toMatch(/base\.rdb .*incr\.aof .*manifest/);
  const restored = await start({ dir, appendonly: true, appenddirname: 'backupdir' });
  expect(await ask(restored.client, 'DEBUG DIGEST')).toBe(digest);
  await restored.server.close();
  server.advance(6000);
  expect(await text(client, 'BACKUP STATUS')).toContain('idle');
  expect(readdirSync(folder)).toEqual([]);
});

test('BACKUP ABORT leaves no files, and START and CLEANUP do not touch unrelated files', async () => {
  const { client, dir } = await start();
  const folder = join(dir, 'backupdir');
  expect(await ask(client, 'BACKUP SEAL')).toBe('-ERR No backup ready to seal');
  await ask(client, 'BACKUP START');
  for (const step of ['START', 'CLEANUP'])
    expect(await ask(client, `BACKUP ${step}`)).toContain('in progress');
  expect(await ask(client, 'BACKUP ABORT')).toBe('+OK');
  expect(await text(client, 'BACKUP STATUS')).toMatch(/failed .*aborted by user/);
  writeFileSync(join(folder, 'appendonly.aof.manifest'), '');
  expect(await ask(client, 'BACKUP START')).toContain('not empty');
  expect(await ask(client, 'BACKUP CLEANUP')).toBe('+OK');
  expect(readdirSync(folder)).toEqual(['appendonly.aof.manifest']);
});

test('a directory with only the files of Finder and Explorer counts as empty', async () => {
  const { client, dir } = await start();
  const folder = join(dir, 'backupdir');
  mkdirSync(folder);
  for (const name of ['.DS_Store', '._.DS_Store', 'Thumbs.db'])
    writeFileSync(join(folder, name), '');
  expect(await ask(client, 'BACKUP START')).toBe('+OK');
});
