/** The heap limit that the entrypoint derives from the container's cgroup. Mounting a cgroup layout needs root. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { CGROUP_LAYOUTS, LIMIT_MB } from '../server/config/cgroup-layouts.js';
import { Opened } from '../support/opened.js';
import { lacks } from '../support/requirements.js';
import { execFileSync } from '../support/run-sync.js';
import { ENTRYPOINT, ROOT_NAMESPACES } from './image.js';

const opened = new Opened();

describe.skipIf(lacks(ROOT_NAMESPACES))("the entrypoint's heap limit", () => {
  test.each(CGROUP_LAYOUTS)('follows a limit of cgroup %s', (_, groups, files) => {
    const cwd = opened.folder();
    writeFileSync(join(cwd, 'groups'), groups);
    for (const [name, text] of Object.entries(files)) {
      const path = join(cwd, 'cgroup', name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    const script =
      'mount --bind cgroup /sys/fs/cgroup && mount --bind groups /proc/$$/cgroup && exec "$0" printenv NODE_OPTIONS';
    const options = execFileSync('unshare', ['--mount', 'sh', '-c', script, ENTRYPOINT], {
      cwd,
      encoding: 'utf8',
      env: { PATH: process.env['PATH'] },
    });
    expect(options).toBe(`--max-old-space-size=${LIMIT_MB}\n`);
  });
});
