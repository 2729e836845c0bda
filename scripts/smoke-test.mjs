/**
 * Checks that the built server works on this platform: it starts, answers PING, completes a BGSAVE, shuts
 * down, and loads the saved key after a restart. It also checks that the kernel locks an AOF. The script needs only Node.js and the npm packages, so
 * CI can run it on macOS and Windows.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Redis } from 'ioredis';

const MAIN = fileURLToPath(new URL('../dist/main.js', import.meta.url));
const HOST = '127.0.0.1';
/** The server is killed after this time, which fails whatever step is waiting for it. */
const TIMEOUT_MS = 60_000;

const dir = mkdtempSync(join(tmpdir(), 'respd-smoke-'));
try {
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
