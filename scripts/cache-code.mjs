/** Build step: starts a server once and writes V8's code cache for its chunk (src/platform/code-cache.ts). */
import { readdirSync } from 'node:fs';
import { createRequire } from 'node:module';
import { writeCache } from '../build/platform/code-cache.js';

const require = createRequire(import.meta.url);
const chunk = readdirSync('dist').find((name) => /^server-\w+\.cjs$/.test(name));

await writeCache(require.resolve(`../dist/${chunk}`), async () => {
  try {
    const server = await require('../dist/index.cjs').createServer({ data: { key: 'value' } });
    await server.close();
  } catch (error) {
    // Some build sandboxes forbid listening on a socket. Most of the startup code has run by then.
    if (error.name !== 'ListenError') throw error;
  }
});
