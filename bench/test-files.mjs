/**
 * Measures what a server adds to one test file: a new process imports ioredis, gets a server, and sends 1,000
 * commands. The figure is the CPU time of that process and of the server. Also times `respd run -- true`.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { freePort, redisCommand, respdCommand, startServer } from './lib/servers.mjs';

const ROUNDS = 15;
const FILE = `const { Redis } = await import('ioredis');
  const redis = new Redis(process.env.REDIS_URL);
  for (let i = 0; i < 1000; i++) await redis.set('key:' + i, 'value');
  const { user, system } = process.cpuUsage();
  console.log(String((user + system) / 1000));
  process.exit();`;

export async function benchTestFiles() {
  console.log(`\n## A test file\n\n${machineLine(machine())}\n`);
  const [node, ...respd] = respdCommand();
  const host = spawn(node, [...respd, 'run', '--', 'sh', '-c', 'echo "$RESPD_TEST_SERVER"; cat']);
  const [descriptor] = await once(createInterface(host.stdout), 'line');
  const hostMs = () => cpuTimeNs(Number(host.pid)) / 1e6;
  /** @type {Record<string, () => number | Promise<number>>} */
  const cases = {
    async 'a new redis-server'() {
      const real = await startServer('redis-server', redisCommand());
      const ms =
        fileMs('', { REDIS_URL: `redis://127.0.0.1:${real.port}` }) + cpuTimeNs(real.pid) / 1e6;
      await real.stop();
      return ms;
    },
    'respd/isolate'() {
      const before = hostMs();
      return (
        fileMs("import 'respd/isolate';", { RESPD_TEST_SERVER: descriptor }) + hostMs() - before
      );
    },
    'respd/node-test': () => fileMs("import 'respd/node-test';"),
    createServer: () =>
      fileMs("process.env.REDIS_URL = (await (await import('respd')).createServer()).url;"),
    async 'start until ready, elapsed'() {
      const args = [
        ...respd,
        '--port',
        `${await freePort()}`,
        '--addresses-file',
        '-',
        '--save',
        '',
        // A dump.rdb in the working directory would be loaded, and slow the start down.
        '--dbfilename',
        'absent.rdb',
      ];
      const begin = performance.now();
      const server = spawn(node, args);
      await once(server.stdout, 'data');
      const ms = performance.now() - begin;
      server.kill();
      await once(server, 'exit');
      return ms;
    },
    'respd run -- true, elapsed'() {
      const begin = performance.now();
      execFileSync(node, [...respd, 'run', '--', 'true']);
      return performance.now() - begin;
    },
  };
  const rows = Object.keys(cases).map((name) => ({ name, ms: /** @type {number[]} */ ([]) }));
  for (let round = 0; round < ROUNDS; round++)
    for (const { ms, name } of rows) ms.push(await cases[name]());
  host.stdin.end();
  const cells = rows.map(({ ms, name }) => [name, ms[0].toFixed(0), median(ms).toFixed(0)]);
  console.log(table(['ms', 'first', 'median'], cells));
  const [real, isolated, , , start, run] = rows.map(({ ms }) => median(ms));
  const broken = [];
  if (isolated > real) broken.push('test-files: respd/isolate costs more than a new redis-server');
  if (run > GOALS.library.runToStart * start)
    broken.push(`test-files: respd run takes over ${GOALS.library.runToStart} times a start`);
  return { name: 'test-files', rows, broken };
}

/** @param {string} setup @param {Record<string, string>} [variables] */
function fileMs(setup, variables) {
  const options = { cwd: new URL('..', import.meta.url), env: { ...process.env, ...variables } };
  return Number(
    execFileSync(process.execPath, ['--input-type=module', '-e', setup + FILE], options),
  );
}
