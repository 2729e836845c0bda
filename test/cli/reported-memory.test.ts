/** The program on runtimes that report other memory sizes. A preloaded script replaces the reports. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { showReply } from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';

const opened = new Opened();

function startWith(heapLimitBytes: number, script: string) {
  const dir = opened.folder();
  const file = join(dir, 'preload.cjs');
  writeFileSync(
    file,
    `const v8 = require('node:v8');
    const real = v8.getHeapStatistics;
    v8.getHeapStatistics = () => ({ ...real(), heap_size_limit: ${heapLimitBytes} });
    ${script}`,
  );
  const env = { NODE_OPTIONS: `--require=${JSON.stringify(file)}`, MARKER: 'kept' };
  return opened.process(ServerProcess.withEnvironment(env, dir, '--maxmemory', '200mb'));
}

test('a heap limit and a memory size of 0 mean unknown', async () => {
  const [client, server] = await startWith(0, "require('node:os').totalmem = () => 0;");
  const script = "return redis.call('SADD', 'set', string.rep('x', 2e7))";
  expect(showReply(await client.send('EVAL', script, '0'))).toMatch(/^\D*1$/);
  expect(showReply(await client.send('INFO', 'memory'))).toContain('js_heap_limit:0');
  expect(server.output).not.toMatch(/heap|maxmemory is/);
});

test('the restart for a larger heap passes the environment explicitly', async () => {
  const script = "process.execve = (file, args, env) => console.log('MARKER=' + env?.MARKER);";
  const [, server] = await startWith(256 * 2 ** 20, script);
  expect(server.output).toContain('MARKER=kept');
});
