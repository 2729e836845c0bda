/** The checks of the group, cluster and Sentinel scenarios find each planted bug. */

import { describe, expect, it, onTestFinished, vi } from 'vitest';
import * as assertions from '../../src/platform/invariant.js';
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
import { runSeeds } from './run-seeds.js';
import type { Scenario } from './scenario.js';
import { sentinels } from './sentinel/scenario.js';
import { sentinelServers } from './sentinel/servers/scenario.js';

function findsBugs<Victim>(scenario: Scenario<Victim>, seeds: number): void {
  describe(scenario.name, () => {
    it.each(Object.entries(scenario.bugs))('finds a planted bug: %s', async (_, bug) => {
      // The server's own assertions would find some bugs first, and leave the scenario's checks untested.
      const spy = vi.spyOn(assertions, 'invariant').mockImplementation(() => void spy.mockClear());
      onTestFinished(() => spy.mockRestore());
      expect((await runSeeds(scenario, 1, seeds, bug)).failure).toMatch(/^([CDS]\d+|WAIT):/);
    });
  });
}

findsBugs(group, 1000);
findsBugs(election, 300);
findsBugs(clusterStates, 5000);
findsBugs(clusterServers, 20);
findsBugs(clusterHandovers, 200);
findsBugs(clusterRestarts, 200);
findsBugs(clusterReplicas, 200);
findsBugs(definitions, 100);
findsBugs(sentinels, 5000);
findsBugs(sentinelServers, 200);
findsBugs(sentinelGroup, 100);
