/** client-output-buffer-limit: hard limits, soft ones, and the class of a client. */
import { describe, expect, test } from 'vitest';
import { ClientFlag } from '../../../src/server/api/client.js';
import {
  type OutputLimit,
  OutputWatch,
  outputLimitOf,
} from '../../../src/server/clients/output-limits.js';

const NONE: OutputLimit = { hardBytes: 0, softBytes: 0, softSeconds: 0 };
const NOW = 1_700_000_000_000;

describe('client-output-buffer-limit', () => {
  test('depends on the client class; a MONITOR client and a master count as normal', () => {
    const normal = { ...NONE };
    const replica = { ...NONE };
    const pubsub = { ...NONE };
    const values = { normal, replica, pubsub };
    const { Master, Monitor, Pubsub, Replica } = ClientFlag;
    expect(outputLimitOf(values, 0)).toBe(normal);
    expect(outputLimitOf(values, Pubsub)).toBe(pubsub);
    expect(outputLimitOf(values, Replica)).toBe(replica);
    expect(outputLimitOf(values, Replica | Monitor)).toBe(normal);
    expect(outputLimitOf(values, Monitor)).toBe(normal);
    expect(outputLimitOf(values, Master)).toBe(normal);
  });

  test('is exceeded as soon as the hard limit is reached', () => {
    const watch = new OutputWatch();
    const limit = { ...NONE, hardBytes: 1000 };
    expect(watch.isExceeded(limit, 999, NOW)).toBe(false);
    expect(watch.isExceeded(limit, 1000, NOW)).toBe(true);
  });

  test("is exceeded after the soft limit's seconds, which restart when the output drops below it", () => {
    const watch = new OutputWatch();
    const limit = { ...NONE, softBytes: 1000, softSeconds: 3 };
    expect(watch.isExceeded(limit, 1000, NOW)).toBe(false);
    expect(watch.isExceeded(limit, 1000, NOW + 3000)).toBe(false);
    expect(watch.isExceeded(limit, 999, NOW + 3001)).toBe(false);
    expect(watch.isExceeded(limit, 5000, NOW + 4000)).toBe(false);
    expect(watch.isExceeded(limit, 5000, NOW + 7001)).toBe(true);
  });

  test('is never lower than the replication backlog size for a replica', () => {
    const watch = new OutputWatch();
    const limit = { ...NONE, hardBytes: 1000 };
    expect(watch.isExceeded(limit, 1500, NOW, 2000)).toBe(false);
    expect(watch.isExceeded(limit, 2000, NOW, 2000)).toBe(true);
  });

  test('of 0 means no limit', () => {
    expect(new OutputWatch().isExceeded(NONE, 1e12, NOW)).toBe(false);
  });
});
