/**
 * Writes the corpus: fills older servers with data, and stores the files that they write together
 * with their facts about the data. respd must load all of it (corpus.test.ts).
 *
 *     npm run corpus -- redis-2.8.24=/path/to/redis-server 'respd-0.1=node /path/to/dist/main.js' …
 *
 * Each server gets a folder under files/ with two sets:
 *
 *     compressed  rdbcompression yes, an LRU policy; the original AOF, and one with an RDB preamble
 *     plain       rdbcompression no, an LFU policy; a rewritten AOF
 *
 * Each set has:
 *
 *     dump.rdb        written by SAVE
 *     restore.resp    RESTORE commands with the DUMP payloads of the same data
 *     log, preamble, rewritten   folders with the AOFs
 *     facts.json      see facts.ts
 */

import { existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import {
  type Arg,
  encodeCommand,
  type RespClient,
  showReply,
  text,
} from '../support/resp-client.js';
import { ServerProcess } from '../support/server-process.js';
import { until } from '../support/wait.js';
import { AFTERWARDS, CONTENTS, LONG_KEY } from './contents.js';
import { bytesOf, databases, expiryOf, type Facts, factsOf } from './facts.js';

const FILES = resolve('test/corpus/files');
const POLL_MS = 20;
const IDLE_SECONDS = 5000;
const USES = 77;
/** What the append-only file is called: before Redis 7 a file, from then on a folder. */
const LOGS = ['appendonly.aof', 'appendonlydir'];

/** Arguments that all servers accept. SETTINGS are applied only where they exist. */
const ARGS = [
  ...['--save', '', '--appendonly', 'yes', '--appendfsync', 'always'],
  // With maxmemory set, integers are not shared, so each has its own idle time.
  ...['--maxmemory', '1gb'],
];
const SETTINGS: readonly [string, string][] = [
  ['maxmemory-policy', 'allkeys-lru'],
  ['aof-use-rdb-preamble', 'no'],
  ['list-max-ziplist-size', '32'],
  ['list-compress-depth', '1'],
  ['stream-node-max-entries', '16'],
  ['lfu-decay-time', '0'],
  ['aof-timestamp-enabled', 'yes'],
];

/** Sends a request that must succeed. */
async function must(client: RespClient, ...request: Arg[]): Promise<void> {
  const reply = await client.send(...request);
  if (reply.kind === 'error') {
    throw new Error(`${request.slice(0, 4).join(' ')}: ${showReply(reply)}`);
  }
}

async function fill(client: RespClient): Promise<void> {
  for (const { needs, requests } of CONTENTS) {
    const reply = await client.send('COMMAND', 'INFO', needs);
    if (reply.kind === 'array' && reply.items[0]!.kind === 'null-array') continue;
    if (reply.kind === 'array' && reply.items[0]!.kind === 'null-bulk') continue;
    for (const request of requests) await must(client, ...request);
  }
}

/**
 * Sets a key's idle time or LFU counter.
 * @returns whether the server supports that, and so writes it to its files
 */
async function touch(client: RespClient, key: string, ...how: Arg[]): Promise<boolean> {
  const payload = bytesOf(await client.send('DUMP', key));
  const reply = await client.send('RESTORE', key, 0, payload, 'REPLACE', ...how);
  return reply.kind !== 'error';
}

/** Rewrites the AOF and appends to it. */
async function rewrite(client: RespClient): Promise<void> {
  await must(client, 'BGREWRITEAOF');
  const isBusy = /aof_rewrite_(in_progress|scheduled):1/;
  await until(async () => !isBusy.test(await text(client, 'INFO persistence')), {
    intervalMs: POLL_MS,
  });
  for (const request of AFTERWARDS) await must(client, ...request);
}

async function keepLog(dir: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true });
  for (const name of LOGS.filter((log) => existsSync(join(dir, log)))) {
    await cp(join(dir, name), join(to, name), { recursive: true });
  }
}

/** The requests that restore all there is. */
async function restoring(client: RespClient, facts: Facts): Promise<Buffer> {
  const requests: Arg[][] = [];
  for (const db of await databases(client)) {
    requests.push(['SELECT', db]);
    await client.send('SELECT', db);
    for (const [name, { idle, uses }] of Object.entries(facts.keys)) {
      if (!name.startsWith(`${db} `)) continue;
      const key = Buffer.from(name.slice(`${db} `.length), 'latin1');
      const payload = bytesOf(await client.send('DUMP', key));
      const { expires, expiresAbout = 0 } = await expiryOf(client, key);
      const request: Arg[] = ['RESTORE', key, expires ?? expiresAbout, payload, 'ABSTTL'];
      if (idle !== undefined) request.push('IDLETIME', idle);
      if (uses !== undefined) request.push('FREQ', uses);
      requests.push(request);
    }
  }
  if (facts.functions !== undefined) {
    requests.push(['FUNCTION', 'RESTORE', bytesOf(await client.send('FUNCTION', 'DUMP'))]);
  }
  await client.send('SELECT', 0);
  return Buffer.concat(requests.map(encodeCommand));
}

/**
 * Stores the current data, except the AOF. @param hasAges whether the files have idle times and LFU
 * counters
 */
async function keep(client: RespClient, dir: string, to: string, hasAges: boolean): Promise<void> {
  await mkdir(to, { recursive: true });
  // Save first, because reading a value changes its idle time and LFU counter.
  await must(client, 'SAVE');
  await cp(join(dir, 'dump.rdb'), join(to, 'dump.rdb'));
  const all = await factsOf(client);
  const facts = hasAges ? all : withoutAges(all);
  await writeFile(join(to, 'facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
  await writeFile(join(to, 'restore.resp'), await restoring(client, facts));
}

function withoutAges(facts: Facts): Facts {
  const keys = Object.entries(facts.keys).map(([name, { idle, uses, ...rest }]) => [name, rest]);
  return { ...facts, keys: Object.fromEntries(keys) };
}

async function writeCompressed(client: RespClient, dir: string, to: string): Promise<void> {
  const hasIdle = await touch(client, 'string:1', 'IDLETIME', IDLE_SECONDS);
  await keepLog(dir, join(to, 'log'));
  await keep(client, dir, to, hasIdle);
  const preamble = await client.send('CONFIG', 'SET', 'aof-use-rdb-preamble', 'yes');
  if (preamble.kind === 'error') return;
  await touch(client, 'string:1', 'IDLETIME', IDLE_SECONDS);
  await rewrite(client);
  await keepLog(dir, join(to, 'preamble'));
  await must(client, 'CONFIG', 'SET', 'aof-use-rdb-preamble', 'no');
}

async function writePlain(client: RespClient, dir: string, to: string): Promise<void> {
  await must(client, 'DEL', LONG_KEY);
  await must(client, 'CONFIG', 'SET', 'rdbcompression', 'no');
  await client.send('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lfu');
  const hasUses = await touch(client, 'string:1', 'FREQ', USES);
  await keep(client, dir, to, hasUses);
  await rewrite(client);
  await keepLog(dir, join(to, 'rewritten'));
}

async function write(name: string, command: readonly string[]): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), 'respd-corpus-'));
  const to = join(FILES, name);
  await rm(to, { recursive: true, force: true });
  // Before Redis 7 there is no such directive, and DEBUG is always there.
  const debug = /^redis-[2-6]\./.test(name) ? [] : ['--enable-debug-command', 'yes'];
  const server = await ServerProcess.other(command, dir, ...ARGS, ...debug).ready();
  const client = await server.connect();
  try {
    for (const [setting, value] of SETTINGS) await client.send('CONFIG', 'SET', setting, value);
    await fill(client);
    await writeCompressed(client, dir, join(to, 'compressed'));
    await writePlain(client, dir, join(to, 'plain'));
  } finally {
    client.close();
    await server.kill();
    await rm(dir, { recursive: true, force: true });
  }
}

for (const arg of process.argv.slice(2)) {
  const [name, command] = arg.split('=') as [string, string];
  await write(name, command.split(' '));
  console.log(`${name}: done`);
}
