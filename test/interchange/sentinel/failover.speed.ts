/** The time of a failover by respd's Sentinels, beside Redis's. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { describeWithRedis } from '../../support/real-redis.js';
import type { Kind } from '../../support/tcp-process.js';
import { Installation } from './installation.js';

const opened = new Opened();
const SERVERS: Kind[] = ['respd', 'redis', 'respd'];

describeWithRedis('Sentinels', () => {
  test("have a median failover time within 5% of Redis Sentinel's", async () => {
    const [mixed, real] = await Promise.all(
      [
        ['respd', 'respd', 'redis'],
        ['redis', 'redis', 'redis'],
      ].map(async (sentinels: Kind[]) => {
        const all = await Installation.start(opened, { servers: SERVERS, sentinels });
        const times = (await all.timeFailovers(20)).sort((a, b) => a - b);
        return (times[9] + times[10]) / 2;
      }),
    );
    console.log(
      `From the kill to a write, median: ${mixed.toFixed(0)} ms; with real Sentinels ${real.toFixed(0)} ms`,
    );
    expect(mixed / real).toBeLessThanOrEqual(1.05);
  });
});
