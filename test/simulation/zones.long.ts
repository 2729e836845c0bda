/** The repair of large clusters, in simulated time. */
import { expect, it } from 'vitest';
import { zoneRepair } from './cluster/states/zone.js';

it.each([
  [50, 2000, 20],
  [50, 15_000, 20],
  [200, 2000, 2],
])('%i nodes repair a zone within 2.5 timeouts of %i ms, with %i seeds', (nodes, ms, seeds) => {
  for (let seed = 1; seed <= seeds; seed++) {
    const { logLines, timeouts } = zoneRepair(nodes, ms, seed);
    expect(timeouts).toBeLessThan(2.5);
    expect(logLines).toBeLessThan(2 * nodes);
  }
});
