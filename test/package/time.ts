/** Manual clocks and deployments from the packed package: their speed, and how they behave with little CPU. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { folder, run, write } from './project.js';

test.each(['createServer', 'createCluster', 'createSentinels'])(
  'advance() of %s takes under 50 ms of CPU for a year',
  (create) => {
    write(
      'year.mjs',
      `import { ${create} } from 'respd';
      const subject = await ${create}({ clock: 'manual' });
      for (let i = 0; i < 5; i++) {
        const begin = process.cpuUsage();
        await subject.advance(365 * 86_400_000);
        const { user, system } = process.cpuUsage(begin);
        console.log(String((user + system) / 1000));
      }
      await subject.close();`,
    );
    const times = run('node', 'year.mjs').trim().split('\n').map(Number);
    // V8's compiler threads can only add to the time.
    expect(Math.min(...times)).toBeLessThan(50);
  },
);

test.runIf(process.platform !== 'win32')(
  'deployments with TLS and ACL users start and fail over on a sixth of a core',
  async () => {
    write(
      'busy.mjs',
      `import { notEqual } from 'node:assert';
      import { createCluster, createSentinels } from 'respd';
      for (const clock of ['real', 'manual']) {
        for (const create of [createCluster, createSentinels]) {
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
