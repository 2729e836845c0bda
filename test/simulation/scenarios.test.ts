// @slow
/** The first seeds of every scenario. The long suite runs more, and `npm run simulate` any number. */
import { expect, it } from 'vitest';
import { definitions } from './cluster/definitions/scenario.js';
import {
  clusterHandovers,
  clusterReplicas,
  clusterRestarts,
  clusterServers,
} from './cluster/servers/scenario.js';
import { clusterStates } from './cluster/states/scenario.js';
import { election } from './group/election.js';
import { group } from './group/scenario.js';
import { sentinelGroup } from './group/under-sentinel.js';
import { persistence } from './persistence/scenario.js';
import { replication } from './replication/scenario.js';
import { runSeeds } from './run-seeds.js';
import type { Scenario } from './scenario.js';
import { sentinels } from './sentinel/scenario.js';
import { sentinelForced, sentinelServers } from './sentinel/servers/scenario.js';

function holds<Victim>(scenario: Scenario<Victim>, seeds: number): void {
  it(`${scenario.name} violates no invariant in seeds 1 to ${seeds}`, async () => {
    const { counts, failure } = await runSeeds(scenario, 1, seeds);
    expect(failure).toBeUndefined();
    expect(Object.values(counts).some((count) => count > 0)).toBe(true);
  });
}

holds(persistence, 5);
holds(replication, 5);
holds(group, 16);
holds(election, 6);
holds(clusterStates, 50);
holds(clusterServers, 4);
holds(clusterHandovers, 4);
holds(clusterRestarts, 1);
holds(clusterReplicas, 1);
holds(definitions, 6);
holds(sentinels, 50);
holds(sentinelServers, 2);
holds(sentinelForced, 2);
holds(sentinelGroup, 1);
