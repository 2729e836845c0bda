/**
 * `npm run dev -- [ARGUMENTS]`: runs the server, and rebuilds and restarts it when a file in src changes.
 * `--inspect…` and `--enable-source-maps` go to Node.js, all other arguments to the server.
 *
 *     tsc --watch reports no errors ──> stop the server ──> bundle ──> start the server
 *
 * The server runs from dist, because BGSAVE and I/O threads run scripts that rolldown builds. It is
 * stopped before dist is rewritten, because it loads chunks lazily. After a compile error the old server
 * keeps running.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { watch } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { BUNDLE_STEPS } from './build-steps.mjs';

const TSC = 'node_modules/@typescript/native/bin/tsc';
const NODE_OPTION = /^--(inspect|enable-source-maps)/;
/** A server that cannot save its RDB file refuses SIGTERM, and is killed after this time. */
const STOP_TIMEOUT_MS = 10_000;

const args = process.argv.slice(2);
const children = new Set();
let server;
let compiles = false;
let isStale = false;
let isRestarting = false;
let isQuitting = false;

process.chdir(fileURLToPath(new URL('..', import.meta.url)));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => quit(0));
watchTypeScript();
// tsc sees neither the SIMD kernels nor the web UI's HTML and CSS.
watch('src/datastructs/simd/assembly', rebuild);
watch(
  'src/web/page',
  { recursive: true },
  (_, name) => /\.(html|css|svg)$/.test(name) && rebuild(),
);

function watchTypeScript() {
  const options = [
    '--build',
    'tsconfig.build.json',
    'tsconfig.page.json',
    '--watch',
    '--preserveWatchOutput',
  ];
  const tsc = startNode([TSC, ...options], ['ignore', 'pipe', 'inherit']);
  tsc.on('exit', (code) => quit(code ?? 0));
  createInterface({ input: tsc.stdout }).on('line', (line) => {
    if (line !== '') console.log(line);
    if (/Starting (incremental )?compilation/.test(line)) compiles = false;
    if (!line.includes('Found 0 errors')) return;
    compiles = true;
    rebuild();
  });
}

/** Changes that arrive during a restart cause one more restart. */
async function rebuild() {
  isStale = true;
  if (isRestarting) return;
  isRestarting = true;
  while (isStale && compiles && !isQuitting) {
    isStale = false;
    await stop(server);
    if (isQuitting) break;
    const isBundled = await bundle();
    if (isStale || isQuitting) continue;
    if (isBundled) startServer();
    else console.log('Bundling failed. Waiting for changes.');
  }
  isRestarting = false;
}

async function bundle() {
  for (const step of BUNDLE_STEPS) {
    const [code] = await once(startNode(step.args, ['ignore', 'ignore', 'inherit']), 'exit');
    if (code !== 0) return false;
  }
  return true;
}

function startServer() {
  const nodeOptions = args.filter((arg) => NODE_OPTION.test(arg));
  const serverArgs = args.filter((arg) => !NODE_OPTION.test(arg));
  server = startNode([...nodeOptions, 'dist/main.js', ...serverArgs], 'inherit');
  server.on('exit', (code, signal) => {
    if (isRestarting || isQuitting) return;
    console.log(`The server exited (${signal ?? `code ${code}`}). Waiting for changes.`);
  });
}

function startNode(nodeArgs, stdio) {
  const child = spawn(process.execPath, nodeArgs, { stdio });
  children.add(child);
  return child.on('exit', () => children.delete(child));
}

async function stop(child) {
  if (!children.has(child)) return;
  const timeout = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
  child.kill('SIGTERM');
  await once(child, 'exit');
  clearTimeout(timeout);
}

async function quit(code) {
  if (isQuitting) return;
  isQuitting = true;
  await Promise.all([...children].map(stop));
  process.exit(code);
}
