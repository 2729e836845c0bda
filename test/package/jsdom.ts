/** respd in DOM test environments, which remove or replace Node's globals and have their own typed arrays. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'vitest';
import { folder, ROOT, run, write } from './project.js';

const TESTS = `
const respd = require('respd');
const { server: shared } = require('respd/test');

test('every feature', async () => {
  expect(typeof document).toBe('object');
  await require('./every-feature.cjs')(respd);
}, 120_000);

test('the helpers, with bytes of either realm', async () => {
  const own = await respd.createServer({ data: { a: Buffer.from('1'), b: new Uint8Array([50]) } });
  expect(own.call('MGET', 'a', 'b')).toStrictEqual(['1', '2']);
  for (const server of [own, shared]) {
    await server.call('MSET', 'a', Buffer.from('3'), 'b', new Uint8Array([52]));
    const snapshot = await server.snapshot();
    await server.flush();
    await server.restore(snapshot);
    await server.restart();
    await server.restore(snapshot);
    expect(await server.call('MGET', 'a', 'b')).toStrictEqual(['3', '4']);
  }
  await own.close();
}, 60_000);

test('the REST API and the web UI', async () => {
  const server = await respd.createServer({ 'http-port': 'any', 'http-token': 't', data: { é: 'è' } });
  const get = (path) => new Promise((resolve) => {
    const options = { host: '127.0.0.1', port: server.httpPort, path, agent: false };
    require('node:http').get(options, (response) => resolve(response.toArray().then(String)));
  });
  expect(await get('/get/%C3%A9?_token=t')).toContain('è');
  expect(await get('/api/keys')).toContain('é');
  await server.close();
}, 60_000);
`;

describe('in a DOM environment', () => {
  test.each([
    ['jest', 'jsdom'],
    ['vitest', 'jsdom'],
    ['vitest', 'happy-dom'],
  ])('the library and respd/test work in %s with %s', (runner, environment) => {
    const root = `dom-${runner}-${environment}`;
    const config =
      runner === 'jest'
        ? {
            testEnvironment: environment,
            globalSetup: 'respd/jest',
            setupFiles: ['respd/jest/worker'],
          }
        : {
            test: {
              environment,
              root,
              globals: true,
              watch: false,
              setupFiles: 'respd/vitest/worker',
            },
          };
    write(`${root}/config.mjs`, `export default ${JSON.stringify(config)}`);
    write(
      `${root}/every-feature.cjs`,
      readFileSync(join(ROOT, 'test/package/every-feature.cjs'), 'utf8'),
    );
    write(`${root}/dom.test.js`, TESTS);
    run('npx', runner, '--config', join(folder, root, 'config.mjs'));
  });
});
