/**
 * Writes the tables and the chart of docs/performance.md from the results of one run (`--docs`).
 * Each function in SECTIONS fills the page between `<!-- name -->` and `<!-- /name -->`.
 */
import { writeFileSync } from 'node:fs';
import { ratioChart } from './chart.mjs';
import { measuredOn, median, table, thousands } from './report.mjs';
import { rewriteSection } from './sections.mjs';

const CHART = new URL('../../docs/performance.svg', import.meta.url);
const MB = 2 ** 20;

/** The benchmarks that the page needs, besides CPU per request. `pauses` lowers the priority of all that follows it. */
export const MANUAL_MODES = [
  'cold',
  'memory',
  'members',
  'full-cache',
  'load',
  'failover',
  'sync',
  'many-keys',
  'tails',
  'pauses',
];

const COMMANDS = 'set get incr lpush lrange_100 hset zadd xadd evalsha multi publish'.split(' ');
const PHASES = {
  idle: 'Idle',
  load: 'Writing keys',
  read: 'Reading keys',
  BGSAVE: 'BGSAVE',
  'sorted set grows': 'Growing a sorted set to 2 million members',
  'UNLINK of both': 'UNLINK of that sorted set and a hash',
  flush: 'FLUSHALL ASYNC',
  expire: 'All keys expire',
};

/**
 * @typedef {{ test: string, depth: number, ratio: number }} SpeedRow
 * @typedef {{ name: string, ping: { worstOwn: number } }} Phase
 * @typedef {Record<'cold' | 'many-keys' | 'tails', { text: string }> & {
 *   speed: { rows: SpeedRow[], machine: Parameters<typeof measuredOn>[0] },
 *   memory: { keys: number, ratio: number, rows: Record<string, number>[] },
 *   members: { rows: [string, ...number[]][] },
 *   'full-cache': { servers: string[], rows: { name: string, values: number[] }[] },
 *   pauses: { phases: Phase[], redisPhases: Phase[] },
 *   load: { rows: { what: string, ours: number, theirs: number, ratio: number }[] },
 *   sync: { runs: Record<string, number>[], perSet: { ours: number, theirs: number } },
 *   failover: { respd: number[], redis: number[] },
 * }} Results
 */

/** @type {Record<string, (results: Results) => string>} */
const SECTIONS = {
  machine: ({ speed }) => measuredOn(speed.machine),
  cpu: cpuTable,
  cold: ({ cold }) => cold.text,
  memory: memoryTable,
  'full-cache': fullCacheTable,
  'many-keys': (results) => results['many-keys'].text,
  tails: ({ tails }) => tails.text,
  pauses: pausesTable,
  load: ({ load }) => comparison(load.rows.map(({ what, ours, theirs }) => [what, ours, theirs])),
  replication: replicationTable,
};

/** @param {{ name: string }[]} list the results of a run */
export function writeManual(list) {
  /** @type {unknown} */
  const byName = Object.fromEntries(list.map((result) => [result.name, result]));
  const results = /** @type {Results} */ (byName);
  const texts = Object.entries(SECTIONS).map(([name, section]) => [name, section(results)]);
  for (const [name, text] of texts) rewriteSection('performance.md', name, () => text);
  writeFileSync(CHART, chart(results));
}

/** Whole numbers from 10, and two significant digits below. @param {number} value */
function figure(value) {
  return value >= 10 ? thousands(value) : String(Number(value.toPrecision(2)));
}

/** @param {(string | number)[][]} rows each with its name, respd's figure and Redis's */
function comparison(rows) {
  return table(
    ['', 'respd', 'Redis'],
    rows.map(([name, ...values]) => [String(name), ...values.map(Number).map(figure)]),
  );
}

/**
 * The median ratio of the rows at one pipeline depth.
 * @param {SpeedRow[]} rows @param {number} depth
 */
function ratioAt(rows, depth) {
  return median(rows.filter((row) => row.depth === depth).map(({ ratio }) => ratio));
}

/** @param {Results} results */
function cpuTable({ speed: { rows } }) {
  const depths = [...new Set(rows.map(({ depth }) => depth))];
  /** @param {SpeedRow[]} some */
  const cells = (some) => depths.map((depth) => ratioAt(some, depth).toFixed(2));
  return table(
    ['Command', ...depths.map((depth) => (depth > 1 ? `Pipeline of ${depth}` : 'No pipelining'))],
    [
      ...COMMANDS.map((name) => [
        name.toUpperCase(),
        ...cells(rows.filter(({ test }) => test === name)),
      ]),
      [`**Median of all ${rows.length / depths.length}**`, ...cells(rows)],
    ],
  );
}

/** @param {Results} results */
function memoryTable({ memory, members }) {
  const [ours, theirs] = memory.rows;
  return comparison([
    ['Process without data, MB', ours.before / MB, theirs.before / MB],
    [
      `Process with ${thousands(memory.keys)} small strings, MB`,
      ours.after / MB,
      theirs.after / MB,
    ],
    ['Bytes per small string', ours.bytesPerKey, theirs.bytesPerKey],
    ...members.rows.map(([name, ...bytes]) => [`Bytes per element: ${name}`, ...bytes.slice(0, 2)]),
  ]);
}

/** @param {Results} results */
function fullCacheTable({ 'full-cache': { servers, rows } }) {
  const shown = rows.filter(({ name }) => !/ at \d|rejected|excl\./.test(name));
  return table(
    ['', ...servers],
    shown.map(({ name, values }) => [name, ...values.map(figure)]),
  );
}

/** @param {Results} results */
function pausesTable({ pauses: { phases, redisPhases } }) {
  /** @param {Phase[]} all @param {string} phase */
  const worst = (all, phase) => all.filter(({ name }) => name === phase)[0].ping.worstOwn;
  return comparison(
    Object.entries(PHASES).map(([phase, name]) => [
      name,
      worst(phases, phase),
      worst(redisPhases, phase),
    ]),
  );
}

/** @param {Results} results */
function replicationTable({ sync: { runs, perSet }, failover }) {
  const [timed, measured] = [runs.slice(0, 2), runs.slice(2)];
  return comparison([
    ['Time until both replicas are in sync, s', ...timed.map(({ seconds }) => seconds)],
    ['SETs per second meanwhile', ...timed.map(({ writesPerSecond }) => writesPerSecond)],
    [
      'Additional memory without the replication buffer, %',
      ...measured.map(({ extra }) => 100 * extra),
    ],
    ['CPU per SET with one replica, pipeline of 16, µs', perSet.ours, perSet.theirs],
    ['Cluster failover, s', median(failover.respd) / 1000, median(failover.redis) / 1000],
  ]);
}

/** @param {Results} results */
function chart({ speed, memory, load, 'full-cache': cache }) {
  /** @param {string} row */
  const inCache = (row) => {
    const [ours, theirs] = cache.rows.filter(({ name }) => name === row)[0].values;
    return ours / theirs;
  };
  return ratioChart('respd relative to Redis (lower is better)', speed.machine.redis, [
    ['CPU per request, no pipelining', ratioAt(speed.rows, 1)],
    ['CPU per request, pipeline of 64', ratioAt(speed.rows, 64)],
    ['CPU of a full cache', inCache('evicting, CPU s')],
    ['Peak RSS of a full cache', inCache('evicting, peak RSS MB')],
    ['Bytes per small string', memory.ratio],
    [
      `RSS with ${thousands(memory.keys)} small strings`,
      memory.rows[0].after / memory.rows[1].after,
    ],
    [
      'Time to load a small RDB file',
      load.rows.filter(({ what }) => what === 'RDB file, elapsed s')[0].ratio,
    ],
  ]);
}
