/** Planted bugs that the simulation must detect. */
import type { Bug } from '../../scenario.js';
import type { SearchNode } from './search-node.js';

export const definitionBugs: Readonly<Record<string, Bug<SearchNode>>> = {
  /** What a node does before it joins counts as a change for the whole cluster, to whatever has that name. */
  pastCounts({ cluster }) {
    const { clock, ledger } = cluster.definitions['parts'];
    const adopt = ledger.adopt.bind(ledger);
    ledger.detach = () => {};
    ledger['nextVersion'] = () => Math.max(ledger['lastVersion'] + 1, clock.unixMicros());
    ledger.adopt = (entry) => adopt({ ...entry, identity: undefined });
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
    server.config.initialize('cluster-query-partial-results', true);
  },
};
