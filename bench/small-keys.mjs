/**
 * Resident bytes per key, for keys that hold one element, of each type.
 *
 * Each row starts its own servers. They first create and delete keys of the row's type, so that the
 * memory which V8 needs to compile and run those commands is not attributed to the keys.
 */
import { GOALS } from './lib/goals.mjs';
import { machine, machineLine, marked, misses, table, thousands } from './lib/report.mjs';
import { redisCommand, respdCommand } from './lib/servers.mjs';
import { encode, Template } from './lib/wire.mjs';
import { measure } from './memory.mjs';

const KEY = 'key:#############';
const ELEMENT = `${'x'.repeat(87)}#############`;
const GOAL = GOALS.memory.oneElementRatio;

/**
 * `share` is the fraction of the keys to create. `isModule` marks the types that Redis lacks
 * without its modules.
 * @type {{ name: string, args: string[], goal?: number, share?: number, isModule?: boolean }[]}
 */
const ROWS = [
  { name: 'set', args: ['SADD', KEY, ELEMENT], goal: GOAL },
  { name: 'sorted set', args: ['ZADD', KEY, '1', ELEMENT], goal: GOAL },
  { name: 'hash', args: ['HSET', KEY, 'f', ELEMENT], goal: GOAL },
  {
    name: 'hash with a field TTL',
    args: ['HSETEX', KEY, 'EX', '9999', 'FIELDS', '1', 'f', ELEMENT],
    goal: GOAL,
  },
  { name: 'list', args: ['RPUSH', KEY, ELEMENT], goal: GOAL },
  { name: 'stream', args: ['XADD', KEY, '1-1', 'f', ELEMENT], share: 0.5 },
  {
    name: 'vector set',
    args: ['VADD', KEY, 'VALUES', '4', '1', '2', '3', '4', ELEMENT],
    share: 0.1,
  },
  { name: 'time series', args: ['TS.ADD', KEY, '1', '1'], share: 0.5, isModule: true },
  { name: 'JSON document', args: ['JSON.SET', KEY, '$', `{"f":"${ELEMENT}"}`], isModule: true },
];

/** @param {{ keys: number }} options */
export async function benchSmallKeys({ keys }) {
  const about = machine();
  console.log(`## Bytes per key of one element\n\n${machineLine(about)}`);
  console.log(`up to ${thousands(keys)} keys, elements of ${ELEMENT.length} bytes\n`);
  const wanted = new RegExp(process.env.ROWS ?? '');
  const rows = [];
  for (const { name, args, goal = Infinity, share = 1, isModule } of ROWS) {
    if (!wanted.test(name)) continue;
    const warmUp = new Template(encode(args) + encode(['DEL', KEY]));
    warmUp.replies = 2;
    /** @param {string} server @param {string[]} command */
    const bytesOf = async (server, command) =>
      (await measure(server, command, Math.round(keys * share), args, warmUp)).bytesPerKey;
    const ours = await bytesOf('respd', respdCommand());
    const theirs = isModule ? undefined : await bytesOf('redis', redisCommand());
    rows.push({ name, ours, theirs, goal });
  }
  const shown = rows.map(({ name, ours, theirs, goal }) => [
    name,
    ours.toFixed(0),
    theirs?.toFixed(0) ?? '',
    theirs === undefined ? '' : marked(ours / theirs, goal),
    goal === Infinity ? '' : String(goal),
  ]);
  console.log(table(['', 'respd', 'redis', 'ratio', 'goal'], shown));
  const broken = rows
    .filter(({ ours, theirs, goal }) => theirs !== undefined && misses(ours / theirs, goal))
    .map(({ name, goal }) => `a ${name} of one element: more than ${goal} times Redis's memory`);
  return { name: 'small-keys', machine: about, keys, rows, broken };
}
