/**
 * Measures the cost of a command's memory accesses alone, a lower bound for its CPU time.
 *
 * The loads of one command depend on each other: a bucket points to an entry, and the entry to a
 * block. The loads of different commands in a batch are independent, so they overlap. The ends of
 * lists and streams stay in the CPU cache, so those types have no row.
 */
import { machine, machineLine, median, table } from './lib/report.mjs';

/** 64 MiB of cache lines, about the size of a million keys. */
const LINES = 1 << 20;
const LINE_WORDS = 16;
const LOADS = 1 << 19;

/**
 * Cache misses per command with a million keys or members. A lookup visits 1.5 entries on average.
 */
const COMMANDS = {
  'get, set, incr, hset, sadd: bucket, entries, block': 3.5,
  'mset, multi: ten keys': 35,
  'spop: lookup of the member, bucket and chain of the last entry': 5,
  'zpopmin: bucket and chain; the rest is sequential': 1.5,
  'zadd: the member, two runs of 8 cache lines, 9 uncached skiplist nodes, a tied member': 30,
};

/** @param {import('./main.mjs').Options} options */
export async function benchAccesses({ depths, rounds }) {
  console.log(`\n## Memory accesses alone\n\n${machineLine(machine())}\n`);
  const links = randomCycle();
  const loadUs = depths.map((depth) =>
    median(Array.from({ length: rounds }, () => follow(links, depth))),
  );
  const rows = Object.entries({ 'one load': 1, ...COMMANDS }).map(([what, loads]) => [
    what,
    String(loads),
    ...loadUs.map((us) => (us * loads).toFixed(3)),
  ]);
  console.log(table(['what', 'loads', ...depths.map((depth) => `us, pipeline ${depth}`)], rows));
  return { name: 'accesses', depths, loadUs, broken: [] };
}

/** Links all cache lines into one random cycle (Sattolo's algorithm). */
function randomCycle() {
  const links = new Int32Array(LINES * LINE_WORDS);
  for (let line = 1; line < LINES; line++) {
    const other = Math.floor(Math.random() * line) * LINE_WORDS;
    links[line * LINE_WORDS] = links[other];
    links[other] = line * LINE_WORDS;
  }
  return links;
}

/**
 * @param {Int32Array} links
 * @param {number} walks number of interleaved pointer chains
 * @returns {number} microseconds of CPU per load
 */
function follow(links, walks) {
  const places = Int32Array.from(
    { length: walks },
    () => Math.floor(Math.random() * LINES) * LINE_WORDS,
  );
  const before = process.cpuUsage();
  for (let done = 0; done < LOADS; done += walks) {
    for (let i = 0; i < walks; i++) places[i] = links[places[i]];
  }
  const { system, user } = process.cpuUsage(before);
  return (system + user) / LOADS;
}
