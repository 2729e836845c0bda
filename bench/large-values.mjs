/**
 * Measures every command that has a key, on small, usual and large values.
 *
 * The rows are generated from respd's command declarations (data-cases.mjs). One connection sends
 * the same pipeline to each server alternately, and the result is the server's CPU time per
 * request. A command that the other server lacks has no ratio. Commands without a row are listed at
 * the end.
 *
 * ROWS=pattern selects rows, such as ROWS='^(GET|INFO),' or ROWS=usual. MUCH is an alias of ROWS.
 */
import {
  declarationsOf,
  familiesOf,
  fillRequests,
  growsWithValue,
  OWN_KEY,
  requestOf,
  spelledCase,
  titleOf,
} from './lib/data-cases.mjs';
import { DATA_SETS } from './lib/data-sets.mjs';
import { GOALS } from './lib/goals.mjs';
import { machine, machineLine, median, table } from './lib/report.mjs';
import { pipelineOf, warmUp, withSides } from './lib/side.mjs';

/** `depth`: requests in a pipeline. */
const SIZES = [
  { name: 'small', count: 10, bytes: 1000, depth: 50 },
  { name: 'usual', count: 100, bytes: 100_000, depth: 50 },
  { name: 'large', count: 10_000, bytes: 1_000_000, depth: 4 },
];
/** Introspection commands, which are measured at one size only. */
const REPORTS = ['INFO', 'CLIENT LIST', 'CONFIG GET *', 'COMMAND', 'COMMAND DOCS', 'MEMORY STATS'];
/**
 * Milliseconds per run for each second of `--seconds`. Runs are short because there are hundreds of
 * rows.
 */
const RUN_MS = 80;

/**
 * @typedef {import('./lib/side.mjs').Side} Side
 * @typedef {{ title: string, request: string[] }} Case
 * @typedef {{ title: string, respdUs: number, otherUs?: number, ratio?: number }} Row
 */

/**
 * The requests whose cost grows with the value. String commands count even if they are O(1),
 * because they copy all bytes.
 * @param {import('./lib/data-cases.mjs').Declaration[]} commands
 * @param {string} family
 * @param {(typeof SIZES)[number]} size
 * @returns {Case[]}
 */
function casesOf(commands, family, size) {
  const declared = commands.flatMap((command) => {
    if (!familiesOf(command).includes(family)) return [];
    const request = requestOf(command, family, size, 'all');
    const doesWork =
      command.group === 'string' ||
      growsWithValue(command.complexity) ||
      request.join() !== requestOf(command, family, size, 'few').join();
    return doesWork ? [{ title: titleOf(command, family), request }] : [];
  });
  const reports = family === 'keys' && size.name === 'usual' ? REPORTS : [];
  return [...declared, ...[...(DATA_SETS[family].more ?? []), ...reports].map(spelledCase)];
}

/**
 * @param {Side[]} sides respd first @param {Case} row @param {number} depth
 * @param {{ rounds: number, seconds: number }} options @returns {Promise<Row>}
 */
async function measure(sides, { title, request }, depth, { rounds, seconds }) {
  const keys = Array.from({ length: depth }, (_, i) => `${OWN_KEY}:${i}`);
  const ownKey = request[0] === 'copy' ? 'to' : OWN_KEY;
  const pipeline = pipelineOf(keys.map((key) => request.map((w) => (w === ownKey ? key : w))));
  const copies = ownKey === OWN_KEY ? keys.map((key) => ['COPY', 'a', key]) : [];
  const before = request.includes(ownKey) ? pipelineOf([['DEL', ...keys], ...copies]) : undefined;
  const ms = seconds * RUN_MS;
  await warmUp(sides[0].server.pid, () => sides[0].time(pipeline, before, ms));
  const runs = sides.map(() => /** @type {number[]} */ ([]));
  for (let round = 0; round < rounds; round++) {
    for (const [i, side] of sides.entries()) runs[i].push(await side.time(pipeline, before, ms));
  }
  const [respdUs, otherUs] = runs.map((ns) => median(ns) / depth / 1000);
  return { title, respdUs, otherUs, ratio: otherUs > 0 ? respdUs / otherUs : undefined };
}

/** @param {Side[]} sides respd first @param {{ rounds: number, seconds: number }} options */
async function measureAll(sides, options) {
  const [respd, other] = sides;
  const chosen = new RegExp(process.env.ROWS ?? process.env.MUCH ?? '', 'i');
  const [infos, docs] = await respd.ask([['COMMAND'], ['COMMAND', 'DOCS']]);
  const commands = declarationsOf(infos, docs);
  const left = new Set(commands.filter((c) => familiesOf(c).length === 0).map((c) => c.name));
  /** @type {Row[]} */
  const rows = [];
  for (const family of Object.keys(DATA_SETS)) {
    for (const size of SIZES) {
      const cases = casesOf(commands, family, size)
        .map(({ title, request }) => ({ title: `${title}, ${size.name}`, request }))
        .filter(({ title }) => chosen.test(title));
      if (cases.length === 0) continue;
      for (const side of sides) await side.send(pipelineOf(fillRequests(family, size)));
      for (const row of cases) {
        if (await respd.accepts(row.request)) {
          const able = (await other.accepts(row.request)) ? sides : [respd];
          rows.push(await measure(able, row, size.depth, options));
        } else left.add(row.request[0]);
      }
    }
  }
  return { rows: rows.sort((a, b) => (b.ratio ?? 0) - (a.ratio ?? 0)), left: [...left] };
}

/** @param {{ rounds: number, seconds: number }} options */
export async function benchLargeValues(options) {
  const { rows, left } = await withSides((sides) => measureAll(sides, options));
  const { worstRatio, medianRatio } = GOALS.commands;
  const ratios = rows.flatMap(({ ratio }) => ratio ?? []);
  const middle = median(ratios);
  const over = ratios.filter((ratio) => ratio > worstRatio).length;
  const cells = rows.map(({ title, respdUs, otherUs, ratio }) => [
    title,
    ...[respdUs, otherUs, ratio].map((n) => n?.toFixed(2) ?? '-'),
  ]);
  const summary = `median ${middle.toFixed(2)} (goal: below ${medianRatio}), ${over} of ${ratios.length} above ${worstRatio} (goal: none)`;
  console.log(`\n## Commands on large values\n\n${machineLine(machine())}\n`);
  console.log(table(['request', 'respd, us', 'other, us', 'ratio'], cells));
  console.log(`\nRatios: ${summary}.\nNot measured (no suitable data set): ${left.join(', ')}.`);
  const broken = over > 0 || middle >= medianRatio ? [`large values: ${summary}`] : [];
  return { name: 'large-values', rows, left, median: middle, broken };
}
