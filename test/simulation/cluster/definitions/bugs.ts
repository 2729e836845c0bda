/** Planted bugs that the simulation must detect. */

import { setDirective } from '../../../support/set-directive.js';
import type { Bug } from '../../scenario.js';
import type { SearchNode } from './search-node.js';

export const definitionBugs: Readonly<Record<string, Bug<SearchNode>>> = {
  /** All nodes take each other for members of one cluster, so what a node has done elsewhere counts here. */
  pastCounts({ cluster }) {
    const { ledger } = cluster.definitions['parts'];
    Object.defineProperty(ledger, 'clusterId', { value: 'same' });
  },

  /** Background repair repeats a drop's DD, as on a node that has been restored from a backup. */
  repairDeletes({ cluster }) {
    const { applier } = cluster.definitions['parts'];
    const drop = applier['drop'].bind(applier);
    applier['drop'] = (tombstone) => {
      if (tombstone.deletesKeys) applier.remove(tombstone.name, true);
      drop(tombstone);
    };
  },

  /** A query leaves out the shards that do not answer. */
  skipsShards({ server }) {
    setDirective(server.config, 'cluster-query-partial-results', true);
  },
};
