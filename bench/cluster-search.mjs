/**
 * Compares FT.SEARCH on three shards with one server that has the same documents: the CPU time of all processes
 * for a top-ten query, and the bytes between the nodes. Rounds alternate between the two, the nodes take turns
 * as the coordinator, and the replies must be equal. The CPU time that the processes would have used
 * when idle is subtracted.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { formCluster, startNode } from './lib/cluster-nodes.mjs';
import { corpus } from './lib/corpus.mjs';
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import { respdCommand, SETTLE_MS, startServer } from './lib/servers.mjs';
import { Line } from './lib/wire.mjs';

/** A hash tag for each shard. */
const TAGS = ['{b}', '{c}', '{a}'];
const DOCUMENTS_PER_REQUEST = 1000;
const FILL = "for i, key in ipairs(KEYS) do redis.call('HSET', key, 'text', ARGV[i]) end";
/** Enough queries for V8 to optimize the code that runs once for each. */
const WARM_QUERIES = 6000;
const VARIANTS = 6;
const WARM_ROUNDS = 4;
const IDLE_MS = 1000;
const IDLE_SAMPLES = 3;
/** Ranks in the vocabulary. */
const COMMON = 8;
const RARE = 5000;

/** One server, or the nodes of a cluster. */
class Side {
  /** @param {import('./lib/servers.mjs').BenchServer[]} servers @param {Line[]} lines */
  constructor(servers, lines) {
    this.servers = servers;
    this.lines = lines;
    /** CPU time per elapsed time, without requests. */
    this.idleShare = 0;
  }

  /** @param {number} count @param {string[]} texts */
  static async start(count, texts) {
    const command = [...respdCommand(), '--search-timeout', '0'];
    const start = () => (count === 1 ? startServer('respd', command) : startNode(command));
    const servers = await Promise.all(Array.from({ length: count }, start));
    if (count > 1) await formCluster(servers, count);
    const lines = await Promise.all(servers.map(({ port }) => Line.open(port)));
    for (const line of lines) await ask(line, ['FT.CREATE', 'idx', 'SCHEMA', 'text', 'TEXT']);
    for (let at = 0; at < texts.length; at += DOCUMENTS_PER_REQUEST) {
      const shard = (at / DOCUMENTS_PER_REQUEST) % TAGS.length;
      const batch = texts.slice(at, at + DOCUMENTS_PER_REQUEST);
      // The keys ascend, so that both sides break ties alike.
      const keys = batch.map((_, i) => `d:${String(at + i).padStart(8, '0')}${TAGS[shard]}`);
      await ask(lines[shard % count], ['EVAL', FILL, String(keys.length), ...keys, ...batch]);
    }
    return new Side(servers, lines);
  }

  cpuMs() {
    return this.servers.reduce((sum, { pid }) => sum + cpuTimeNs(pid), 0) / 1e6;
  }

  /** @param {string[][]} queries @param {number} count */
  async run(queries, count) {
    const { lines } = this;
    const replies = [];
    const begin = { cpuMs: this.cpuMs(), ms: performance.now() };
    for (let i = 0; i < count; i++)
      replies[i % queries.length] = await ask(lines[i % lines.length], queries[i % queries.length]);
    const idleMs = this.idleShare * (performance.now() - begin.ms);
    return { ms: (this.cpuMs() - begin.cpuMs - idleMs) / count, replies };
  }

  async measureIdle() {
    await sleep(SETTLE_MS);
    const shares = [];
    for (let i = 0; i < IDLE_SAMPLES; i++) {
      const beginMs = this.cpuMs();
      await sleep(IDLE_MS);
      shares.push((this.cpuMs() - beginMs) / IDLE_MS);
    }
    // The other samples may include a garbage collection that the queries have caused.
    this.idleShare = Math.min(...shares);
  }

  /** The bytes that the other nodes receive and send while the first one coordinates a query. @param {string[]} query */
  async traffic(query) {
    const [coordinator, ...others] = this.lines;
    const bytes = async () => {
      let sum = 0;
      for (const line of others) {
        const clients = await ask(line, ['CLIENT', 'LIST']);
        for (const client of clients.split('\n').filter((each) => each.includes('cmd=ft.search')))
          for (const [, count] of client.matchAll(/tot-net-(?:in|out)=(\d+)/g))
            sum += Number(count);
      }
      return sum;
    };
    const before = await bytes();
    const hits = hitsOf(await ask(coordinator, query));
    return { hits, bytes: (await bytes()) - before };
  }

  async stop() {
    for (const line of this.lines) line.close();
    await Promise.all(this.servers.map((server) => server.stop()));
  }
}

/** @param {Line} line @param {string[]} args */
async function ask(line, args) {
  const reply = await line.ask(args);
  if (reply.startsWith('-')) throw new Error(`${args[0]} was answered with ${reply}`);
  return reply;
}

/** @param {string} reply */
const hitsOf = (reply) => Number(/:(\d+)/.exec(reply)?.[1]);
/** @param {string[]} args */
const search = (...args) => ['FT.SEARCH', 'idx', ...args];

/** For each kind of query, its nth variant. @param {string[]} w @returns {Record<string, (n: number) => string[]>} */
function kindsOf(w) {
  /** @param {number} n */
  const eight = (n) => Array.from({ length: 8 }, (_, i) => w[16 + n + 6 * i]);
  return {
    'a common word': (n) => search(w[COMMON + n], 'NOCONTENT'),
    'a common word, with content': (n) => search(w[COMMON + n]),
    'AND of two': (n) => search(`${w[COMMON + n]} ${w[40 + n]}`, 'NOCONTENT'),
    'OR of eight': (n) => search(eight(n).join('|'), 'NOCONTENT'),
    'a rare word': (n) => search(w[RARE + n], 'NOCONTENT'),
  };
}

/** @param {Side[]} sides @param {string[]} words @param {{ rounds: number, seconds: number }} options */
async function measureCpu([single, cluster], words, { rounds, seconds }) {
  const rows = [];
  for (const [what, make] of Object.entries(kindsOf(words))) {
    const queries = Array.from({ length: VARIANTS }, (_, n) => make(n));
    await single.run(queries, 2 * VARIANTS);
    const { ms, replies } = await cluster.run(queries, 4 * VARIANTS);
    const count = VARIANTS * Math.ceil((seconds * 1000) / ms / VARIANTS);
    const pairs = [];
    for (let round = 0; round < WARM_ROUNDS + rounds; round++) {
      const pair = [await single.run(queries, count), await cluster.run(queries, count)];
      if (String(pair[0].replies) !== String(pair[1].replies))
        throw new Error(`${what}: the cluster's replies differ from the server's.`);
      if (round >= WARM_ROUNDS) pairs.push(pair.map((each) => each.ms));
    }
    rows.push({
      what,
      hits: median(replies.map(hitsOf)),
      singleMs: median(pairs.map(([one]) => one)),
      clusterMs: median(pairs.map(([, all]) => all)),
      ratio: median(pairs.map(([one, all]) => all / one)),
    });
  }
  return rows;
}

/** @param {Side} cluster @param {string[]} words */
async function measureTraffic(cluster, words) {
  const rows = [];
  for (const page of ['10', '100']) {
    /** @param {number} rank */
    const traffic = (rank) => cluster.traffic(search(words[rank], 'LIMIT', '0', page));
    const [few, many] = [await traffic(RARE / 5), await traffic(0)];
    rows.push({ page, few, many, ratio: many.bytes / few.bytes });
  }
  return rows;
}

/** @param {{ keys?: number, rounds: number, seconds: number }} options */
export async function benchClusterSearch({ keys = 300_000, ...options }) {
  console.log(`\n## Search in ${thousands(keys)} documents on ${TAGS.length} shards`);
  console.log(`\n${machineLine(machine())}\n`);
  const { cpuOfSingle, bytesOfFewHits } = GOALS.clusterSearch;
  const { words, texts } = corpus(keys);
  const sides = await Promise.all([1, TAGS.length].map((count) => Side.start(count, texts)));
  for (const side of sides) await side.run([search(words[RARE])], WARM_QUERIES);
  await Promise.all(sides.map((side) => side.measureIdle()));
  const idle = sides.map(({ idleShare }) => idleShare * 1000);
  const cpu = await measureCpu(sides, words, options);
  const traffic = await measureTraffic(sides[1], words);
  await Promise.all(sides.map((side) => side.stop()));
  const cpuCells = cpu.map(({ what, hits, singleMs, clusterMs, ratio }) => [
    what,
    thousands(hits),
    singleMs.toFixed(2),
    clusterMs.toFixed(2),
    marked(ratio, cpuOfSingle),
    String(cpuOfSingle),
  ]);
  console.log(table(['top ten', 'hits', 'server, ms', 'all nodes, ms', 'ratio', 'goal'], cpuCells));
  const [server, nodes] = idle.map((msPerSecond) => msPerSecond.toFixed(1));
  console.log(`\nIdle, the server uses ${server} ms of CPU time per second, all nodes ${nodes}.\n`);
  const trafficCells = traffic.map(({ page, few, many, ratio }) => [
    page,
    ...[few.hits, few.bytes, many.hits, many.bytes].map(thousands),
    marked(ratio, bytesOfFewHits),
    String(bytesOfFewHits),
  ]);
  console.log(table(['page', 'hits', 'bytes', 'hits', 'bytes', 'ratio', 'goal'], trafficCells));
  const broken = [
    ...cpu.filter(({ ratio }) => misses(ratio, cpuOfSingle)).map(({ what }) => `3 shards: ${what}`),
    ...traffic
      .filter(({ ratio }) => misses(ratio, bytesOfFewHits))
      .map(({ page }) => `bytes between nodes for a page of ${page}`),
  ];
  return { name: 'cluster-search', cpu, traffic, idle, broken };
}
