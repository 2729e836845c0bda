/**
 * The limit of the table of speed: what a command's accesses to memory cost when nothing else happens.
 *
 * Each load tells where the next one goes, as a bucket names an entry and the entry a block. The loads of
 * a batch's commands don't depend on each other, and overlap. The ends of lists and streams stay in the
 * cache, so they have no row.
 */
import { machine, machineLine, median, table } from './lib/report.mjs';

/** 64 MiB: about what a million keys take. */
const LINES = 1 << 20;
const LINE_WORDS = 16;
const LOADS = 1 << 19;

/** Loads far apart for one command among a million keys or members. A bucket has 1.5 entries to look at. */
const COMMANDS = {
  'get, set, incr, hset, sadd: bucket, entries, block': 3.5,
  'mset, multi: ten keys': 35,
  'spop: the same for the member, bucket and chain for the last one': 5,
  'zpopmin: bucket and chain; the rest lies in order': 1.5,
  'zadd: the member, two runs of 8 lines, 9 cold towers, a member that ties': 30,
};

/** @param {import('./main.mjs').Options} options */
export async function benchAccesses({ depths, rounds }) {
  console.log(`\n## Bare accesses to memory\n\n${machineLine(machine())}\n`);
  const links = randomCycle();
  const loadUs = depths.map((depth) =>
    median(Array.from({ length: rounds }, () => follow(links, depth))),
  );
  const rows = Object.entries({ 'one load': 1, ...COMMANDS }).map(([what, loads]) => [
    what,
    String(loads),
    ...loadUs.map((us) => (us * loads).toFixed(3)),
  ]);
  console.log(table(['what', 'loads', ...depths.map((depth) => `us, ${depth} at once`)], rows));
  return { name: 'accesses', depths, loadUs, broken: [] };
}

/** Each cache line names another, and all form one cycle (Sattolo's shuffle). */
function randomCycle() {
  const links = new Int32Array(LINES * LINE_WORDS);
  for (let line = 1; line < LINES; line++) {
    const other = Math.floor(Math.random() * line) * LINE_WORDS;
    links[line * LINE_WORDS] = links[other];
    links[other] = line * LINE_WORDS;
  }
  return links;
}

/** @param {Int32Array} links @param {number} walks at once @returns {number} microseconds of CPU per load */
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
