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
  /** A replica that has missed an import is elected like any other. */
  ignoresImports({ view }) {
    Object.defineProperty(view.facts, 'data', { value: undefined });
  },

  /** A replica notices a missed import only in the replication history in which it was made. */
  comparesOffsetsOnly({ cluster }) {
    Object.defineProperty(cluster['role'], 'masterEpoch', { get: () => Infinity, set() {} });
  },
};
