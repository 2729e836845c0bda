/** `--cluster create` spreads the nodes of each shard over hosts. */
import { expect, test } from 'vitest';
import {
  planShards,
  separateHosts,
  sharedHosts,
} from '../../../src/cli/client/cluster-manager/placement.js';

test.each([
  ['aabbcc', 3, 1],
  ['aaabbb', 3, 1],
  ['aaabbbccc', 3, 2],
  ['aaabbbccdd', 5, 1],
  ['aabbccd', 3, 1],
])('hosts %s with %i masters and %i replicas each', (hosts, masters, replicasEach) => {
  const nodes = [...hosts].map((host) => ({ host }));
  const shards = planShards(nodes, masters, replicasEach);
  separateHosts(shards);
  expect(sharedHosts(shards)).toEqual({ withMaster: 0, withReplica: 0 });
  expect(new Set(shards.flatMap(({ master, replicas }) => [master, ...replicas])).size).toBe(
    nodes.length,
  );
  expect(shards.every(({ replicas }) => replicas.length >= replicasEach)).toBe(true);
  expect([...shards.map(({ firstSlot }) => firstSlot), 16384]).toEqual([
    0,
    ...shards.map(({ lastSlot }) => lastSlot + 1),
  ]);
});
