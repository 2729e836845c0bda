/** The library's speed goals. Each takes the best of several rounds: compilation and garbage collection only add time. */
import { expect, test } from 'vitest';
import { createCluster, createGroup, createSentinels, createServer } from '../../src/index.js';
import { cpuMs } from '../support/work-time.js';

/** CPU time plus time spent waiting for timers and I/O: elapsed time without waits for a core. */
const spentMs = () => cpuMs() + performance.eventLoopUtilization().idle;

test.each([createServer, createCluster, createGroup, createSentinels])(
  'advance() of $name takes under 50 ms of CPU for a year',
  async (create) => {
    await using subject = await create({ clock: 'manual' });
    const times: number[] = [];
    while (times.length < 5) {
      const begin = cpuMs();
      await subject.advance(365 * 86_400_000);
      times.push(cpuMs() - begin);
    }
    expect(Math.min(...times)).toBeLessThan(50);
  },
);

test('a cluster of 3 + 3 is ready in 300 ms', async () => {
  const times: number[] = [];
  while (times.length < 10) {
    const begin = spentMs();
    const cluster = await createCluster({ masters: 3, replicas: 1 });
    times.push(spentMs() - begin);
    await cluster.close();
  }
  expect(Math.min(...times)).toBeLessThan(300);
});
