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

/** @type {Record<string, (results: Record<string, any>) => string>} */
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
  const results = Object.fromEntries(list.map((result) => [result.name, result]));
  const texts = Object.entries(SECTIONS).map(([name, section]) => [name, section(results)]);
  for (const [name, text] of texts) rewriteSection('performance.md', name, () => text);
  writeFileSync(CHART, chart(results));
}

/** Whole numbers from 10, and two significant digits below. @param {number} value */
function figure(value) {
  return value >= 10 ? thousands(value) : String(Number(value.toPrecision(2)));
}

/** @param {[name: string, ours: number, theirs: number][]} rows */
function comparison(rows) {
  return table(
    ['', 'respd', 'Redis'],
    rows.map(([name, ...values]) => [name, ...values.map(figure)]),
  );
}

/** The median ratio of the rows at one pipeline depth. */
function ratioAt(rows, depth) {
  return median(rows.filter((row) => row.depth === depth).map(({ ratio }) => ratio));
}

function cpuTable({ speed: { rows } }) {
  const depths = [...new Set(rows.map(({ depth }) => depth))];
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

function fullCacheTable({ 'full-cache': { servers, rows } }) {
  const shown = rows.filter(({ name }) => !/ at \d|rejected|excl\./.test(name));
  return table(
    ['', ...servers],
    shown.map(({ name, values }) => [name, ...values.map(figure)]),
  );
}

function pausesTable({ pauses: { phases, redisPhases } }) {
  const worst = (all, phase) => all.find(({ name }) => name === phase).ping.worstOwn;
  return comparison(
    Object.entries(PHASES).map(([phase, name]) => [
      name,
      worst(phases, phase),
      worst(redisPhases, phase),
    ]),
  );
}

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

function chart({ speed, memory, load, 'full-cache': cache }) {
  const inCache = (row) => {
    const [ours, theirs] = cache.rows.find(({ name }) => name === row).values;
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
      load.rows.find(({ what }) => what === 'RDB file, elapsed s').ratio,
    ],
  ]);
}
