/**
 * Compares full-text search with SQLite's FTS5: building the index, its memory, and the top ten by BM25. The
 * documents have 30 words from a Zipf vocabulary. respd also counts all matches; FTS5 is not asked to.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { corpus } from './lib/corpus.mjs';
import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { cpuTimeNs, residentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import { Line } from './lib/wire.mjs';

const DOCUMENTS_PER_REQUEST = 1000;
const WARM_ROUNDS = 2;
const ROUNDS = 5;
const QUERIES_PER_ROUND = 5;
const FILL = "for i = 2, #ARGV do redis.call('HSET', 'd:' .. (ARGV[1] + i), 'text', ARGV[i]) end";
const MB = 2 ** 20;

/** For each kind of query, its nth instance in respd's syntax. @param {string[]} w */
function queriesOf(w) {
  /** @type {Record<string, (n: number) => string>} */
  const kinds = {
    'a common word': (n) => w[8 + n],
    'AND of two': (n) => `${w[8 + n]} ${w[40 + n]}`,
    'OR of eight': (n) => Array.from({ length: 8 }, (_, i) => w[16 + n + 6 * i]).join('|'),
    'a phrase': (n) => `"${w[4 + n]} ${w[12 + n]}"`,
    'a prefix of three letters': (n) => `${w[100 + n].slice(0, 3)}*`,
  };
  return Object.entries(kinds).map(([what, make]) => ({
    what,
    queries: Array.from({ length: QUERIES_PER_ROUND }, (_, n) => make(n)),
  }));
}

/** @param {string[]} texts */
async function startFts5(texts) {
  const folder = mkdtempSync(join(tmpdir(), 'respd-fts5-'));
  const file = join(folder, 'documents.txt');
  writeFileSync(file, texts.join('\n'));
  const script = fileURLToPath(new URL('./lib/fts5.py', import.meta.url));
  const child = spawn('python3', [script, file], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const answer = async () => JSON.parse((await lines.next()).value ?? '');
  const index = await answer().finally(() => rmSync(folder, { recursive: true }));
  /** @param {string[]} queries @returns {Promise<{ ms: number, matches: number }>} */
  const run = (queries) => {
    child.stdin.write(`${JSON.stringify(queries.map((query) => query.replaceAll('|', ' OR ')))}\n`);
    return answer();
  };
  return { ...index, run, stop: () => child.stdin.end() };
}

/** @param {string[]} texts */
async function startRespd(texts) {
  const server = await startObserved(GOALS.fulltext.turnMs, ['--search-timeout', '0']);
  const line = await Line.open(server.port);
  for (let i = 0; i < texts.length; i += DOCUMENTS_PER_REQUEST)
    await line.ask(['EVAL', FILL, '0', String(i), ...texts.slice(i, i + DOCUMENTS_PER_REQUEST)]);
  const cpuMs = () => cpuTimeNs(server.pid) / 1e6;
  const used = async () =>
    Number(/used_memory:(\d+)/.exec(await line.ask(['INFO', 'memory']))?.[1]);
  await insideSummary(server);
  const before = { bytes: await used(), resident: residentBytes(server.pid), ms: cpuMs() };
  await line.ask(['FT.CREATE', 'idx', 'SCHEMA', 'text', 'TEXT']);
  // A query waits until indexing has finished.
  await line.ask(['FT.SEARCH', 'idx', 'nothing']);
  const buildMs = cpuMs() - before.ms;
  const turnMs = (await insideSummary(server))?.worstOnCoreMs ?? Number.NaN;
  const bytes = (await used()) - before.bytes;
  const resident = residentBytes(server.pid) - before.resident;
  /** @param {string[]} queries */
  const run = async (queries) => {
    const beginMs = cpuMs();
    let matches = 0;
    for (const query of queries) {
      const reply = await line.ask(['FT.SEARCH', 'idx', query, 'NOCONTENT']);
      matches += Number(/:(\d+)/.exec(reply)?.[1]);
    }
    return { ms: cpuMs() - beginMs, matches };
  };
  const stop = () => {
    line.close();
    return server.stop();
  };
  return { buildMs, turnMs, bytes, resident, run, stop };
}

/** @param {{ keys?: number }} options */
export async function benchFulltext({ keys = 200_000 }) {
  console.log(
    `\n## Full-text search in ${thousands(keys)} documents\n\n${machineLine(machine())}\n`,
  );
  const goals = GOALS.fulltext;
  const { words, texts } = corpus(keys);
  const fts5 = await startFts5(texts);
  const respd = await startRespd(texts);
  const rows = [
    { what: 'build, ms', ours: respd.buildMs, theirs: fts5.buildMs, goal: goals.build },
    {
      what: 'used_memory, MB',
      ours: respd.bytes / MB,
      theirs: fts5.bytes / MB,
      goal: goals.memory,
    },
  ];
  for (const { what, queries } of queriesOf(words)) {
    const rounds = [];
    for (let round = 0; round < WARM_ROUNDS + ROUNDS; round++) {
      const [ours, theirs] = [await respd.run(queries), await fts5.run(queries)];
      if (ours.matches !== theirs.matches)
        throw new Error(`${what}: ${ours.matches} matches in respd, ${theirs.matches} in FTS5.`);
      if (round >= WARM_ROUNDS) rounds.push({ ours, theirs });
    }
    rows.push({
      what: `${what} (${thousands(rounds[0].ours.matches / queries.length)} matches), ms`,
      ours: median(rounds.map(({ ours }) => ours.ms)) / queries.length,
      theirs: median(rounds.map(({ theirs }) => theirs.ms)) / queries.length,
      goal: goals.query,
    });
  }
  fts5.stop();
  await respd.stop();
  const cells = rows.map(({ what, ours, theirs, goal }) => [
    what,
    ours.toFixed(1),
    theirs.toFixed(1),
    marked(ours / theirs, goal),
    String(goal),
  ]);
  console.log(table(['', 'respd', 'FTS5', 'ratio', 'goal'], cells));
  const { resident, turnMs } = respd;
  console.log(`\nResident memory grew by ${thousands(resident / MB)} MB while indexing.`);
  console.log(
    `The longest iteration took ${marked(turnMs, goals.turnMs)} ms (goal: ${goals.turnMs}).`,
  );
  const broken = rows
    .filter((row) => misses(row.ours / row.theirs, row.goal))
    .map(({ what }) => what);
  if (misses(turnMs, goals.turnMs)) broken.push('a long iteration while indexing');
  return { name: 'fulltext', rows, resident, turnMs, broken };
}
