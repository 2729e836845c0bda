/**
 * What faults do to Redis, to Redis with `WAIT 1`, and to a synchronous group, each under its own Sentinels.
 * The measurement is two tests of test/partitions/failover.long.ts.
 */
import { runPartitionTests } from './partition-tests.mjs';
import { median, thousands } from './report.mjs';

const GROUP = 'a group under the Sentinels of respd';
const REDIS = 'Redis 8.8 under its own Sentinels';
/** Redis has no coordinated failover. */
const SHARED_FAULTS = '^(?!coordinated)';

/**
 * @typedef {object} Outcome what one client saw of one fault
 * @property {string} client
 * @property {string} fault
 * @property {number} lost
 * @property {number} gapMs the longest time between two acknowledged writes
 */

/**
 * @param {number} seed
 * @returns {Promise<Outcome[][] | undefined>} those of Redis, of Redis with WAIT and of the group; or
 *   undefined if the tests were skipped, for lack of a network namespace
 */
export async function measureFaults(seed) {
  const env = { SENTINEL_SEED: `${seed}`, SENTINEL_FAULTS: SHARED_FAULTS };
  /** @type {{ fullName: string, meta: { outcomes?: Outcome[] } }[]} */
  const tests = await runPartitionTests(
    ['test/partitions/failover', '-t', `${GROUP}|${REDIS}`],
    env,
  );
  /** @param {string} title @param {string} name */
  const of = (title, name) => {
    const outcomes = tests.find(({ fullName }) => fullName.includes(title))?.meta.outcomes ?? [];
    return outcomes.filter(({ client }) => client === name);
  };
  const columns = [of(REDIS, 'probe'), of(REDIS, 'probe+WAIT'), of(GROUP, 'probe')];
  return columns[0].length > 0 ? columns : undefined;
}

/** @param {number} ms */
const seconds = (ms) => `${(ms / 1000).toFixed(1)} s`;

/**
 * A row for each fault, and then the totals.
 * @param {Outcome[][]} columns
 */
export function faultRows(columns) {
  /** @param {string} title @param {(outcomes: Outcome[]) => string} cell */
  const row = (title, cell) => [title, ...columns.map(cell)];
  /** @param {Outcome} outcome */
  const cell = ({ gapMs, lost }) =>
    `${lost > 0 ? `${thousands(lost)} lost, ` : ''}${seconds(gapMs)}`;
  /** @param {Outcome[]} outcomes */
  const masterGaps = (outcomes) =>
    outcomes.filter(({ fault }) => fault.startsWith('master')).map(({ gapMs }) => gapMs);
  return [
    ...columns[0].map(({ fault }, i) => row(fault, (outcomes) => cell(outcomes[i]))).sort(),
    row(
      'Faults that lost writes',
      (all) => `${all.filter(({ lost }) => lost > 0).length} of ${all.length}`,
    ),
    row('Acknowledged writes lost', (all) =>
      thousands(all.reduce((sum, { lost }) => sum + lost, 0)),
    ),
    row("Median time without service in a master's fault", (all) =>
      seconds(median(masterGaps(all))),
    ),
  ];
}
