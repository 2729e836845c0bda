/**
 * Measures how long respd and Redis take to load the same RDB file, and the same AOF of commands: from the start
 * of the process to the first PONG, minus an empty start. Redis writes both files.
 */

import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { ratioCells } from './lib/paired.mjs';
import { machine, machineLine, misses, table, thousands } from './lib/report.mjs';
import { redisCommand, startServer } from './lib/servers.mjs';
import { compareStarts } from './lib/starts.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const POLL_MS = 50;
const VALUE = 'xxxxxxx#############';
const TEXT = `{"id":"#########","tags":["new","new","sale"],"note":"${'the same words again, '.repeat(6)}"}`;

/** Each kind of data: its share of the elements, its elements per key, and the command that adds one. */
const DATA = [
  { share: 0.25, perKey: 1, args: ['SET', 'key:#########', VALUE] },
  { share: 0.0625, perKey: 1, args: ['SET', 'text:#########', TEXT, 'PXAT', '4000000000000'] },
  { share: 0.1875, perKey: 10, args: ['HSET', 'user:#########', 'field:#########', VALUE] },
  { share: 0.0625, perKey: 20_000, args: ['HSET', 'hash:#########', 'field:#########', VALUE] },
  { share: 0.125, perKey: 1000, args: ['RPUSH', 'list:#########', VALUE] },
  { share: 0.125, perKey: 20_000, args: ['SADD', 'set:#########', 'member:#########'] },
  {
    share: 0.125,
    perKey: 20_000,
    args: ['ZADD', 'zset:#########', '#########', 'member:#########'],
  },
  {
    share: 0.0625,
    perKey: 20_000,
    args: ['XADD', 'stream:#########', '#########-1', 'field', VALUE],
  },
];
const FILES = [
  { what: 'RDB file', part: 'dump.rdb', args: [] },
  { what: 'AOF commands', part: 'appendonlydir', args: ['--appendonly', 'yes'] },
];

/** @param {{ elements: number, patience: number }} options */
export async function benchLoad({ elements, patience }) {
  const about = machine();
  console.log(`## Loading ${thousands(elements)} elements\n\n${machineLine(about)}\n`);
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-data-'));
  try {
    await makeFiles(dir, elements);
    const rows = [];
    for (const { what, part, args } of FILES) {
      const { cpu, seconds } = await compareStarts(dir, part, args, patience);
      rows.push({ what: `${what}, CPU s`, ...cpu }, { what: `${what}, elapsed s`, ...seconds });
    }
    const cells = rows.map((row) => [
      row.what,
      row.ours.toFixed(2),
      row.theirs.toFixed(2),
      ...ratioCells(row, GOALS.loadRatio),
    ]);
    console.log(table(['', 'respd', 'redis', 'ratio', '95% interval'], cells));
    console.log(`\nGoal: a ratio of at most ${GOALS.loadRatio}`);
    const broken = rows
      .filter(({ ratio }) => misses(ratio, GOALS.loadRatio))
      .map(({ what }) => `loading: ${what}`);
    return { name: 'load', machine: about, elements, rows, broken };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** @param {string} dir @param {number} elements */
async function makeFiles(dir, elements) {
  const options = ['--dir', dir, '--appendonly', 'yes', '--aof-use-rdb-preamble', 'no'];
  const server = await startServer('redis-server', [...redisCommand(), ...options]);
  try {
    const { port } = server;
    for (const { args, perKey, share } of DATA) {
      const template = new Template(args, [(i) => Math.floor(i / perKey), (i) => i + 1]);
      await drive({
        port,
        connections: 1,
        depth: 1000,
        total: Math.round(elements * share),
        template,
      });
    }
    const isBusy = async () =>
      /in_progress:1|scheduled:1/.test(await ask(port, ['INFO', 'persistence']));
    for (const command of ['PING', 'BGREWRITEAOF', 'BGSAVE']) {
      await ask(port, [command]);
      do await sleep(POLL_MS);
      while (await isBusy());
    }
  } finally {
    await server.stop();
  }
  console.log(`dump.rdb has ${thousands(statSync(join(dir, 'dump.rdb')).size)} bytes\n`);
}
