/** The size of V8's heap with millions of small keys of one type, and the cost of new strings beside them. */
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, encode, field, Template } from './lib/wire.mjs';

/** The new strings, as a share of the keys. */
const SET_SHARE = 0.3;
/** The cost of a page fault varies over time, so the two servers take turns. */
const ROUNDS = 30;
const PIPELINED = { connections: 4, depth: 100 };

/** The commands that create a key, separated by commas. Each has a reply that is not an array. */
const TYPES = {
  Strings: 'SET KEY value',
  'JSON documents': 'JSON.SET KEY $ {"n":1}',
  Streams: 'XADD KEY * f v',
  'Streams with a group': 'XADD KEY * f v,XGROUP CREATE KEY g 0,XGROUP CREATECONSUMER KEY g c',
  'Time series with labels': 'TS.ADD KEY 1 1 LABELS area north sensor ########',
  Arrays: 'ARSET KEY 0 v',
  'Bloom filters': 'BF.ADD KEY a',
  'Cuckoo filters': 'CF.RESERVE KEY 64',
  'Count-min sketches': 'CMS.INITBYDIM KEY 16 2',
  'Top-k sketches': 'TOPK.RESERVE KEY 3 8 2 0.9',
  'T-digests': 'TDIGEST.CREATE KEY,TDIGEST.ADD KEY 1 2 3',
};

/** @param {import('./main.mjs').Options} options */
export async function benchManyKeys({ keys = 10_000_000 }) {
  console.log(`\n## ${thousands(keys)} small keys\n\n${machineLine(machine())}\n`);
  const wanted = new RegExp(process.env.ROWS ?? '');
  const rows = [];
  const broken = [];
  for (const [name, commands] of Object.entries(TYPES)) {
    if (!wanted.test(name)) continue;
    const { bytes, heapMb, ratio } = await measure(commands, keys);
    rows.push([name, bytes.toFixed(0), heapMb.toFixed(0), ratio.toFixed(2)]);
    if (heapMb > GOALS.manyKeys.heapMb || ratio > GOALS.manyKeys.setRatio)
      broken.push(`many-keys: ${name}`);
  }
  const text = table(['', 'Bytes per key', 'Heap, MB', 'Relative CPU of SET'], rows);
  console.log(text);
  return { name: 'many-keys', text, broken };
}

/** @param {string} commands @param {number} keys */
async function measure(commands, keys) {
  const servers = await Promise.all([commands, TYPES.Strings].map((one) => filled(one, keys)));
  try {
    const info = await ask(servers[0].port, ['INFO', 'memory']);
    const before = servers.map(({ pid }) => cpuTimeNs(pid));
    const total = Math.ceil((SET_SHARE * keys) / ROUNDS);
    for (let round = 0; round < ROUNDS; round++) {
      const template = new Template(['SET', `${round}:########`, 'v'.repeat(200)]);
      for (const { port } of servers) await drive({ ...PIPELINED, port, total, template });
    }
    const [besideType, besideStrings] = servers.map(({ pid }, i) => cpuTimeNs(pid) - before[i]);
    return {
      bytes: field(info, 'used_memory') / keys,
      heapMb: field(info, 'js_heap_used') / 2 ** 20,
      ratio: besideType / besideStrings,
    };
  } finally {
    for (const { stop } of servers) await stop();
  }
}

/** @param {string} commands @param {number} keys */
async function filled(commands, keys) {
  const lines = commands.replaceAll('KEY', 'key:########').split(',');
  const template = new Template(lines.map((line) => encode(line.split(' '))).join(''));
  template.replies = lines.length;
  const server = await startServer('respd', respdCommand());
  await drive({ ...PIPELINED, port: server.port, total: keys, template });
  return server;
}
