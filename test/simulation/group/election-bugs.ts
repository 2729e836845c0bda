/** Planted bugs that the simulation must detect. Each breaks one rule of the election in docs/group-design.md. */
import type { Election } from '../../../src/replication/group/election/election.js';
import type { Bug } from '../scenario.js';
import { after, around, type Machine } from './machine.js';

function inElection(patch: (election: Election) => void): Bug<Machine> {
  return ({ server }) => {
    const { groupDirective } = server.replication;
    const patched = new Set<Election | undefined>([undefined]);
    const patchNew = () => {
      if (!patched.has(groupDirective.election)) patch(groupDirective.election!);
      patched.add(groupDirective.election);
    };
    patchNew();
    after(groupDirective, 'applyElection', patchNew);
  };
}

export const electionBugs: Readonly<Record<string, Bug<Machine>>> = {
  /** A member that hears its master supports one that does not. */
  supportsDespiteMaster: inElection(({ roster }) =>
    around(roster, 'heard', (heard, own) => {
      const all = heard(own);
      return all.some(({ hears, isFree }) => isFree && hears.length === 1)
        ? all.filter(({ term }) => term === 0)
        : all;
    }),
  ),
  /** Whoever is heard is taken to hear everybody. */
  oneWayHearing: inElection(({ roster }) =>
    around(roster, 'heard', (heard, own) =>
      heard(own).map((report) => ({
        ...report,
        hears: [1, 2, 3].filter((seat) => seat !== report.seat),
      })),
    ),
  ),
  reportNeverLapses: inElection(({ roster }) => {
    for (const server of roster.servers) {
      around(server, 'tick', (tick) =>
        server['transport'] ? server['transport'].writeOwned(Buffer.from('\n')) : tick(),
      );
    }
  }),
  /** A master whose fsync hangs is as good as any. */
  hungMasterWins: inElection((election) =>
    around(election, 'conditionOf', (conditionOf, plain) => {
      const condition = conditionOf(plain);
      return condition === 'stuck' ? 'ready' : condition;
    }),
  ),
};
