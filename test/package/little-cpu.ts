/** Deployments from the packed package work with little CPU. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { folder, write } from './project.js';

test.runIf(process.platform !== 'win32')(
  'deployments with TLS and ACL users start and fail over on a sixth of a core',
  async () => {
    write(
      'busy.mjs',
      `import { notEqual } from 'node:assert';
      import { createCluster, createGroup, createSentinels } from 'respd';
      for (const clock of ['real', 'manual']) {
        for (const create of [createCluster, createGroup, createSentinels]) {
          const deployment = await create({ clock, tls: true, user: 'default on >pw ~* &* +@all' });
          const master = deployment.master ?? deployment.masters[0];
          notEqual((await deployment.failover(master)).name, master.name);
          await deployment.close();
        }
      }`,
    );
    const child = spawn('node', [join(folder, 'busy.mjs')], {
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    const errors = child.stderr.toArray();
    const exited = once(child, 'exit');
    while (child.kill('SIGSTOP')) {
      await sleep(50);
      child.kill('SIGCONT');
      await sleep(10);
    }
    expect([(await exited)[0], (await errors).join('')]).toEqual([0, '']);
  },
);
