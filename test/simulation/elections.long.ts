/** Cluster and Sentinel with many seeds, and with the seeds that have found bugs. */

import { describe, expect, it } from 'vitest';
import { definitions } from './cluster/definitions/scenario.js';
import {
  clusterHandovers,
  clusterReplicas,
  clusterRestarts,
  clusterServers,
} from './cluster/servers/scenario.js';
import { clusterStates } from './cluster/states/scenario.js';
import type { Fault } from './faults.js';
import { sentinelGroup } from './group/under-sentinel.js';
import { runSeeds } from './run-seeds.js';
import { runScenario, type Scenario } from './scenario.js';
import { sentinels } from './sentinel/scenario.js';
import { sentinelForced, sentinelServers } from './sentinel/servers/scenario.js';

function describeScenario<Victim>(scenario: Scenario<Victim>, seeds: number): void {
  describe(scenario.name, () => {
    it('violates no invariant under faults, and exercises every counted event', async () => {
      const { counts, failure } = await runSeeds(scenario, 1, seeds);
      expect(failure).toBeUndefined();
      expect(Object.entries(counts).filter(([, count]) => count === 0)).toEqual([]);
    });

    it('is deterministic for a seed', async () => {
      expect(await runScenario(scenario, 3)).toEqual(await runScenario(scenario, 3));
    });
  });
}

describeScenario(clusterStates, 500);
describeScenario(clusterServers, 20);
describeScenario(clusterHandovers, 20);
describeScenario(clusterRestarts, 40);
describeScenario(clusterReplicas, 40);
describeScenario(definitions, 100);
describeScenario(sentinels, 500);
describeScenario(sentinelServers, 40);
describeScenario(sentinelForced, 40);
describeScenario(sentinelGroup, 40);

it('The state machines of a cluster are deterministic for another seed', async () => {
  expect(await runScenario(clusterStates, 2)).toEqual(await runScenario(clusterStates, 2));
});

/** A seed's faults depend on the list of kinds. These seeds were found with the shorter one. */
const olderStates: typeof clusterStates = {
  ...clusterStates,
  faultKinds: clusterStates.faultKinds.filter((kind) => !['fill', 'reuse', 'tie'].includes(kind)),
};

it.each([
  [1971, 'a tie with a full disk starts no flood of UPDATEs'],
  [7892, 'another tie with a full disk starts no flood of UPDATEs'],
  [95_045, 'a master learns from third nodes of a slot that moved without a new epoch'],
  [127_042, 'a replica that was paused learns of the last slot of its dead master'],
  [155_968, 'a replica whose disk was full learns of the last slot of its dead master'],
  [319_158, 'a new master re-evaluates the nodes that it had marked PFAIL as a replica'],
  [348_696, 'gossip does not replace the ping that clears a failure'],
])('Seed %i: %s', async (seed) => {
  expect((await runSeeds(olderStates, seed, seed)).failure).toBeUndefined();
});

it.each([
  [252, "a definition's version survives a power failure"],
  [4415, "a newcomer's TEMPORARY index yields to another newcomer's index"],
  [2348, 'a shard is restored from before a migration and a failover'],
  [4042, 'a shard is restored from before a migration and a forced failover'],
])('Seed %i of definitions: %s', async (seed) => {
  expect((await runSeeds(definitions, seed, seed)).failure).toBeUndefined();
});

it.each([
  [97, 'the successor restarts empty before its role is saved'],
  [113, 'an empty former master is the only server left to promote'],
])('Seed %i of sentinel-servers: %s', async (seed) => {
  expect((await runSeeds(sentinelServers, seed, seed)).failure).toBeUndefined();
});

it('A replica that was paused during an import is not elected without the imported keys', async () => {
  const faults: Fault[] = [
    { kind: 'sleep', atMs: 1136, forMs: 10_754, a: 3, b: 1, size: 0.75 },
    { kind: 'reshard', atMs: 6198, forMs: 1, a: 0, b: 2, size: 0.75 },
    { kind: 'sleep', atMs: 11_757, forMs: 3529, a: 0, b: 4, size: 0.5 },
  ];
  const { counts, failure } = await runScenario(clusterServers, 3442, { faults });
  expect(failure).toBeUndefined();
  expect(counts).toMatchObject({ handovers: 0, failovers: 1 });
});

it('A replica that syncs during an import and is then promoted drops the imported keys', async () => {
  expect((await runSeeds(clusterRestarts, 175, 175)).failure).toBeUndefined();
});

it('Confirmed writes survive two migrations through a master without replicas', async () => {
  const faults: Fault[] = [
    { kind: 'split', atMs: 362, forMs: 1, a: 2, b: 3, size: 0.25 },
    { kind: 'isolate', atMs: 3177, forMs: 14_102, a: 4, b: 1, size: 0.64 },
    { kind: 'renumber', atMs: 4461, forMs: 1, a: 1, b: 3, size: 0.7 },
    { kind: 'split', atMs: 11_689, forMs: 1, a: 4, b: 1, size: 0.33 },
  ];
  const { counts, failure } = await runScenario(clusterRestarts, 33, { faults });
  expect(failure).toBeUndefined();
  expect(counts).toMatchObject({ emptyMasters: 1, failovers: 1 });
});
