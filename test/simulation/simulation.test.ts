/** Runs the first seeds of each simulation, and checks that planted bugs are detected. */

import { describe, expect, it } from 'vitest';
import { clusterServers } from './cluster/servers/scenario.js';
import { clusterStates } from './cluster/states/scenario.js';
import type { Fault } from './faults.js';
import { persistence } from './persistence/scenario.js';
import { replication } from './replication/scenario.js';
import { runSeeds } from './run-seeds.js';
import { runScenario } from './scenario.js';
import { sentinels } from './sentinel/scenario.js';
import { shorten } from './shorten.js';

/** A long timeout for busy machines. */
const PATIENCE = { timeout: 300_000 };

describe.each([
  { scenario: persistence, name: persistence.name, seeds: 8 },
  { scenario: replication, name: replication.name, seeds: 5 },
])('The simulation of $name', PATIENCE, ({ scenario, seeds }) => {
  it('violates no invariant under faults, and exercises every counted event', async () => {
    const { counts, failure } = await runSeeds(scenario, 1, seeds);
    expect(failure).toBeUndefined();
    expect(Object.values(counts).every((count) => count > 0)).toBe(true);
  });

  it('is deterministic for a seed', async () => {
    expect(await runScenario(scenario, 1)).toEqual(await runScenario(scenario, 1));
  });
});

describe('The simulation of a cluster', PATIENCE, () => {
  it('violates no invariant with state machines alone, and is deterministic', async () => {
    expect((await runSeeds(clusterStates, 1, 30)).failure).toBeUndefined();
    expect(await runScenario(clusterStates, 2)).toEqual(await runScenario(clusterStates, 2));
  });

  it('violates no invariant with complete servers', async () => {
    expect((await runSeeds(clusterServers, 1, 1)).failure).toBeUndefined();
  });
});

it('The simulation of Sentinels violates no invariant', PATIENCE, async () => {
  expect((await runSeeds(sentinels, 1, 10)).failure).toBeUndefined();
});

it.each(Object.entries(persistence.bugs))(
  'A planted bug is found: %s',
  PATIENCE,
  async (_, bug) => {
    const { failure } = await runSeeds(persistence, 1, 10, bug);
    expect(failure).toBeDefined();
  },
);

it('A failure is shrunk to the faults that cause it', PATIENCE, async () => {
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
