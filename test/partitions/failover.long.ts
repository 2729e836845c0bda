/**
 * Every fault of faults.ts in turn, under each kind of Sentinel, with and without a synchronous group.
 * Service must always return, and a group must lose no write. The times are only printed.
 * bench/lib/fault-table.mjs runs two of these tests by their titles, and reads their `meta`.
 */
import { afterAll, describe, expect, type TestContext, test } from 'vitest';
import { table } from '../../bench/lib/report.mjs';
import { Opened } from '../support/opened.js';
import { lacksSuccessors, RELEASES } from '../support/redis-8-valkey.js';
import { lacks } from '../support/requirements.js';
import type { Write } from './applications.js';
import { auditList } from './audits.js';
import { Deployment, type Setup } from './deployment.js';
import { faultsOf, inTurn, SEED } from './faults.js';
import { PRIVATE_NETWORK } from './network.js';

/** How much later than without a group service may return. */
const GOAL_MS = 2000;
const TIMEOUT_MS = 1_200_000;

/** What one client saw of one fault. */
interface Outcome {
  readonly client: string;
  readonly fault: string;
  readonly lost: number;
  readonly gapMs: number;
  /** The same, if a write that was lost does not count as service. */
  readonly keptGapMs: number;
  readonly hasFailedOver: boolean;
}

const PAIRS = ([undefined, 'REDIS_7_2_SERVER', 'REDIS_8_SERVER'] as const).map((sentinels) => {
  const under = `under the Sentinels of ${sentinels ? RELEASES[sentinels] : 'respd'}`;
  const setup = { sentinels, clients: ['probe'] };
  return {
    under,
    group: { ...setup, title: `a group ${under}`, isGroup: true },
    plain: { ...setup, title: `plain respd ${under}`, isGroup: false },
  };
});

const REDIS: Setup = {
  title: 'Redis 8.8 under its own Sentinels',
  isGroup: false,
  servers: 'REDIS_8_SERVER',
  sentinels: 'REDIS_8_SERVER',
  clients: ['probe', 'probe+WAIT'],
};

const outcomesOf = new Map<Setup, Outcome[]>();

async function run(opened: Opened, context: TestContext, setup: Setup): Promise<Outcome[]> {
  const deployment = await Deployment.start(opened, context, setup);
  const outcomes: Outcome[] = [];
  outcomesOf.set(setup, outcomes);
  Object.assign(context.task.meta, { outcomes });
  const allLost = new Set<Write>();
  for await (const { beganAt, fault, hasFailedOver, master } of inTurn(deployment)) {
    for (const client of deployment.applications.clients) {
      const lost = (await auditList(client, master)).lost.filter((one) => !allLost.has(one));
      for (const write of lost) allLost.add(write);
      outcomes.push({
        client: client.name,
        fault: fault.name,
        lost: lost.length,
        gapMs: client.longestGapMs(beganAt),
        keptGapMs: client.longestGapMs(beganAt, allLost),
        hasFailedOver,
      });
    }
  }
  return outcomes;
}

function cell(outcome: Outcome | undefined): string {
  if (!outcome) return '';
  const { keptGapMs, hasFailedOver, lost } = outcome;
  const notes = `${hasFailedOver ? ' F' : ''}${lost > 0 ? `, ${lost} lost` : ''}`;
  return `${(keptGapMs / 1000).toFixed(1)}${notes}`;
}

function printTimes(): void {
  const rows = faultsOf({ elects: false }).map(({ name, stopsGroup }) => {
    const find = (setup: Setup) => outcomesOf.get(setup)?.find(({ fault }) => fault === name);
    const cells = PAIRS.flatMap((pair) => {
      const [group, plain] = [find(pair.group), find(pair.plain)];
      const isLate = group && plain && !stopsGroup && group.keptGapMs > plain.keptGapMs + GOAL_MS;
      return [`${isLate ? '! ' : ''}${cell(group)}`, cell(plain)];
    });
    return [name, ...cells];
  });
  const head = PAIRS.flatMap(({ group }) => [RELEASES[group.sentinels!] ?? 'respd', 'no group']);
  console.log(
    `Seed ${SEED}. The longest time in seconds between two acknowledged writes that were kept, by ` +
      `the kind of Sentinel.\nF marks a failover, and ! a missed goal.\n${table(['', ...head], rows)}`,
  );
}

describe.skipIf(lacks(PRIVATE_NETWORK))('service returns after every fault', () => {
  afterAll(printTimes);

  for (const setup of [...PAIRS.flatMap(({ group, plain }) => [group, plain]), REDIS]) {
    describe.concurrent(setup.title, { timeout: TIMEOUT_MS }, () => {
      const opened = new Opened();
      const check = test.skipIf(lacksSuccessors(setup.sentinels ? [setup.sentinels] : []));
      check(setup.isGroup ? 'loses no write' : 'loses writes', async (context) => {
        const losses = (await run(opened, context, setup)).filter(({ lost }) => lost > 0);
        if (setup.isGroup) expect(losses).toEqual([]);
        else expect(losses).not.toEqual([]);
      });
    });
  }
});
