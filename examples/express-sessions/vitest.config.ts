import type {} from 'respd/vitest';
import { defineConfig } from 'vitest/config';

export default defineConfig({
  test: {
    globalSetup: 'respd/vitest',
    setupFiles: ['respd/isolate'],
    // The server in production. A command that it lacks fails here too.
    provide: { respd: { emulate: 'redis 7.2' } },
  },
});
