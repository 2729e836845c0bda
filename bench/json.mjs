/**
 * Compares JSON with respd's own hashes: CPU time to access one field of a 1 KB document, and the
 * document's resident memory. Also times small updates to a 10 MB document.
 */
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { median, table } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';
import { measure } from './memory.mjs';

const KEYS = 10_000;
const FIELDS = Array.from({ length: 30 }, (_, i) => [
  `field:${10 + i}`,
  'some words of a value'.slice(i % 3),
]);
const TEXT = JSON.stringify(Object.fromEntries(FIELDS));
const BIG_COUNT = 200_000;
const PAIRS = [
  ['JSON.GET j:##### $.field:##', 'HGET h:##### field:##'],
  // The first write to a field changes the length of its value.
  [
    'JSON.SET j:##### $.field:## "a-new-value-########"',
    'HSET h:##### field:## a-new-value-########',
  ],
];
const BIG_CHANGES = [
  'JSON.SET big $.list[1#####].id 1#####',
  'JSON.NUMINCRBY big .map.name1##### 1',
  'JSON.SET big $.map.new##### true',
  'JSON.ARRAPPEND big .list 1#####',
  'JSON.STRAPPEND big .text "#####"',
];

/** @typedef {{ pid: number, port: number }} Server */
/** @typedef {[what: string, figure: number, goal: number]} Row */

/** @param {Server} server @param {Template} template @param {number} total @param {number} depth */
async function microsEach({ pid, port }, template, total, depth) {
  const before = cpuTimeNs(pid);
  await drive({ port, connections: 8, depth, total, template });
  return (cpuTimeNs(pid) - before) / 1000 / total;
}

/** @param {Server} server @param {number[]} depths @param {number} rounds */
async function fieldRows(server, depths, rounds) {
  await microsEach(server, new Template(['JSON.SET', 'j:#####', '$', TEXT]), KEYS, 16);
  await microsEach(server, new Template(['HSET', 'h:#####', ...FIELDS.flat()]), KEYS, 16);
  /** @type {((index: number) => number)[]} */
  const numbers = [(i) => (i * 7919) % KEYS, (i) => 10 + (i % FIELDS.length), (i) => i];
  /** @type {Row[]} */
  const rows = [];
  for (const pair of PAIRS) {
    const [json, hash] = pair.map((line) => new Template(line.split(' '), numbers));
    const names = pair.map((line) => line.split(' ')[0]).join(' / ');
    for (const template of [json, hash]) await microsEach(server, template, 100_000, 64);
    for (const depth of depths) {
      const run = (/** @type {Template} */ template) =>
        microsEach(server, template, 5000 + 1500 * depth, depth);
      const ratios = [];
      while (ratios.length < rounds) ratios.push((await run(json)) / (await run(hash)));
      rows.push([`${names}, pipeline ${depth}`, median(ratios), GOALS.json.ofHash]);
    }
  }
  return rows;
}

/** @param {Server} server */
async function bigRows(server) {
  const list = Array.from({ length: BIG_COUNT }, (_, id) => ({ id, on: true }));
  const map = Object.fromEntries(list.map(({ id }) => [`name${id}`, id]));
  await ask(server.port, [
    'JSON.SET',
    'big',
    '$',
    JSON.stringify({ list, map, text: 'x'.repeat(2e6) }),
  ]);
  /** @type {Row[]} */
  const rows = [];
  for (const line of BIG_CHANGES) {
    const template = new Template(line.split(' '), [(i) => (i * 7919) % (BIG_COUNT / 2)]);
    rows.push([`${line}, us`, await microsEach(server, template, 5000, 4), GOALS.json.bigChangeUs]);
  }
  return rows;
}

/** @param {{ depths: number[], rounds: number, keys?: number }} options */
export async function benchJson({ depths, rounds, keys = 200_000 }) {
  const { bytesPerKey } = await measure('respd', respdCommand(), keys, [
    'JSON.SET',
    'j:########',
    '$',
    TEXT,
  ]);
  /** @type {Row[]} */
  const rows = [
    [
      `resident bytes / ${TEXT.length} bytes of JSON text`,
      bytesPerKey / TEXT.length,
      GOALS.json.ofText,
    ],
  ];
  const server = await startServer('respd', respdCommand());
  try {
    rows.push(...(await fieldRows(server, depths, rounds)), ...(await bigRows(server)));
  } finally {
    await server.stop();
  }
  const shown = rows.map(([what, figure, goal]) => [what, figure.toFixed(2), String(goal)]);
  console.log(`## JSON\n\n${table(['', 'respd', 'goal'], shown)}`);
  const broken = rows
    .filter(([, figure, goal]) => figure > goal)
    .map(([what, figure, goal]) => `${what}: ${figure.toFixed(2)}, goal ${goal}`);
  return { name: 'json', rows, broken };
}
