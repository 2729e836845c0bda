/**
 * Runs simulations by hand, for one seed or many. A failure is shrunk and reported.
 *
 *     npm run simulate                                   the first seeds of every scenario
 *     SEEDS=1000-2000 npm run simulate -- persistence    other seeds of one scenario
 *     SEED=30 npm run simulate -- persistence            one seed, traced; FAULTS='[…]' sets its faults
 *     BUG=noFolderSync npm run simulate                  with a planted bug
 *     npm run simulate -- cluster-cost                   the bus's cost per node among 100
 */

import { definitions } from './cluster/definitions/scenario.js';
import {
  clusterHandovers,
  clusterReplicas,
  clusterRestarts,
  clusterServers,
} from './cluster/servers/scenario.js';
import { busCost } from './cluster/states/cost.js';
import { clusterStates } from './cluster/states/scenario.js';
import { zoneRepair } from './cluster/states/zone.js';
import { describeFault, drawFaults, type Fault, machineNames } from './faults.js';
import { election } from './group/election.js';
import { group } from './group/scenario.js';
import { sentinelGroup } from './group/under-sentinel.js';
import { persistence } from './persistence/scenario.js';
import { replication } from './replication/scenario.js';
import { type Bug, type Outcome, runScenario, type Scenario } from './scenario.js';
import { sentinels } from './sentinel/scenario.js';
import { sentinelForced, sentinelServers } from './sentinel/servers/scenario.js';
import { shorten } from './shorten.js';
import { Trace } from './trace.js';

const { BUG = '', FAULTS, SEED, SEEDS = SEED ?? '1-50' } = process.env;
const given = FAULTS === undefined ? undefined : (JSON.parse(FAULTS) as Fault[]);
const [first = 1, last = first] = SEEDS.split('-').map(Number);
const wanted = process.argv.slice(2);

async function explain<Victim>(
  scenario: Scenario<Victim>,
  seed: number,
  outcome: Outcome,
  bug: Bug<Victim> | undefined,
): Promise<void> {
  const all = drawFaults(seed, scenario);
  const { faults, runs } = await shorten(scenario, seed, all, outcome, { bug });
  const trace = new Trace();
  const again = await runScenario(scenario, seed, { bug, faults, trace });
  const names = machineNames(scenario);
  console.log(`\nof ${all.length} faults ${faults.length} are needed (${runs} runs):`);
  for (const fault of faults) console.log(`    ${describeFault(fault, names)}`);
  console.log(JSON.stringify(faults));
  console.log(`\n${trace.story(again.failure ?? '').join('\n')}\n${again.failure}`);
}

async function runSeeds<Victim>(scenario: Scenario<Victim>): Promise<boolean> {
  const began = process.cpuUsage();
  const totals = new Map<string, number>();
  let simulatedMs = 0;
  const bug = scenario.bugs[BUG];
  let events = 0;
  for (let seed = first; seed <= last; seed++) {
    const trace = SEED === undefined ? undefined : new Trace();
    const outcome = await runScenario(scenario, seed, { bug, faults: given, trace });
    simulatedMs += outcome.simulatedMs;
    events += outcome.events;
    for (const [name, count] of Object.entries(outcome.counts)) {
      totals.set(name, (totals.get(name) ?? 0) + count);
    }
    if (trace !== undefined) {
      for (const line of trace.all()) process.stdout.write(`${line}\n`);
      console.log(outcome);
    }
    if (outcome.failure === undefined || trace !== undefined) continue;
    console.log(`${scenario.name}, seed ${seed}: ${outcome.failure}`);
    await explain(scenario, seed, outcome, bug);
    console.log(`\nSEED=${seed} npm run simulate -- ${scenario.name}`);
    return false;
  }
  const { system, user } = process.cpuUsage(began);
  const seconds = (system + user) / 1e6;
  const counts = [...totals].map(([name, count]) => `${count} ${name}`).join(', ');
  console.log(
    `${scenario.name}: seeds ${first} to ${last}, ${Math.round(simulatedMs / 1000)} s in ` +
      `${seconds.toFixed(1)} s of CPU; ${events} events, ${counts}`,
  );
  return true;
}

async function runIfWanted<Victim>(scenario: Scenario<Victim>): Promise<void> {
  if (wanted.length > 0 && !wanted.includes(scenario.name)) return;
  if (!(await runSeeds(scenario))) process.exitCode = 1;
}

await runIfWanted(persistence);
await runIfWanted(replication);
await runIfWanted(group);
await runIfWanted(election);
await runIfWanted(clusterStates);
await runIfWanted(clusterServers);
await runIfWanted(clusterHandovers);
await runIfWanted(clusterRestarts);
await runIfWanted(clusterReplicas);
await runIfWanted(definitions);
await runIfWanted(sentinels);
await runIfWanted(sentinelServers);
await runIfWanted(sentinelForced);
await runIfWanted(sentinelGroup);
if (wanted.includes('cluster-cost')) {
  for (const nodes of (process.env['NODES'] ?? '50,100,200').split(',').map(Number))
    console.table([{ ...busCost(nodes, 15_000), ...zoneRepair(nodes, 15_000, 1) }]);
}
