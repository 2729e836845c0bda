/** The size of the package with its dependencies, in a project that has nothing else. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { folder, run, TARBALL, write } from './project.js';

const INSTALL_MAX_BYTES = 15_000_000;
/** The usual block size. Counting blocks here makes the result the same on every file system. */
const BLOCK_BYTES = 4096;

test('the install takes less than 15 MB on disk, and needs no other package', () => {
  write('alone/package.json', '{"private": true}');
  run('npm', 'install', '--prefix', 'alone', TARBALL);
  const modules = join(folder, 'alone/node_modules');
  const blocks = readdirSync(modules, { recursive: true, encoding: 'utf8' })
    .map((name) => Math.ceil(lstatSync(join(modules, name)).size / BLOCK_BYTES))
    .reduce((sum, count) => sum + count);
  expect(blocks * BLOCK_BYTES).toBeLessThan(INSTALL_MAX_BYTES);

  write(
    'alone/main.mjs',
    `import { createServer } from 'respd';
    const server = await createServer({ tls: true, 'http-port': 'any' });
    await server.call('FT.CREATE', 'i', 'LANGUAGE', 'german', 'SCHEMA', 't', 'TEXT');
    await server.call('HSET', 'h', 't', 'Katzen');
    const [found] = await server.call('FT.SEARCH', 'i', 'Katze', 'LANGUAGE', 'german');
    const metrics = await fetch('http://127.0.0.1:' + server.httpPort + '/metrics');
    console.log(String(found), (await metrics.text()).match(/^redis_up .*/m)[0]);
    await server.close();`,
  );
  expect(run('node', 'alone/main.mjs')).toBe('1 redis_up 1\n');
});
