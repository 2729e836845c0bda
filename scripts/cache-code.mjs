/** Part of the build: caches the code that a start runs (src/cli/code-cache.ts). */
import { createRequire } from 'node:module';
import { writeCache } from '../build/cli/code-cache.js';

const require = createRequire(import.meta.url);

await writeCache(require.resolve('../dist/server.cjs'), async () => {
  try {
    const server = await require('../dist/index.cjs').createServer({ data: { key: 'value' } });
    await server.close();
  } catch (error) {
    // Some systems let a build open no socket. What has run so far is most of a start.
    if (error.name !== 'ListenError') throw error;
  }
});
