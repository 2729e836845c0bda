/** The server's own assertions detect planted bugs, and fail the simulation. */
import { expect, it } from 'vitest';
import { InvariantError, invariant } from '../../src/platform/invariant.js';
import { clusterStates } from './cluster/states/scenario.js';
import { replication } from './replication/scenario.js';
import { runSeeds } from './run-seeds.js';
import { runScenario, type Scenario } from './scenario.js';
import { sentinels } from './sentinel/scenario.js';

function trips<Victim>(scenario: Scenario<Victim>, bug: string, rule: string): void {
  it(`${scenario.name}: ${bug} violates "${rule}"`, async () => {
    const { failure } = await runSeeds(scenario, 1, 100, scenario.bugs[bug]);
    expect(failure).toContain(`Invariant violated: ${rule}`);
  });
}

trips(clusterStates, 'voteBeforeSave', 'a vote is saved');
trips(clusterStates, 'noMajority', 'an election is won by a majority');
trips(clusterStates, 'lastClaimWins', 'a claim takes a claimed slot only');
trips(replication, 'promotionKeepsId', "a promotion keeps the master's ID as the secondary");
trips(sentinels, 'twoVotes', 'a Sentinel votes once');
trips(sentinels, 'quorumElects', 'a leader has the votes of a majority');

it('A violation fails the run even if the error is caught', async () => {
  const bug = () => expect(() => invariant(false, 'the rule')).toThrow(InvariantError);
  const { failure } = await runScenario(sentinels, 1, { bug });
  expect(failure).toContain('Invariant violated: the rule');
});
