/**
 * The time without service when the master is lost: of a group that elects, of Redis under Sentinel and
 * of etcd. The measurement is test/partitions/outages.long.ts.
 */
import { GOALS } from './goals.mjs';
import { NO_NAMESPACE, runPartitionTests } from './partition-tests.mjs';
import { median, table } from './report.mjs';

/**
 * @typedef {object} Outage what one client saw of one fault
 * @property {string} client
 * @property {keyof typeof GOALS.outageMs} fault
 * @property {number} gapMs the longest time between two acknowledged writes
 * @property {number} errors how many of its writes have failed
 * @property {number} timeoutMs the servers' timeout, if this fault makes them wait for it
 */

/** The goals are about these. */
const SURVIVOR = /^respd.*ioredis.*surviving/;

/** @param {number} ms */
const seconds = (ms) => (ms / 1000).toFixed(2);

/** Prints the table. A miss of a goal is only marked. @param {number} rounds */
export async function compareOutages(rounds) {
  console.log(
    `\nSeconds without service when the master is lost: the median of ${rounds}, and the worst.\n`,
  );
  /** @type {{ meta: { outages?: Outage[] } }[]} */
  const tests = await runPartitionTests(['test/partitions/outages'], {
    OUTAGE_ROUNDS: `${rounds}`,
  });
  const outages = tests.flatMap(({ meta }) => meta.outages ?? []);
  const faults = [...new Set(outages.map(({ fault }) => fault))];
  const rows = [...Map.groupBy(outages, ({ client }) => client)].map(([client, own]) => [
    client,
    ...faults.map((fault) => cell(own.filter((outage) => outage.fault === fault))),
  ]);
  console.log(rows.length > 0 ? table(['', ...faults], rows) : NO_NAMESPACE);
  return outages;
}

/** @param {Outage[]} outages of one client and one fault */
function cell(outages) {
  const [{ client, fault, timeoutMs }] = outages;
  const gaps = outages.map(({ gapMs }) => gapMs);
  const errors = outages.reduce((sum, outage) => sum + outage.errors, 0);
  const isLate = SURVIVOR.test(client) && median(gaps) > timeoutMs + GOALS.outageMs[fault];
  const times = `${seconds(median(gaps))}${isLate ? ' !' : ''} (${seconds(Math.max(...gaps))})`;
  return errors > 0 ? `${times}, ${errors} failed` : times;
}
