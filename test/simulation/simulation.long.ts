/** More seeds than the first suite has time for, and the bugs that take long to be found. */

import { expect, it } from 'vitest';
import { persistence } from './persistence/scenario.js';
import { replication } from './replication/scenario.js';
import { runSeeds } from './run-seeds.js';

it.each([persistence, replication])(
  'Nothing is wrong with $name, whatever fails',
  async (scenario) => {
    expect((await runSeeds(scenario, 1, 100)).failure).toBeUndefined();
  },
);

it.each([1458, 2241])('A replica starts that died as its log was switched on: %i', async (seed) => {
  expect((await runSeeds(replication, seed, seed)).failure).toBeUndefined();
});

it.each(Object.entries(replication.bugs))('A planted bug is found: %s', async (_, bug) => {
  expect((await runSeeds(replication, 1, 30, bug)).failure).toBeDefined();
});
