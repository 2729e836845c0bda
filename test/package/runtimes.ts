/** The package on Bun and Deno. */
import { beforeAll, describe, expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { run, write } from './project.js';
import { CHANGES, featuresAfter, installInto } from './upgraded.js';

const opened = new Opened();

describe.each([
  ['bun', '1.5.0', ''],
  ['deno', '2.9.6', '-A'],
])('on %s %s', (runtime, version, options) => {
  const runFile = (file) =>
    run(
      'sh',
      '-c',
      `ulimit -n 256; exec ${runtime}/node_modules/.bin/${runtime} run ${options} ${file}`,
    );

  beforeAll(() => {
    write(`${runtime}/package.json`, '{"private": true}');
    run('npm', 'install', '--prefix', runtime, `${runtime}@${version}`);
  });

  test('the library runs', () => {
    write(
      'runtime.mjs',
      `import { readFileSync } from 'node:fs';
    import { Cluster, Redis } from 'ioredis';
    import { createCluster, createServer } from 'respd';
    const server = await createServer({ tls: true, appendonly: true, dir: '${runtime}' });
    const redis = new Redis(server.url, { tls: { ca: readFileSync(server.caFile) } });
    const nodes = await createCluster({ clock: 'manual', tls: true });
    await nodes.kill(await nodes.failover(nodes.masters[0]));
    await nodes.settled();
    const cluster = new Cluster((await createCluster()).addresses);
    console.log(await redis.eval("return redis.call('SET', 'a', 1)", 0), await cluster.set('a', 1));
    process.exit();`,
    );
    expect(runFile('runtime.mjs')).toBe('OK OK\n');
  });

  test('long strings are compared between a short and a long buffer', () => {
    write(
      'compare.mjs',
      `import { createServer } from 'respd';
      const server = await createServer();
      const keys = Array.from({ length: 6000 }, (_, i) => String(i).padStart(128, 'k'));
      for (const key of keys) server.call('SET', key, key);
      console.log(keys.filter((key) => server.call('SET', key, 1, 'IFEQ', key) === 'OK').length);
      process.exit();`,
    );
    expect(runFile('compare.mjs')).toBe('6000\n');
  });

  test.each(CHANGES)('every feature works with the package %s', (change) => {
    const warnings = featuresAfter(change, installInto(opened.folder()));
    write('upgrade.cjs', `${warnings}.then(console.log);`);
    expect(runFile('upgrade.cjs')).toBe('[]\n');
  });

  test('a server accepts again after the process has run out of descriptors', () => {
    write(
      'descriptors.mjs',
      `import { once } from 'node:events';
      import { closeSync, openSync } from 'node:fs';
      import { connect } from 'node:net';
      import { createServer } from 'respd';
      const server = await createServer();
      const dial = () => connect(server.port, '127.0.0.1').on('error', () => {});
      const ping = (socket) => once(socket, 'data', void socket.write('PING\\n'));
      const early = dial();
      await ping(early);
      const files = [];
      try {
        for (;;) files.push(openSync('package.json'));
      } catch {}
      // The client gets the last descriptor, so the server has none to accept it with.
      closeSync(files.pop());
      await once(dial(), 'connect');
      await ping(early);
      for (const file of files) closeSync(file);
      console.log(String(await ping(dial())).trim());
      process.exit();`,
    );
    expect(runFile('descriptors.mjs')).toBe('+PONG\n');
  });

  if (runtime !== 'bun') return;

  test("the heap's size is read without visiting each object", () => {
    write(
      'statistics.cjs',
      `const v8 = require('node:v8');
      require('respd').createServer().then((server) => {
        let calls = 0;
        v8.getHeapStatistics = () => ({ used_heap_size: ++calls });
        console.log(/js_heap_used:\\d{6}/.test(server.call('INFO', 'memory')) + ' ' + calls);
        process.exit();
      });`,
    );
    expect(runFile('statistics.cjs')).toBe('true 0\n');
  });
});
