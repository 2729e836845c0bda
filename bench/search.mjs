/**
 * Compares FT.SEARCH by tag and number with a scripted loop over the same hashes, and measures
 * event-loop turns during queries that match all of them. Also measures small writes to large documents,
 * queries that mark the matched words, aggregations, and writes beside many indexes.
 */
import { Redis } from 'ioredis';
import { corpus } from './lib/corpus.mjs';
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, table, thousands } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { drive, Line, Template } from './lib/wire.mjs';

const TAGS = 100;
const PRICES = 997;
const ROUNDS = 5;
const LARGE_DOCUMENTS = 200;
const AGGREGATED = 30_000;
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

/** @typedef {[string, ...(string | number | Buffer)[]]} Request */
/** @typedef {(what: string, times: number, requests: (i: number) => Request[]) => Promise<void>} Measure */

/** @param {Redis} redis @param {Measure} measure @param {string[]} texts @param {'HASH' | 'JSON'} on */
async function measureWrites(redis, measure, texts, on) {
  const isJson = on === 'JSON';
  const fields = [
    't TEXT',
    'g TAG',
    'n NUMERIC',
    'v VECTOR FLAT 6 TYPE FLOAT32 DIM 768 DISTANCE_METRIC L2',
  ];
  const schema = fields.map((field) => (isJson ? `$.${field[0]} AS ${field}` : field)).join(' ');
  await redis.call('FT.CREATE', `${on} ON ${on} PREFIX 1 ${on} SCHEMA ${schema}`.split(' '));
  const key = (/** @type {number} */ i) => `${on}:${i}`;
  const text = (/** @type {number} */ i) => texts.slice(50 * i, 50 * i + 100).join(' ');
  const v = new Float32Array(768).map((_, i) => Math.sin(i));
  /** @type {(i: number, name: string, value: string | number) => Request} */
  const set = (i, name, value) =>
    isJson
      ? ['JSON.SET', key(i), `$.${name}`, JSON.stringify(value)]
      : ['HSET', key(i), name, value];
  /** @type {(i: number) => Request} */
  const whole = (i) =>
    isJson
      ? ['JSON.SET', key(i), '$', JSON.stringify({ t: text(i), g: 'a', n: -1, v: [...v] })]
      : ['HSET', key(i), 't', text(i), 'g', 'a', 'n', -1, 'v', Buffer.from(v.buffer)];
  /** @type {Record<string, (i: number) => Request>} */
  const writes = {
    'a new document': whole,
    'the same document': whole,
    EXPIRE: (i) => ['EXPIRE', key(i), 1000 + i],
    'a field outside the schema': (i) => set(i, 'other', i),
    'a NUMERIC field': (i) => set(i, 'n', i),
    'a TAG field': (i) => set(i, 'g', `g${i}`),
    'the TEXT field': (i) => set(i, 't', text(i + 1)),
  };
  for (const [what, write] of Object.entries(writes))
    await measure(`${on} of 3,000 words and a vector: ${what}`, LARGE_DOCUMENTS, (i) =>
      i % 10 === 9 ? [write(i), ['FT.SEARCH', on, 'nothing']] : [write(i)],
    );
}

/** @param {Redis} redis @param {Measure} measure @param {ReturnType<typeof corpus>} corpus */
async function measureMarking(redis, measure, { texts, words }) {
  await redis.call('FT.CREATE', 'short PREFIX 1 s: SCHEMA t TEXT u TEXT'.split(' '));
  await Promise.all(texts.slice(0, 2000).map((text, i) => redis.hset(`s:${i}`, 't', text)));
  await redis.call('FT.SEARCH', 'short', 'nothing');
  const some = words.slice(20, 40);
  const queries = {
    'a phrase or a word': `"${words[0]} ${words[1]}"|${words[20]}`,
    '20 words in one field': `@t:(${some.join('|')})`,
    '3 prefixes in one field': `@t:(${some
      .slice(0, 3)
      .map((word) => `${word.slice(0, 2)}*`)
      .join('|')})`,
  };
  const options = {
    HIGHLIGHT: ['FT.SEARCH', 'HIGHLIGHT'],
    SUMMARIZE: ['FT.SEARCH', 'SUMMARIZE'],
    'matched_terms()': ['FT.AGGREGATE', 'APPLY', 'matched_terms()', 'AS', 'm'],
  };
  for (const [name, [command, ...more]] of Object.entries(options))
    for (const [what, query] of Object.entries(queries))
      await measure(`${name} of 100 rows: ${what}`, 50, () => [
        [command, 'short', query, ...more, 'LIMIT', 0, 100, 'DIALECT', 2],
      ]);
}

/** @param {Redis} redis @param {Measure} measure */
async function measureAggregations(redis, measure) {
  await redis.call(
    'FT.CREATE',
    'a PREFIX 1 a: SCHEMA c TAG SORTABLE n NUMERIC SORTABLE'.split(' '),
  );
  const writes = redis.pipeline();
  for (let i = 0; i < AGGREGATED; i++)
    writes.hset(`a:${i}`, 'c', `c${i % TAGS}`, 'n', (i * 31) % PRICES);
  await writes.exec();
  await redis.call('FT.SEARCH', 'a', '*');
  for (const steps of [
    'GROUPBY 1 @c REDUCE AVG 1 @n',
    'SORTBY 2 @n DESC',
    'LOAD 2 @c @n GROUPBY 1 @c REDUCE AVG 1 @n',
  ])
    await measure(`FT.AGGREGATE of ${thousands(AGGREGATED)} hashes: ${steps}`, 20, () => [
      ['FT.AGGREGATE', 'a', '*', ...steps.split(' ')],
    ]);
}

/** @param {Redis} redis @param {Measure} measure @param {number} indexes */
async function measureBeside(redis, measure, indexes) {
  await redis.flushall();
  for (let i = 0; i < indexes; i++)
    await redis.call('FT.CREATE', `i${i} PREFIX 1 p${i}: SCHEMA n NUMERIC`.split(' '));
  const beside = indexes === 1 ? 'beside one index' : `beside ${thousands(indexes)} indexes`;
  await measure(`an unrelated SET ${beside}`, 2000, (i) => [['SET', `k:${i}`, i]]);
  await measure(`HSET of a document ${beside}`, 2000, (i) => [['HSET', `p0:${i}`, 'n', i]]);
}

/** CPU time of the server for each case, in microseconds. The first of two rounds warms it up. */
async function measureCases() {
  const server = await startServer('respd', respdCommand());
  const redis = new Redis(server.port, '127.0.0.1', { protocol: 2 });
  const documents = corpus(50 * LARGE_DOCUMENTS + 100);
  /** @type {Record<string, number>} */
  const cases = {};
  /** @type {Measure} */
  const measure = async (what, times, requests) => {
    const before = cpuTimeNs(server.pid);
    for (let i = 0; i < times; i++) for (const request of requests(i)) await redis.call(...request);
    cases[what] = (cpuTimeNs(server.pid) - before) / times / 1000;
  };
  try {
    for (let round = 0; round < 2; round++) {
      await redis.flushall();
      await measureWrites(redis, measure, documents.texts, 'HASH');
      await measureWrites(redis, measure, documents.texts, 'JSON');
      await measureMarking(redis, measure, documents);
      await measureAggregations(redis, measure);
      for (const indexes of [1, 1000]) await measureBeside(redis, measure, indexes);
    }
    return cases;
  } finally {
    redis.disconnect();
    await server.stop();
  }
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
  const cases = await measureCases();
  const costs = Object.entries(cases).map(([what, us]) => [what, thousands(us)]);
  console.log(`\n${table(['what', 'us of CPU'], costs)}`);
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
  return { name: 'search', searchUs, loopUs, cases, turns, broken };
}
