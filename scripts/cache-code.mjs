/** Build step: runs common requests once, and records V8's bytecode for them (code-cache.cjs). */
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeWords } from '../build/resp/encode-request.js';
import { splitArgs } from '../build/text/quote.js';

/** Long enough for one run of the background tasks. */
const CRON_MS = 120;
/** A smaller chunk compiles about as fast as its cache loads, and the cache would take a disk block. */
const MIN_CHUNK_BYTES = 4096;

const require = createRequire(import.meta.url);
const loader = readdirSync('dist').find((name) => name.startsWith('chunk-loader-'));
const { codeCache } = require(`../dist/${loader}`);
const read = (name) => readFileSync(new URL(name, import.meta.url), 'utf8');
const requests = read('first-requests.txt')
  .split(/\n(?! )|; /)
  .filter((line) => /^\w/.test(line))
  .map((line) => splitArgs(Buffer.from(line)));

// Otherwise the server would record into its own folder when it stops.
process.env.NODE_DISABLE_COMPILE_CACHE = '1';
// Earlier recordings must not enlarge the package.
codeCache.cacheFolder = 'build';
require('../dist/cli.cjs');
require('../dist/thread-host.cjs');
try {
  const server = await require('../dist/index.cjs').createServer({ data: { key: 'value' } });
  const socket = connect(server.port, '127.0.0.1');
  for (const request of requests) {
    socket.write(encodeWords(request));
    const [reply] = await once(socket, 'data');
    if (/^-(ERR|WRONG)/.test(reply)) throw new Error(`${Buffer.concat(request)}: ${reply}`);
  }
  socket.end('GET a\r\nGET b\r\nQUIT\r\n').resume();
  await sleep(CRON_MS);
  await server.close();
} catch (error) {
  // Some build sandboxes forbid sockets. Most of the startup code has run by then.
  if (error.name !== 'ListenError' && error.syscall !== 'connect') throw error;
}
for (const [name, { code }] of codeCache.unsaved)
  if (code.length < MIN_CHUNK_BYTES) codeCache.unsaved.delete(name);
codeCache.save('dist');
process.exit();
