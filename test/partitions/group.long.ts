/**
 * Three servers without Sentinel, under the faults of nemesis.ts, with the workloads and checks of
 * test/linearizability. GROUP_SEED chooses the faults, and GROUP_FAULTS is their number for the
 * durable group. A weaker group gets half as many.
 */
import { describe, expect, onTestFailed, test } from 'vitest';
import { Random } from '../differential/random.js';
import type { Report } from '../linearizability/report.js';
import { Opened } from '../support/opened.js';
import { lacksSuccessors, successorProgram } from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import { Clients } from './clients.js';
import { type Fault, INTERRUPTIONS, isOutage, Nemesis, OUTAGES, SINGLE_FAULTS } from './nemesis.js';
import { PRIVATE_NETWORK } from './network.js';
import { Rig, SERVER_LINES } from './rig.js';

const opened = new Opened();

const SEED = Number(process.env.GROUP_SEED ?? 1);
const ASYNCHRONOUS_FAULTS = 12;
/** About a quarter are outages. */
const DURABLE_FAULTS = [...SINGLE_FAULTS, ...SINGLE_FAULTS, ...OUTAGES];
const GROUP_FAULTS = Number(process.env.GROUP_FAULTS ?? DURABLE_FAULTS.length);
const GROUP_TIMEOUT_MS = 300_000 + GROUP_FAULTS * 10_000;
const LINES = [...SERVER_LINES, 'repl-timeout 2', 'repl-ping-replica-period 1'];
const FAILOVERS = 0.7;

interface Setup {
  /** The chance that the operator promotes a member during a fault. */
  readonly failovers: number;
  readonly faults?: readonly Fault[];
  readonly count?: number;
  readonly seed?: number;
  readonly program?: readonly string[];
  readonly lines?: (seat: number) => string[];
}

async function run(setup: Setup): Promise<Report[]> {
  const { failovers, program, lines } = setup;
  const { faults = INTERRUPTIONS, count = ASYNCHRONOUS_FAULTS, seed = SEED } = setup;
  const rig = await Rig.open(opened, []);
  for (const seat of [1, 2, 3]) rig.add([...LINES, ...(lines?.(seat) ?? [])], program);
  await Promise.all(rig.hosts.map((host) => host.start()));
  const random = new Random(seed);
  // Each round has every kind of fault.
  const plan: Fault[] = [];
  while (plan.length < count) plan.push(...random.shuffled(faults));
  plan.length = count;
  const nemesis = new Nemesis(rig, random, failovers);
  onTestFailed(() => console.log(nemesis.events.join('\n')));
  await nemesis.recover(2);
  const clients = await Clients.start(opened, rig, seed);
  await clients.served();
  for (const fault of plan) await nemesis.apply(fault);
  await nemesis.recover(2);
  await clients.served();
  const reports = await clients.check(nemesis.master);
  const acknowledged = reports.reduce((sum, report) => sum + report.acknowledged, 0);
  const total = `${lostIn(reports)} of ${acknowledged} acknowledged writes lost`;
  const outages = `${plan.filter(isOutage).length} of them on two or three members`;
  console.log(`Seed ${seed}, ${count} faults, ${outages}: ${total}\n${reports.join('\n')}`);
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

describe.skipIf(lacks(PRIVATE_NETWORK))(
  'a synchronous group',
  { timeout: GROUP_TIMEOUT_MS },
  () => {
    const member = (seat: number) => [
      `synchronous-group orders ${seat} 3`,
      'synchronous-timeout 1000',
    ];

    test('is linearizable under every fault, with its defaults', async () => {
      const setup = { faults: DURABLE_FAULTS, count: GROUP_FAULTS, lines: member };
      expectNoAnomaly(await run({ ...setup, failovers: FAILOVERS }));
    });

    test('is linearizable under faults of one member, with weaker settings', async () => {
      const lines = (seat: number) => [
        ...member(seat),
        seat === 2 ? 'appendfsync everysec' : 'appendonly no',
      ];
      const setup = { faults: SINGLE_FAULTS, count: Math.ceil(GROUP_FAULTS / 2), lines };
      expectNoAnomaly(await run({ ...setup, failovers: FAILOVERS, seed: SEED + 1 }));
    });
  },
);
