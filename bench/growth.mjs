/**
 * Finds cliffs: multiplies one thing by ten, and compares how the CPU time of both servers grows.
 * lib/growth-cases.mjs makes the rows, and ROWS=pattern selects some by title.
 */
import { Connection } from './lib/connection.mjs';
import { declarationsOf } from './lib/data-cases.mjs';
import { GOALS } from './lib/goals.mjs';
import { argumentCases, HELD_CASES, KEYLESS_GROUPS } from './lib/growth-cases.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import { pipelineOf, warmUp, withSides } from './lib/side.mjs';
import { encode } from './lib/wire.mjs';

const FACTOR = 10;
/** Milliseconds per round for each second of `--seconds`. */
const ROUND_MS = 40;

/**
 * @typedef {import('./lib/side.mjs').Side} Side
 * @typedef {{ rounds: number, seconds: number, keys?: number }} Options
 */

/** A client that has sent its requests. The last one may block. @param {Side} side @param {string[][]} requests */
async function otherClient({ server }, requests) {
  const client = new Connection(server.port);
  await client.send([['PING'], ...requests.slice(0, -1)]);
  client.socket.write(encode(requests[requests.length - 1]));
  return client;
}

/**
 * @param {Side} side @param {import('./lib/growth-cases.mjs').Load} load @param {Options} options
 * @returns {Promise<number>} microseconds per operation; NaN if the server refuses it
 */
async function cost(side, { fill, others, before, timed, times }, { rounds, seconds }) {
  await side.send(pipelineOf([...fill, ...(before ?? [])]));
  const clients = [];
  for (const requests of others) clients.push(await otherClient(side, requests));
  const runs = [];
  if (!(await side.ask(timed)).some((reply) => reply instanceof Error)) {
    const [pipeline, restore] = [pipelineOf(timed), before && pipelineOf(before)];
    const run = () => side.time(pipeline, restore, seconds * ROUND_MS);
    if (side.server.name === 'respd') await warmUp(side.server.pid, run);
    while (runs.length < rounds) runs.push(await run());
  }
  for (const client of clients) client.socket.resetAndDestroy();
  const [, users] = await side.ask([
    ['RESET'],
    ['ACL', 'USERS'],
    ['SCRIPT', 'FLUSH'],
    ['FUNCTION', 'FLUSH'],
  ]);
  await side.ask([
    ['ACL', 'DELUSER', .../** @type {string[]} */ (users).filter((name) => name !== 'default')],
  ]);
  return runs.length === 0 ? Number.NaN : median(runs) / times / 1000;
}

/** @param {Side[]} sides @param {number} count @param {Options} options */
async function measureAll([respd, other], count, options) {
  const chosen = new RegExp(process.env.ROWS ?? '', 'i');
  const [infos, docs] = await respd.ask([['COMMAND'], ['COMMAND', 'DOCS']]);
  const declared = declarationsOf(infos, docs, KEYLESS_GROUPS).flatMap(argumentCases);
  const rows = [];
  for (const { title, inputGrows, loadOf } of [...declared, ...HELD_CASES]) {
    if (!chosen.test(title)) continue;
    const [many, few] = [loadOf(count), loadOf(Math.ceil(count / FACTOR))];
    const us = await cost(respd, many, options);
    const growth = us / (await cost(respd, few, options));
    const otherUs = await cost(other, many, options);
    const otherGrowth = otherUs / (await cost(other, few, options));
    const excess = growth / (otherGrowth || (inputGrows ? FACTOR : 1));
    rows.push({ title, us, growth, otherUs, otherGrowth, ratio: us / otherUs, excess });
  }
  return rows;
}

/** @param {Options} options */
export async function benchGrowth(options) {
  const count = options.keys ?? 10_000;
  const all = await withSides((sides) => measureAll(sides, count, options));
  const left = all.filter(({ growth }) => Number.isNaN(growth)).map(({ title }) => title);
  const rows = all
    .filter(({ growth }) => !Number.isNaN(growth))
    .sort((a, b) => b.excess - a.excess);
  const goal = GOALS.growth;
  const cells = rows.map(({ title, us, growth, otherUs, otherGrowth, ratio, excess }) => [
    title,
    ...[us, growth, otherUs, otherGrowth].map((n) => (Number.isNaN(n) ? '-' : n.toFixed(1))),
    Number.isNaN(ratio) ? '-' : marked(ratio, goal.ratio),
    marked(excess, goal.factor),
  ]);
  const head = [
    'respd, us',
    'growth',
    'other, us',
    'growth',
    `ratio, goal ${goal.ratio}`,
    `ratio of growth, goal ${goal.factor}`,
  ];
  console.log(`\n## Growth from ${thousands(count / FACTOR)} to ${thousands(count)}\n`);
  console.log(`${machineLine(machine())}\n\n${table(['request', ...head], cells)}`);
  if (left.length > 0)
    console.log(`\nNot measured (respd refuses the request): ${left.join(', ')}`);
  const broken = rows
    .filter(({ ratio, excess }) => misses(ratio, goal.ratio) || misses(excess, goal.factor))
    .map(({ title }) => `growth, ${title}`);
  return { name: 'growth', rows, left, broken };
}
