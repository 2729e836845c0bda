/**
 * A node's view of its cluster, without a network: for tests of nodes.conf and of CLUSTER replies.
 */
import type { ClusterSettings } from '../../src/cluster/state/outside.js';
import { ClusterView } from '../../src/cluster/state/view.js';

export const UNIX_MS = 1_700_000_000_000;

/** @param announced overrides for the addresses and names that the node announces */
export function newView(announced: Partial<ClusterSettings['announced']> = {}): ClusterView {
  let ids = 0;
  const outputs = {
    connect: () => {
      throw new Error('there is no network');
    },
    disconnect: () => {},
    send: () => {},
    save: () => true,
    follow: () => {},
    dropSlots: () => {},
    dropAll: () => {},
    pauseWrites: () => {},
    resumeWrites: () => {},
    changed: () => {},
    log: () => {},
  };
  const facts = {
    offset: 0,
    hasMastersData: false,
    masterSeenMs: undefined,
    hasKeys: () => false,
    keysIn: () => 0,
    random: () => 0.5,
    newId: () => String(++ids).padStart(40, 'a'),
    unixMs: (ms: number) => UNIX_MS + ms,
  };
  const settings: ClusterSettings = {
    nodeTimeoutMs: 15_000,
    manualFailoverTimeoutMs: 5000,
    pingIntervalMs: 0,
    replicaPingPeriodMs: 10_000,
    validityFactor: 10,
    migrationBarrier: 1,
    allowsMigration: true,
    needsFullCoverage: true,
    neverFailsOver: false,
    usesTls: false,
    announced: {
      ip: '',
      port: 7000,
      tlsPort: 0,
      busPort: 17000,
      hostname: '',
      nodeName: '',
      ...announced,
    },
  };
  return new ClusterView(outputs, facts, settings);
}
