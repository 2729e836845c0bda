/** Persistence, replication and groups with many seeds, with the seeds that have found bugs, and with planted bugs. */

import { describe, expect, it } from 'vitest';
import type { Fault } from './faults.js';
import { election } from './group/election.js';
import { group } from './group/scenario.js';
import { persistence } from './persistence/scenario.js';
import { replication } from './replication/scenario.js';
import { runSeeds } from './run-seeds.js';
import { runScenario } from './scenario.js';
import { shorten } from './shorten.js';

describe.each([
  { scenario: persistence, name: persistence.name, first: 8 },
  { scenario: replication, name: replication.name, first: 5 },
])('The simulation of $name', ({ scenario, first }) => {
  it('violates no invariant in its first seeds, which exercise every counted event', async () => {
    const { counts, failure } = await runSeeds(scenario, 1, first);
    expect(failure).toBeUndefined();
    expect(Object.values(counts).every((count) => count > 0)).toBe(true);
  });

  it('violates no invariant up to seed 100', async () => {
    expect((await runSeeds(scenario, first + 1, 100)).failure).toBeUndefined();
  });

  it('is deterministic for a seed', async () => {
    expect(await runScenario(scenario, 1)).toEqual(await runScenario(scenario, 1));
  });

  it.each(Object.entries(scenario.bugs))('finds the planted bug %s', async (_, bug) => {
    expect((await runSeeds(scenario, 1, 100, bug)).failure).toBeDefined();
  });
});

it.each([1458, 2241])(
  'A replica that died while its AOF was being enabled can restart: seed %i',
  async (seed) => {
    expect((await runSeeds(replication, seed, seed)).failure).toBeUndefined();
  },
);

it.each([group, election])(
  'The scenario $name violates no rule in seeds that exercise every counted event',
  async (scenario) => {
    const { counts, failure } = await runSeeds(scenario, 1, 300);
    expect(failure).toBeUndefined();
    expect(Object.keys(counts).filter((name) => counts[name] === 0)).toEqual([]);
  },
);

it('A failure is shrunk to the faults that cause it', async () => {
  const options = { bug: persistence.bugs['noSync'] };
  const size = 0.5;
  const all: Fault[] = [
    { kind: 'cut', atMs: 100, forMs: 50, a: 0, b: 2, size },
    { kind: 'kill', atMs: 300, forMs: 10, a: 1, b: 0, size },
    { kind: 'power', atMs: 5500, forMs: 10, a: 0, b: 1, size },
    { kind: 'sleep', atMs: 5600, forMs: 20, a: 1, b: 0, size },
  ];
  const outcome = await runScenario(persistence, 1, { ...options, faults: all });
  const { faults } = await shorten(persistence, 1, all, outcome, options);
  expect(faults).toEqual([{ ...all[2], forMs: 1 }]);
});
