/** The notice that names `redis-version` after data from a newer Redis was loaded. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { aofFolder, masterWith, snapshot } from '../support/other-server.js';
import { ask } from '../support/resp-client.js';
import { until } from '../support/wait.js';

const opened = new Opened();
const OF_REDIS_8 = { 'redis-ver': '8.12.1' };

async function start(options: object) {
  const lines: string[] = [];
  const server = await opened.server({
    ...options,
    log: { notice: (line: string) => lines.push(line) },
  });
  const advised = () => lines.flatMap((line) => /'redis-version (.*)'/.exec(line)?.[1] ?? []);
  return { advised, lines, server };
}

test.each([
  [OF_REDIS_8, {}, ['8.12.1']],
  [{ 'redis-ver': '8.8.3' }, {}, []],
  [OF_REDIS_8, { 'redis-version': '7.4.0' }, ['8.12.1']],
  [OF_REDIS_8, { 'redis-version': '8.12.0' }, []],
  [OF_REDIS_8, { emulate: 'redis 7.2' }, []],
  [{ 'redis-ver': '7.2.11' }, {}, []],
  [{ 'redis-ver': '8.x' }, {}, []],
  // respd's own file, and Valkey's. Valkey reports itself as Redis 7.2.4.
  [{ 'redis-ver': '7.2.6', 'respd-json-dialect': 'redis-8' }, { 'redis-version': '6.2.0' }, []],
  [{ 'valkey-ver': '9.1.0' }, {}, []],
])('an RDB file with %j, loaded with %j, advises %j', async (aux, options, wanted) => {
  const dir = opened.folder();
  writeFileSync(join(dir, 'dump.rdb'), snapshot(aux));
  expect((await start({ dir, ...options })).advised()).toEqual(wanted);
});

test('the base file of an AOF gives the notice once', async () => {
  const dir = aofFolder(opened, { ...OF_REDIS_8, 'aof-base': '1' });
  const { advised, server } = await start({ dir, appendonly: true, 'enable-debug-command': 'yes' });
  expect(await ask(await opened.client(server), 'DEBUG LOADAOF')).toBe('+OK');
  expect(advised()).toEqual(['8.12.1']);
});

test.each(['disabled', 'swapdb'])('a full sync gives it (repl-diskless-load %s)', async (mode) => {
  const { port } = await masterWith(opened, OF_REDIS_8);
  const options = {
    dir: opened.folder(),
    replicaof: `127.0.0.1 ${port}`,
    'repl-diskless-load': mode,
  };
  const { advised, lines } = await start(options);
  await until(() => lines.some((line) => line.includes('Finished with success')));
  expect(advised()).toEqual(['8.12.1']);
});
