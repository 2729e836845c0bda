/** Bugs to be found, or the simulation is worth nothing. */
import type { Bug } from '../../scenario.js';
import type { ClusterServer } from './cluster-server.js';

export const serverBugs: Readonly<Record<string, Bug<ClusterServer>>> = {
  /** A master writes on while its replica takes over. */
  noPause({ view }) {
    view.outputs.pauseWrites = () => {};
  },

  /** The keys of a lost slot stay. */
  keepsKeys({ view }) {
    view.outputs.dropSlots = () => {};
  },

  /** A replica syncs with whoever answers at its master's address. */
  trustsAddress({ server }) {
    Object.defineProperty(server.replication.link, 'identity', { get: () => undefined, set() {} });
  },

  /** The source of a move writes on while the target takes the slots. */
  noHold({ cluster }) {
    cluster['parts'].routes.hold = () => {};
  },
};
