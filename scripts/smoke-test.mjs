/**
 * Checks that a packed package works on this platform: `node scripts/smoke-test.mjs TARBALL`.
 *
 * It installs the tarball into a new project, and uses the library and `respd run`. The server must complete a
 * BGSAVE, load the saved key after a restart, and lock its AOF. The script needs only Node.js and the npm
 * packages, so CI can run it on macOS and Windows.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { spawnSync } from 'cross-spawn';
import { Redis } from 'ioredis';

const HOST = '127.0.0.1';
/** The server is killed after this time, which fails whatever step is waiting for it. */
const TIMEOUT_MS = 60_000;
const PROGRAM = `
  import { createServer, spawnServer } from 'respd';
  for (const start of [createServer, spawnServer]) {
    const server = await start();
    console.log(await server.call('PING'));
    await server.close();
  }`;

assert.equal(process.argv.length, 3, 'Usage: node scripts/smoke-test.mjs TARBALL');
const dir = mkdtempSync(join(tmpdir(), 'respd-smoke-'));
const MAIN = join(dir, 'node_modules', 'respd', 'bin', 'respd.cjs');
try {
  writeFileSync(join(dir, 'package.json'), '{}');
  writeFileSync(join(dir, 'program.mjs'), PROGRAM);
  run('npm', 'install', resolve(process.argv[2]));
  assert.equal(run('node', 'program.mjs'), 'PONG\nPONG');
  assert.match(
    run('npx', '--no', '--', 'respd', 'run', '--', 'node', '-p', 'process.env.REDIS_URL'),
    /^redis:/,
  );
  await withServer(async (redis) => {
    assert.equal(await redis.ping(), 'PONG');
    await redis.set('key', 'value');
    await redis.bgsave();
    while ((await redis.info('persistence')).includes('rdb_bgsave_in_progress:1')) await sleep(20);
    assert.match(await redis.info('persistence'), /rdb_last_bgsave_status:ok/);
  });
  await withServer(async (redis) => assert.equal(await redis.get('key'), 'value'));
  await checkAofLock();
  console.log(`Smoke test passed on ${process.platform}, Node.js ${process.version}.`);
} finally {
  rmSync(dir, { recursive: true, force: true });
}

/** Runs a program in the project. @returns its output */
function run(program, ...args) {
  const options = {
    cwd: dir,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: TIMEOUT_MS,
  };
  const { error, status, stdout } = spawnSync(program, args, options);
  assert.equal(status, 0, error ?? `${program} failed: ${stdout}`);
  return stdout.trim();
}

/** A second server is refused without the wait for a lease, and kill -9 of the first frees the AOF. */
async function checkAofLock() {
  const holder = await startServer('--appendonly', 'yes');
  const killed = once(holder, 'exit');
  try {
    await untilReady(holder);
    const rival = await startServer('--appendonly', 'yes');
    const output = Buffer.concat(await rival.stdout.toArray()).toString();
    assert.match(output, /in use by another server/);
    assert.doesNotMatch(output, /lease/);
  } finally {
    holder.kill('SIGKILL');
    await killed;
  }
  assert.match(
    readFileSync(join(dir, 'appendonlydir', 'appendonly.aof.lock'), 'latin1'),
    / flock /,
  );
  await withServer(
    async (redis) => assert.equal(await redis.get('key'), 'value'),
    '--appendonly',
    'yes',
  );
}

/** @returns the child process, with its `port` */
async function startServer(...more) {
  const port = await freePort();
  const args = [MAIN, '--bind', HOST, '--port', String(port), '--dir', dir, '--save', '', ...more];
  const server = spawn(process.execPath, args, {
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  return Object.assign(server, { port });
}

/** Starts a server, passes a client to `use`, and stops the server without saving. */
async function withServer(use, ...args) {
  const server = await startServer(...args);
  const exited = once(server, 'exit');
  try {
    await untilReady(server);
    const redis = new Redis({ host: HOST, port: server.port, retryStrategy: null });
    await use(redis);
    // Windows has no SIGTERM. SHUTDOWN closes the connection without a reply.
    await redis.shutdown('NOSAVE').catch(() => {});
    assert.deepEqual(await exited, [0, null]);
  } finally {
    server.kill('SIGKILL');
    await exited;
  }
}

/** Also copies the server log to standard output. */
function untilReady(server) {
  return new Promise((resolve, reject) => {
    createInterface({ input: server.stdout })
      .on('line', (line) => {
        console.log(line);
        if (line.includes('Ready to accept connections')) resolve();
      })
      .on('close', () => reject(new Error('The server exited before it was ready.')));
  });
}

async function freePort() {
  const probe = createServer().listen(0, HOST);
  await once(probe, 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  return port;
}
