/**
 * Compares FT.SEARCH by tag and number with a scripted loop over the same hashes, and measures
 * event-loop turns during queries that match all of them.
 */
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, table, thousands } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { drive, Line, Template } from './lib/wire.mjs';

const TAGS = 100;
const PRICES = 997;
const ROUNDS = 5;
/** The query waits until indexing has finished. */
const INDEXING = ['FT.CREATE idx SCHEMA tag TAG price NUMERIC text TEXT', 'FT.SEARCH idx nothing'];
const LOOP = `
  local found = 0
  for i = 0, ARGV[1] - 1 do
    local fields = redis.call('HMGET', 'd:' .. (10000000 + i), 'tag', 'price')
    if fields[1] == ARGV[2] and tonumber(fields[2]) < 100 then found = found + 1 end
  end
  return found`;
const LONG_QUERIES = [
  'FT.SEARCH idx * SORTBY price',
  'FT.SEARCH idx "plain,words"|%%w00123%%',
  'FT.AGGREGATE idx * GROUPBY 1 @tag REDUCE AVG 1 @price',
];

/** @param {import('./lib/servers.mjs').BenchServer} server @param {number} total hashes */
async function fill({ port }, total) {
  const words = ['HSET', 'd:1#######', 'tag', 't1##', 'price', '###', 'text', 'plain words w#####'];
  const template = new Template(words, [
    (i) => i,
    (i) => i % TAGS,
    (i) => (i * 31) % PRICES,
    (i) => i % 20_000,
  ]);
  await drive({ port, connections: 1, depth: 64, total, template });
  const line = await Line.open(port);
  await line.ask(['CONFIG', 'SET', 'search-timeout', '0']);
  return line;
}

/** CPU time of the server, in microseconds. @param {number} keys */
async function measureSpeed(keys) {
  const server = await startServer('respd', respdCommand());
  const line = await fill(server, keys);
  for (const request of INDEXING) await line.ask(request.split(' '));
  /** @param {number} times @param {(tag: string) => string[]} request */
  const cpuUs = async (times, request) => {
    const rounds = [];
    for (let round = 0; round < ROUNDS; round++) {
      const before = cpuTimeNs(server.pid);
      for (let i = 0; i < times; i++) await line.ask(request(`t${100 + (i % TAGS)}`));
      rounds.push((cpuTimeNs(server.pid) - before) / times / 1000);
    }
    return median(rounds);
  };
  const search = (/** @type {string} */ tag) => [
    'FT.SEARCH',
    'idx',
    `@tag:{${tag}} @price:[0 (100]`,
  ];
  const loop = (/** @type {string} */ tag) => ['EVAL', LOOP, '0', String(keys), tag];
  if (!(await line.ask(search('t100'))).includes(await line.ask(loop('t100'))))
    throw new Error('FT.SEARCH and the loop count differently.');
  const figures = { searchUs: await cpuUs(500, search), loopUs: await cpuUs(2, loop) };
  line.close();
  await server.stop();
  return figures;
}

/** @param {number} keys */
async function measureTurns(keys) {
  const server = await startObserved(GOALS.turnMs);
  const line = await fill(server, keys);
  await insideSummary(server);
  const rows = [];
  for (const what of [...INDEXING, ...LONG_QUERIES]) {
    await line.ask(what.split(' '));
    const seen = await insideSummary(server);
    rows.push({
      what,
      turnMs: seen?.worstOnCoreMs ?? Number.NaN,
      gcMs: Math.max(0, ...Object.values(seen?.worstGcMs ?? {})),
    });
  }
  line.close();
  await server.stop();
  return rows;
}

/** @param {{ keys?: number }} options */
export async function benchSearch({ keys = 100_000 }) {
  console.log(`\n## Search in ${thousands(keys)} hashes\n\n${machineLine(machine())}\n`);
  const { searchUs, loopUs } = await measureSpeed(keys);
  const ratio = searchUs / loopUs;
  console.log(
    table(
      ['FT.SEARCH, us', 'loop in a script, us', 'ratio'],
      [[thousands(searchUs), thousands(loopUs), ratio.toFixed(4)]],
    ),
  );
  const turns = await measureTurns(keys);
  const cells = turns.map(({ what, turnMs, gcMs }) => [
    what,
    marked(turnMs, GOALS.turnMs),
    gcMs.toFixed(2),
  ]);
  console.log(`\n${table(['what', 'max iteration CPU ms', 'max GC ms'], cells)}`);
  const broken = turns
    .filter(({ turnMs }) => turnMs > GOALS.turnMs)
    .map(({ what }) => `a long iteration in ${what}`);
  if (ratio > GOALS.searchOfLoop)
    broken.push(`FT.SEARCH takes ${ratio.toFixed(3)} times the loop's CPU time`);
  console.log('\nGoals:');
  console.log(`- a ratio of at most ${GOALS.searchOfLoop}`);
  console.log(`- no iteration longer than ${GOALS.turnMs} ms`);
  return { name: 'search', searchUs, loopUs, turns, broken };
}
