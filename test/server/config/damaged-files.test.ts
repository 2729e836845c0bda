/** A configuration or ACL file with zeroed sectors is neither loaded in part nor overwritten. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { nodeDisk } from '../../../src/formats/disk.js';
import { ConfigStore } from '../../../src/sentinel/config-store.js';
import { Config } from '../../../src/server/config/config.js';
import { loadConfig } from '../../../src/server/config/file.js';
import { nodeFiles } from '../../../src/server/config/node-files.js';
import { rewriteConfigFile } from '../../../src/server/config/rewrite.js';
import { Rig } from '../../sentinel/rig.js';
import { Opened } from '../../support/opened.js';

const opened = new Opened();
const COMMENT = `${'#'.repeat(599)}\n`;
const TEXT = `${COMMENT}user alice on >secret +@all\n${COMMENT}`;

function fileWith(content: string | Buffer): string {
  const path = join(opened.folder(), 'file.conf');
  writeFileSync(path, content);
  return path;
}

/** @returns the names of the users */
async function load(configFile: string, isSentinel = false): Promise<string[]> {
  const config = new Config({ workingDirectory: '/', directories: nodeFiles() });
  return loadConfig(config, nodeFiles(), { configFile }, { isSentinel }).users.map(
    ({ name }) => name,
  );
}

describe.each<[string, (path: string) => Promise<unknown>]>([
  ['a config file', load],
  ['an included file', (path) => load(fileWith(`include ${path}\n`))],
  ["a Sentinel's file", (path) => load(path, true)],
  ['an ACL file', async (aclfile) => (await opened.server({ aclfile })).call('ACL', 'USERS')],
])('%s', (_, usersOf) => {
  test.each([
    ['only zeros', Buffer.alloc(10), 1],
    ['a sector of zeros between two comments', Buffer.from(TEXT).fill(0, 512, 1024), 1],
    ['a tail of zeros', Buffer.from(TEXT).fill(0, 600), 2],
    ['zeros in UTF-16', Buffer.from(`\ufeff${TEXT}`, 'utf16le').fill(0, 1024, 1536), 1],
  ])('with %s is refused', async (_, content, line) => {
    const path = fileWith(content);
    await expect(usersOf(path)).rejects.toThrow(
      new RegExp(`file.conf'? is damaged at line ${line}: .* Restore`),
    );
    expect(readFileSync(path)).toEqual(content);
  });

  test('in UTF-16 without a byte order mark is refused', async () => {
    const path = fileWith(Buffer.from(TEXT, 'utf16le'));
    await expect(usersOf(path)).rejects.toThrow('file.conf:2');
  });
});

test.each([
  ['user default on >secret\n', false],
  ['user eefault on >secret\n', true],
  ['', true],
])('the ACL file %j causes a warning about the default user: %s', async (text, warns) => {
  const lines: string[] = [];
  await opened.server({ aclfile: fileWith(text), log: { warning: (line) => lines.push(line) } });
  expect(lines.join().includes('lacks the default user')).toBe(warns);
});

test('a single zero byte is refused only where it hides something', async () => {
  await expect(load(fileWith('user alice +@all\0-flushall\n'))).rejects.toThrow('zero byte');
  expect(await load(fileWith('# a\0b\nuser alice on\n\0'))).toEqual(['alice']);
});

test.each(['server', 'Sentinel'])(
  'a %s rewrites a damaged file only once it is gone',
  async (who) => {
    const configFile = fileWith(Buffer.alloc(512));
    const { core } = await opened.server({ maxclients: 77 });
    const store = new ConfigStore({ ...core, configFile, disk: nodeDisk }, new Rig().state.view);
    const rewrite = () =>
      who === 'server'
        ? rewriteConfigFile(configFile, core.config, nodeFiles()) === undefined
        : new Promise((done) => store.save(done));
    expect(await rewrite()).toBe(false);
    expect(readFileSync(configFile)).toEqual(Buffer.alloc(512));
    rmSync(configFile);
    expect(await rewrite()).toBe(true);
    expect(readFileSync(configFile, 'latin1')).toContain('maxclients 77');
  },
);
