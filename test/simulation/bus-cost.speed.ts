/** The CPU time of the cluster bus, measured in the simulation. */
import { expect, it } from 'vitest';
import { busCost } from './cluster/states/cost.js';

it('In a cluster of 100 nodes the bus costs each node less than 2% of a core', () => {
  expect(busCost(100, 15_000).corePercent).toBeLessThan(2);
});
