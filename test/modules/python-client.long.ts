import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { Opened } from '../support/opened.js';
import { PYTHON_REDIS } from '../support/programs.js';
import { lacks } from '../support/requirements.js';

const opened = new Opened();

test.skipIf(lacks(PYTHON_REDIS))(
  "Debian's python3-redis works with JSON, search, sketches and time series",
  async () => {
    const { port } = await opened.server();
    const program = fileURLToPath(new URL('python-client.py', import.meta.url));
    const { stdout } = await promisify(execFile)('/usr/bin/python3', [program, `${port}`]);
    expect(stdout).toBe('all is well\n');
  },
);
