/** More seeds than the first suite has time for, and the bugs that take long to be found. */

import { expect, it } from 'vitest';
import { persistence } from './persistence/scenario.js';
import { replication } from './replication/scenario.js';
import { runSeeds } from './run-seeds.js';

it.each([persistence, replication])(
  'The $name simulation violates no invariant in 100 seeds',
  async (scenario) => {
    expect((await runSeeds(scenario, 1, 100)).failure).toBeUndefined();
  },
);

it.each([1458, 2241])(
  'A replica that died while its AOF was being enabled can restart: seed %i',
  async (seed) => {
    expect((await runSeeds(replication, seed, seed)).failure).toBeUndefined();
  },
);

it.each(Object.entries(replication.bugs))('A planted bug is found: %s', async (_, bug) => {
  expect((await runSeeds(replication, 1, 30, bug)).failure).toBeDefined();
});
