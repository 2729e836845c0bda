/** The host's globals, built-ins, `process` listeners and V8 flags, before and after each feature. */
import { expect, test } from 'vitest';
import { freePort } from '../support/ports.js';
import { run, write } from './project.js';

const PROGRAM = `
import { equal, rejects } from 'node:assert';
import { EventEmitter } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { get } from 'node:http';
import Module from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import v8 from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Redis } from 'ioredis';

/** Each property of the global object, of its values and of their prototypes, and the process's settings. */
function state() {
  const found = new Map();
  const add = (name, object) => {
    if (Object(object) !== object) return;
    for (const key of Reflect.ownKeys(object)) {
      const descriptor = Object.getOwnPropertyDescriptor(object, key);
      found.set(name + '.' + String(key), descriptor.get ?? descriptor.value);
    }
  };
  const roots = { EventEmitter, Module, TypedArray: Object.getPrototypeOf(Uint8Array), env: process.env };
  for (const name of Object.getOwnPropertyNames(globalThis)) roots[name] = globalThis[name];
  for (const [name, value] of Object.entries(roots)) {
    add(name, value);
    add(name + '.prototype', value?.prototype);
  }
  for (const event of process.eventNames()) found.set('on ' + String(event), process.listenerCount(event));
  found.set('V8 flags', v8.cachedDataVersionTag());
  found.set('gc', runInNewContext('typeof gc'));
  return found.set('title', process.title).set('cwd', process.cwd());
}

function changes() {
  const after = state();
  const names = new Set([...before.keys(), ...after.keys()]);
  return [...names].filter((name) => before.has(name) !== after.has(name) || !Object.is(before.get(name), after.get(name)));
}

async function using(options, use) {
  const server = await respd.createServer(options);
  const redis = new Redis(server.url, options.tls ? { tls: { ca: readFileSync(server.caFile) } } : {});
  await redis.ping();
  await use?.(redis, server);
  await redis.quit();
  await server.close();
}

async function deployed(starting) {
  const deployment = await starting;
  for (const { port, server } of deployment.nodes) {
    equal(server.url, 'rediss://127.0.0.1:' + port);
    equal(server.port, port);
  }
  await deployment.close();
}

const FILL = "local t = {} for i = 1, 1e9 do t[i] = string.rep('x', 1e5) .. i .. 'y' t[i]:upper() end";
const page = (server, path) =>
  new Promise((resolve) => get({ host: '127.0.0.1', port: server.httpPort, path, agent: false }, resolve));
let respd;
const features = {
  import: async () => (respd = await import('respd')),
  TLS: () => using({ tls: true }, async (_, { port, url }) => {
    equal(url, 'rediss://127.0.0.1:' + port);
  }),
  'a failed start with TLS': () => rejects(respd.createServer({ tls: true, maxmemory: 'much' })),
  Lua: () => using({}, (redis) => rejects(redis.eval("local function f() error('x', 2) end f()", 0))),
  'the memory limit of Lua': () => using({}, (redis) => rejects(redis.eval(FILL, 0), /memory/)),
  search: () => using({}, async (redis) => {
    await redis.call('FT.CREATE', 'i', 'LANGUAGE', 'german', 'SCHEMA', 't', 'TEXT', 'PHONETIC', 'dm:en');
    await redis.hset('h', 't', 'Katzen');
    equal((await redis.call('FT.SEARCH', 'i', 'Katzen'))[0], 1);
  }),
  JSON: () => using({}, async (redis) => {
    await redis.call('JSON.SET', 'j', '$', '["ab"]');
    equal(await redis.call('JSON.GET', 'j', '$[?(@ =~ "a.")]'), '["ab"]');
  }),
  HTTP: () => using({ 'http-port': 'any', 'http-token': 't' }, async (_, server) => {
    for (const path of ['/', '/metrics', '/ping?_token=t']) equal((await page(server, path)).resume().statusCode, 200);
  }),
  BGSAVE: () => using({ dir: mkdtempSync('host-'), appendonly: true }, async (redis) => {
    await redis.bgsave('SCHEDULE');
    while (!/rdb_saves:1[^]*in_progress:0/.test(await redis.info('persistence'))) await sleep(10);
  }),
  'io-threads': () => using({ 'io-threads': 2 }),
  cluster: () => deployed(respd.createCluster({ tls: true })),
  Sentinel: () => deployed(respd.createSentinels({ tls: true })),
  'DEBUG and MEMORY': () => using({ 'enable-debug-command': 'yes', dir: mkdtempSync('host-'), appendonly: false }, async (redis) => {
    for (const line of ['DEBUG POPULATE 9', 'DEBUG RELOAD', 'DEBUG DIGEST', 'MEMORY PURGE', 'MEMORY STATS', 'MEMORY DOCTOR'])
      await redis.call(...line.split(' '));
  }),
  'JSON log': () => using({ 'log-format': 'json', log: console }),
};

if (process.argv[2] === 'own-gc') v8.setFlagsFromString('--expose-gc');
// Node.js defines some globals, and opens the standard streams, when they are first read.
state(), process.stdout, process.stderr;
const before = state();
for (const [name, use] of Object.entries(features)) {
  if (process.argv[2] && !/import|Lua/.test(name)) continue;
  await use();
  equal(changes().join(), '', name + ' has changed ' + changes());
}
console.log('unchanged');
`;

test.each([
  ['any feature', ['host.mjs']],
  ['Lua, if the host has set --expose-gc at run time', ['host.mjs', 'own-gc']],
  ['Lua, if the host runs with --expose-gc', ['--expose-gc', 'host.mjs', 'lua']],
])('the host process is not changed by %s', (_, args) => {
  write('host.mjs', PROGRAM);
  // The small heap lowers Lua's memory limit to 100 MB.
  expect(run('node', '--max-old-space-size=256', ...args)).toMatch(/unchanged\n$/);
});

test('the banner of a TLS-only server shows its TLS port', async () => {
  const port = await freePort();
  const start = `npx respd --tls --port ${port} --save '' --always-show-logo yes`;
  const stop = `npx respd cli -p ${port} --tls --cacert respd-tls/ca.crt SHUTDOWN`;
  const script = `${start} | while read -r line; do echo "$line"; [[ $line != *'To type'* ]] || ${stop} </dev/null; done`;
  expect(run('bash', '-c', script)).toContain(`Port: ${port}\n`);
});
