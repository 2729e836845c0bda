/**
 * Measures the web UI's views of a large keyspace: the time to the first keys, the time to the end of
 * the scan, and the delay of another client meanwhile. It sends the requests that the browser sends.
 */

import { GOALS } from './lib/goals.mjs';
import { insideSummary, startObserved } from './lib/observed.mjs';
import { startProbe } from './lib/probe.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { bringIntoUse, freePort } from './lib/servers.mjs';
import { drive, Template } from './lib/wire.mjs';

/** Each has a quarter of the keys. In the last, every key has a prefix of its own. */
const NAMES = ['user:#########', 'sess:#########', 'cache:page:#########', 'job:#########:state'];
/** The keys that the browser asks a level of the tree to list. */
const LISTED = 500;

/**
 * @typedef {(path: string, parameters: Record<string, string | number>) => Promise<any>} Call
 * @typedef {{ name: string, path: string, parameters: Record<string, string | number>, typed?: string }} View
 */

/** @param {string} text */
const base64url = (text) => Buffer.from(text).toString('base64url');
/** @param {string} typed @returns {View} */
const search = (typed) => ({
  name: `find ${typed}`,
  path: 'tree',
  parameters: { match: `*${typed}*` },
  typed,
});

/** @type {View[]} */
const VIEWS = [
  { name: 'all keys', path: 'tree', parameters: {} },
  search('user:000000007'),
  search('user'),
  search('missing'),
  { name: 'branch job:', path: 'tree', parameters: { prefix: base64url('job:') } },
  { name: 'memory', path: 'memory', parameters: {} },
  { name: 'biggest and hottest', path: 'sample', parameters: { top: 1 } },
  { name: 'delete sess:*', path: 'delete-keys', parameters: { match: 'sess:*', limit: 1e9 } },
];

/** @param {{ keys: number }} options */
export async function benchWeb({ keys }) {
  const about = machine();
  console.log(`## The web UI with ${thousands(keys)} keys\n\n${machineLine(about)}\n`);
  const httpPort = await freePort();
  const options = ['--http-port', String(httpPort), '--http-write', 'yes'];
  const server = await startObserved(GOALS.webPingMs, options);
  const probe = startProbe(server);
  const rows = [];
  const broken = [];
  try {
    for (const name of NAMES) {
      const template = new Template(['SET', name, 'value']);
      const total = Math.ceil(keys / NAMES.length);
      await drive({ port: server.port, connections: 1, depth: 256, total, template });
    }
    await bringIntoUse(server);
    const call = await openSession(httpPort);
    for (const view of VIEWS) {
      await Promise.all([probe.summary(), insideSummary(server)]);
      const startNs = cpuTimeNs(server.pid);
      const { count, firstMs, wholeMs } = await runView(call, view);
      const figures = [count, firstMs, wholeMs, (cpuTimeNs(server.pid) - startNs) / 1e6];
      const { worst, worstOwn } = await probe.summary();
      const cpuMs = (await insideSummary(server))?.worstOnCoreMs ?? Number.NaN;
      const delays = [worst, worstOwn, cpuMs].map((ms) => ms.toFixed(1));
      rows.push([view.name, ...figures.map((n) => thousands(n)), ...delays]);
      if (firstMs > GOALS.webAnswerMs) broken.push(`${view.name}: ${thousands(firstMs)} ms`);
      if (worstOwn > GOALS.webPingMs) broken.push(`PING during ${view.name}: ${delays[1]} ms`);
    }
  } finally {
    probe.stop();
    await server.stop();
  }
  const times = [
    'first answer ms',
    'whole scan ms',
    'server CPU ms',
    'max PING ms',
    'excl. CPU wait',
  ];
  console.log(table(['view', 'keys', ...times, 'max iteration CPU ms'], rows));
  console.log(`\n${probe.explanation}`);
  console.log(`Goals: first answer ${GOALS.webAnswerMs} ms, PING ${GOALS.webPingMs} ms`);
  return { name: 'web', machine: about, keys, rows, broken };
}

/** @param {number} port @returns {Promise<Call>} */
async function openSession(port) {
  const api = `http://127.0.0.1:${port}/api`;
  const cookie = String((await fetch(`${api}/session`)).headers.get('set-cookie')).split(';')[0];
  const headers = { cookie, 'content-type': 'application/json' };
  return async (path, parameters) => {
    const query = new URLSearchParams();
    for (const [name, value] of Object.entries(parameters)) query.set(name, String(value));
    const response = await (path === 'delete-keys'
      ? fetch(`${api}/${path}`, { method: 'POST', headers, body: JSON.stringify(parameters) })
      : fetch(`${api}/${path}?${query}`, { headers }));
    /** @type {any} */
    const reply = await response.json();
    if (reply.error !== undefined) throw new Error(`${path}: ${reply.error}`);
    return reply;
  };
}

/**
 * The first answer is the first reply with a key, or the end of a scan that finds none.
 * @param {Call} call
 * @param {View} view
 */
async function runView(call, { parameters, path, typed }) {
  const start = performance.now();
  const exact = typed === undefined ? [] : (await call('keys', { match: typed, exact: 1 })).keys;
  let firstMs = exact.length > 0 ? performance.now() - start : undefined;
  let count = 0;
  let cursor = '0';
  do {
    const wanted = Math.max(0, LISTED - count);
    const slice = await call(path, { ...parameters, cursor, leaves: wanted, nested: wanted });
    cursor = slice.cursor;
    count += slice.count ?? slice.deleted;
    if (count > 0) firstMs ??= performance.now() - start;
  } while (cursor !== '0');
  const wholeMs = performance.now() - start;
  return { count, firstMs: firstMs ?? wholeMs, wholeMs };
}
