/** Planted bugs that the simulation must detect. */
import type { Bug } from '../../scenario.js';
import type { ClusterServer } from './cluster-server.js';

export const serverBugs: Readonly<Record<string, Bug<ClusterServer>>> = {
  /** A master keeps accepting writes during a manual failover. */
  noPause({ view }) {
    view.outputs.pauseWrites = () => {};
  },

  /** The keys of a lost slot are not deleted. */
  keepsKeys({ view }) {
    view.outputs.dropSlots = () => {};
  },

  /** A replica syncs with any server at its master's address. */
  trustsAddress({ server }) {
    Object.defineProperty(server.replication.link, 'identity', { get: () => undefined, set() {} });
  },

  /** The source of a slot migration keeps accepting writes during the handover. */
  noHold({ cluster }) {
    cluster['parts'].routes.hold = () => {};
  },
};

export const handoverBugs: Readonly<Record<string, Bug<ClusterServer>>> = {
  /** A ballot needs no answers. */
  noMajority({ cluster }) {
    cluster.state.ballots['votersOf'] = () => [];
  },
};

export const replicaBugs: Readonly<Record<string, Bug<ClusterServer>>> = {
  /** The target of a migration does not count the replicas that are down. */
  ignoresAbsent({ cluster }) {
    const parts = cluster.moves['parts'];
    const { view } = cluster.state;
    const present = () => view.all.filter((node) => node.isWorking);
    const partial = Object.create(view, { all: { get: present } });
    cluster.moves['view'] = partial;
    parts.cluster = Object.create(cluster.state, { view: { value: partial } });
  },
};
