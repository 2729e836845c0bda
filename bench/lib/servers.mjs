/**
 * Starts the servers under test, each in its own temporary directory, and stops them however the
 * benchmark ends (normally, with an error, or by Ctrl-C).
 *
 * All run without save points, and otherwise with their defaults. rivals.mjs chooses the
 * redis-server. RESPD overrides respd's command line, and is split at spaces.
 */
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { ask } from './wire.mjs';

const START_TIMEOUT_MS = 180_000;
const STOP_TIMEOUT_MS = 20_000;
/** Time for a server to finish the background work that follows its startup or first requests. */
export const SETTLE_MS = 2000;
/** Enough data to trigger respd's JIT warm-up. */
const FIRST_BYTES = 1024 * 1024;
const POLL_MS = 5;
const MAX_KEPT_OUTPUT_CHARS = 16 * 1024;
const MAIN_FILE = fileURLToPath(new URL('../../dist/main.js', import.meta.url));

/**
 * @typedef {object} BenchServer
 * @property {string} name
 * @property {number} port
 * @property {number} pid of the server itself, even where a wrapper started it
 * @property {import('node:child_process').ChildProcess} child
 * @property {{ text: string }} output the end of what it has printed
 * @property {() => Promise<void>} stop
 */

/** The command line of respd. */
export function respdCommand() {
  return process.env.RESPD?.split(' ').filter(Boolean) ?? [process.execPath, MAIN_FILE];
}

/** The command line of redis-server. */
export function redisCommand() {
  return [process.env.REDIS_SERVER || 'redis-server'];
}

/**
 * Selects the redis-server for all following measurements.
 * @param {string} program
 */
export function compareWith(program) {
  process.env.REDIS_SERVER = program;
}

/** A server's name and version, from `--version`. */
export function redisVersion(program = redisCommand()[0]) {
  const text = execFileSync(program, ['--version'], { encoding: 'utf8' });
  return `${basename(program)} ${/v=(\S+)/.exec(text)?.[1] ?? text.trim()}`;
}

/** The command line of the minimal Node.js server (bare-server.mjs). */
export function bareCommand() {
  return [process.execPath, fileURLToPath(new URL('./bare-server.mjs', import.meta.url))];
}

/** @returns {Promise<number>} a loopback TCP port that was free a moment ago */
export function freePort() {
  return new Promise((resolve, reject) => {
    const probe = createServer();
    probe.once('error', reject);
    probe.listen(0, '127.0.0.1', () => {
      const address = probe.address();
      const port = typeof address === 'object' && address !== null ? address.port : 0;
      probe.close(() => resolve(port));
    });
  });
}

/** @param {number} count @returns {Promise<number[]>} different ones */
export async function freePorts(count) {
  /** @type {Set<number>} */
  const ports = new Set();
  while (ports.size < count) ports.add(await freePort());
  return [...ports];
}

/** Cleanup functions to run at exit. Each removes itself once it has run. */
/** @type {Set<() => void>} */
const cleanups = new Set();

function cleanUpNow() {
  for (const cleanup of cleanups) cleanup();
}

/** Ensures that no server outlives this process. Call it once, before starting any server. */
export function cleanUpAtEnd() {
  process.once('exit', cleanUpNow);
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    process.once(signal, () => process.exit(130));
  }
}

/**
 * @param {string} name for the reports
 * @param {string[]} command
 * @param {import('node:child_process').SpawnOptions & { port?: number }} [options]
 * @returns {Promise<BenchServer>}
 */
export async function startServer(name, command, { port: given, ...options } = {}) {
  const port = given ?? (await freePort());
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-'));
  const args = [...command.slice(1), '--port', String(port), '--save', ''];
  const stdio = /** @type {const} */ (['ignore', 'pipe', 'pipe']);
  const child = spawn(command[0], args, { cwd: dir, stdio: [...stdio], ...options });
  /** @type {{ text: string }} */
  const output = { text: '' };
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (chunk) => {
      output.text = (output.text + chunk).slice(-MAX_KEPT_OUTPUT_CHARS);
    });
  }
  child.once('error', (error) => {
    output.text += error;
  });
  let pid = child.pid ?? -1;
  const cleanup = () => {
    if (!hasEnded(child)) {
      child.kill('SIGKILL');
      if (pid !== child.pid) tryKill(pid, 'SIGKILL');
    }
    rmSync(dir, { recursive: true, force: true });
    cleanups.delete(cleanup);
  };
  cleanups.add(cleanup);

  await untilUp(name, port, child, output);
  const info = await ask(port, ['INFO', 'server']);
  pid = Number(/process_id:(\d+)/.exec(info)?.[1] ?? pid);
  return {
    name,
    port,
    pid,
    child,
    output,
    async stop() {
      if (!hasEnded(child)) tryKill(pid, 'SIGTERM');
      const deadline = Date.now() + STOP_TIMEOUT_MS;
      while (!hasEnded(child) && Date.now() < deadline) await sleep(POLL_MS);
      cleanup();
    },
  };
}

/**
 * Triggers a server's one-time warm-up, and waits for it to finish.
 * @param {BenchServer} server
 */
export async function bringIntoUse({ port }) {
  await ask(port, ['SETRANGE', 'warm-up', String(FIRST_BYTES), 'x']);
  await sleep(SETTLE_MS);
  await ask(port, ['DEL', 'warm-up']);
}

/** @param {import('node:child_process').ChildProcess} child */
function hasEnded(child) {
  return child.pid === undefined || child.exitCode !== null || child.signalCode !== null;
}

/** @param {number} pid @param {NodeJS.Signals} signal */
function tryKill(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

/**
 * @param {string} name
 * @param {number} port
 * @param {import('node:child_process').ChildProcess} child
 * @param {{ text: string }} output
 */
async function untilUp(name, port, child, output) {
  const deadline = Date.now() + START_TIMEOUT_MS;
  while (Date.now() < deadline && !hasEnded(child)) {
    const reply = await ask(port, ['PING']).catch(() => '');
    if (reply.startsWith('+PONG')) return;
    await sleep(POLL_MS);
  }
  const what = hasEnded(child) ? 'exited during startup' : 'did not answer PING';
  throw new Error(`${name} (${child.spawnargs.join(' ')}) ${what}. Its output:\n${output.text}`);
}
