/**
 * Three servers without Sentinel, under the faults of nemesis.ts, with the workloads and checks of
 * test/linearizability. GROUP_SEED chooses the faults.
 */
import { describe, expect, onTestFailed, test } from 'vitest';
import { Random } from '../differential/random.js';
import type { Report } from '../linearizability/report.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import { Clients } from './clients.js';
import { type Fault, INTERRUPTIONS, Nemesis } from './nemesis.js';
import { PRIVATE_NETWORK } from './network.js';
import { Rig, SERVER_LINES } from './rig.js';

const opened = new Opened();

const SEED = Number(process.env.GROUP_SEED ?? 1);
const FAULT_COUNT = 12;
const LINES = [...SERVER_LINES, 'repl-timeout 2', 'repl-ping-replica-period 1'];
const FAILOVERS = 0.7;

interface Setup {
  /** The chance that the operator promotes a member during a fault. */
  readonly failovers: number;
  readonly program?: readonly string[];
}

async function run({ failovers, program }: Setup): Promise<Report[]> {
  const rig = await Rig.open(opened, []);
  while (rig.hosts.length < 3) rig.add(LINES, program);
  await Promise.all(rig.hosts.map((host) => host.start()));
  const random = new Random(SEED);
  // Each round has every kind of fault once.
  const plan: Fault[] = [];
  while (plan.length < FAULT_COUNT) plan.push(...random.shuffled(INTERRUPTIONS));
  const nemesis = new Nemesis(rig, random, failovers);
  onTestFailed(() => console.log(nemesis.events.join('\n')));
  await nemesis.recover(2);
  const clients = await Clients.start(opened, rig, SEED);
  await clients.served();
  for (const fault of plan) await nemesis.apply(fault);
  await nemesis.recover(2);
  await clients.served();
  const reports = await clients.check(nemesis.master);
  const acknowledged = reports.reduce((sum, report) => sum + report.acknowledged, 0);
  const total = `${lostIn(reports)} of ${acknowledged} acknowledged writes lost`;
  console.log(`Seed ${SEED}, ${plan.length} faults: ${total}\n${reports.join('\n')}`);
  return reports;
}

function lostIn(reports: readonly Report[]): number {
  return reports.reduce((sum, { counts }) => sum + counts.lost, 0);
}

function expectNoAnomaly(reports: readonly Report[]): void {
  for (const { acknowledged, examples, name, reads } of reports) {
    expect.soft(examples, name).toEqual({});
    expect.soft(acknowledged, `writes of ${name}`).toBeGreaterThan(0);
    expect.soft(reads, `reads of ${name}`).toBeGreaterThan(1);
  }
}

async function expectLosses(program?: readonly string[]): Promise<void> {
  expect(lostIn(await run({ failovers: FAILOVERS, program }))).toBeGreaterThan(0);
}

describe.skipIf(lacks(PRIVATE_NETWORK))('three servers', () => {
  test('are linearizable while the master stays the same', async () => {
    expectNoAnomaly(await run({ failovers: 0 }));
  });

  test('lose acknowledged writes in failovers', () => expectLosses());

  test.skipIf(lacksSuccessors(['REDIS_8_SERVER']))('of Redis 8.8 lose them too', () =>
    expectLosses([successorProgram('REDIS_8_SERVER')]),
  );
});
