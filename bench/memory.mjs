/**
 * Compares the resident bytes per key of respd and Redis.
 *
 * Both start empty and get the same data: 17-byte keys with 20-byte values. The growth of the
 * process divided by the number of keys includes everything: the hash table, allocator overhead
 * and, for respd, the memory that V8 used to run the code.
 *
 * V8's young generation is pinned to one size. Otherwise it varies unpredictably by 7 MiB, a third
 * of the size of a list of a million elements.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { residentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { bringIntoUse, redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { drive, Template } from './lib/wire.mjs';

const KEY = 'key:#############';
const VALUE = 'xxxxxxx#############';
const SETTLE_SAMPLE_MS = 200;
const SETTLE_SAMPLES = 5;
const SETTLE_TOLERANCE = 0.002;
const MAX_SETTLE_MS = 10_000;
const WARM_UP_REQUESTS = 30_000;

/**
 * How a collection is filled: a command with a `#` placeholder, sent repeatedly.
 * @typedef {{ name: string, args: string[], share: number, limit: number }} Filling
 */

/**
 * One collection of each type, many small hashes, and many counters. `share` is the number of commands per
 * requested member.
 * @type {Filling[]}
 */
const FILLINGS = [
  { name: 'set', args: ['SADD', 's', 'member:#########'] },
  { name: 'set of numbers', args: ['SADD', 'n', '1##############'] },
  { name: 'hash', args: ['HSET', 'h', 'field:##########', VALUE] },
  { name: 'sorted set', args: ['ZADD', 'z', '############', 'member:#########'] },
  { name: 'list', args: ['RPUSH', 'l', VALUE] },
  { name: 'stream', args: ['XADD', 'x', '#############-1', 'field', VALUE] },
]
  .map((filling) => ({ ...filling, share: 1, limit: GOALS.memory.membersRatio }))
  .concat(
    {
      name: 'small hashes (5 fields)',
      args: ['HSET', 'user:########', ...smallHash()],
      share: 0.4,
      limit: GOALS.memory.smallHashesRatio,
    },
    {
      name: 'integer keys',
      args: ['SET', KEY, '1#######'],
      share: 2,
      limit: GOALS.memory.membersRatio,
    },
  );

function smallHash() {
  return [
    'name',
    'somebody',
    'mail',
    'somebody@example.org',
    'age',
    '42',
    'city',
    'Rome',
    'n',
    '1',
  ];
}

/** @typedef {{ server: string, before: number, after: number, bytesPerKey: number }} Row */

/** @param {{ keys: number }} options */
export async function benchMemory({ keys }) {
  const about = machine();
  console.log(`## Bytes per key\n\n${machineLine(about)}`);
  console.log(`${thousands(keys)} keys of ${KEY.length} bytes, values of ${VALUE.length} bytes\n`);
  const respd = await measure('respd', respdCommand(), keys);
  const redis = await measure('redis', redisCommand(), keys);
  const ratio = respd.bytesPerKey / redis.bytesPerKey;
  const rows = [respd, redis].map((row) => [
    row.server,
    mebibytes(row.before),
    mebibytes(row.after),
    row.bytesPerKey.toFixed(1),
  ]);
  console.log(table(['server', 'MiB before', 'MiB after', 'bytes per key'], rows));
  console.log(`\nratio ${ratio.toFixed(2)}, goal: at most ${GOALS.memory.keysRatio}`);
  const broken = `a key costs ${ratio.toFixed(2)} times Redis's memory, goal ${GOALS.memory.keysRatio}`;
  return {
    name: 'memory',
    machine: about,
    keys,
    rows: [respd, redis],
    ratio,
    broken: ratio > GOALS.memory.keysRatio ? [broken] : [],
  };
}

/** @param {{ members: number }} options */
export async function benchMembers({ members }) {
  const about = machine();
  console.log(`## Bytes per member\n\n${machineLine(about)}`);
  const keys = `${thousands(members * 0.4)} hashes, or ${thousands(members * 2)} integers`;
  console.log(`one key of ${thousands(members)} members, ${keys}\n`);
  const rows = [];
  const broken = [];
  for (const { name, args, share, limit } of FILLINGS) {
    const total = Math.round(members * share);
    const respd = await measure('respd', respdCommand(), total, args);
    const redis = await measure('redis', redisCommand(), total, args);
    const ratio = respd.bytesPerKey / redis.bytesPerKey;
    rows.push([name, respd.bytesPerKey, redis.bytesPerKey, ratio, limit]);
    if (ratio > limit)
      broken.push(`${name}: ${ratio.toFixed(2)} times Redis's memory, goal ${limit}`);
  }
  const shown = rows.map(([name, ours, theirs, ratio, limit]) => [
    String(name),
    Number(ours).toFixed(1),
    Number(theirs).toFixed(1),
    Number(ratio).toFixed(2),
    String(limit),
  ]);
  console.log(table(['', 'respd', 'redis', 'ratio', 'goal'], shown));
  return { name: 'members', machine: about, members, rows, broken };
}

/**
 * @param {string} name
 * @param {string[]} command
 * @param {number} keys
 * @param {string[]} [args] of the command that stores one of them
 * @param {Template} [warmUp] requests that run before the first measurement and leave no data
 * @returns {Promise<Row>}
 */
export async function measure(name, command, keys, args = ['SET', KEY, VALUE], warmUp = undefined) {
  const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --max-semi-space-size=1`;
  const server = await startServer(name, command, { env: { ...process.env, NODE_OPTIONS } });
  try {
    if (name === 'respd') await bringIntoUse(server);
    if (warmUp !== undefined) {
      const total = WARM_UP_REQUESTS;
      await drive({ port: server.port, connections: 1, depth: 250, total, template: warmUp });
    }
    const before = await settledBytes(server.pid);
    // Stream IDs must start at 1.
    const template = new Template(args, [(index) => index + 1]);
    await drive({ port: server.port, connections: 1, depth: 500, total: keys, template });
    const after = await settledBytes(server.pid);
    return { server: name, before, after, bytesPerKey: (after - before) / keys };
  } finally {
    await server.stop();
  }
}

/**
 * Resident memory once it has stopped changing.
 * @param {number} pid
 */
async function settledBytes(pid) {
  const deadline = Date.now() + MAX_SETTLE_MS;
  let reference = residentBytes(pid);
  let steady = 0;
  while (steady < SETTLE_SAMPLES && Date.now() < deadline) {
    await sleep(SETTLE_SAMPLE_MS);
    const now = residentBytes(pid);
    const isSteady = Math.abs(now - reference) <= reference * SETTLE_TOLERANCE;
    steady = isSteady ? steady + 1 : 0;
    if (!isSteady) reference = now;
  }
  return residentBytes(pid);
}

/** @param {number} bytes */
function mebibytes(bytes) {
  return (bytes / 1024 / 1024).toFixed(1);
}
