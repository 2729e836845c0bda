import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';

const opened = new Opened();

test.runIf(process.env.CI || existsSync('/usr/lib/python3/dist-packages/redis'))(
  "Debian's python3-redis works with JSON, search, sketches and time series",
  async () => {
    const { port } = await opened.server();
    const program = fileURLToPath(new URL('python-client.py', import.meta.url));
    const { stdout } = await promisify(execFile)('/usr/bin/python3', [program, `${port}`]);
    expect(stdout).toBe('all is well\n');
  },
);
