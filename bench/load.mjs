/**
 * Measures how long respd and Redis take to load the same RDB file, and the same AOF of commands:
 * the time from process start to the first PONG, minus that of an empty start.
 */

import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { redisCommand, startServer } from './lib/servers.mjs';
import { compareStarts } from './lib/starts.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const ROUNDS = 3;
const CONNECTIONS = 8;
const DEPTH = 64;
const POLL_MS = 50;
const KEY = 'key:#############';
const VALUE = 'xxxxxxx#############';
const FILES = [
  { what: 'dump.rdb', part: 'dump.rdb', args: [] },
  { what: 'AOF commands', part: 'appendonlydir', args: ['--appendonly', 'yes'] },
];

/** @param {{ keys: number }} options */
export async function benchLoad({ keys }) {
  const about = machine();
  console.log(`## Loading\n\n${machineLine(about)}`);
  console.log(`${thousands(keys)} keys; median of ${ROUNDS}\n`);
  const dir = mkdtempSync(join(tmpdir(), 'respd-bench-data-'));
  try {
    await makeFiles(dir, keys);
    const rows = [];
    const broken = [];
    for (const { what, part, args } of FILES) {
      const [ours, theirs] = await compareStarts(dir, part, args, ROUNDS);
      const ratio = ours.seconds / theirs.seconds;
      rows.push({ what, ours, theirs, ratio });
      if (ratio > GOALS.loadRatio)
        broken.push(`${what}: ${ratio.toFixed(2)} times Redis's load time`);
    }
    console.log(
      table(
        ['file', 'respd s', 'redis s', 'ratio', 'respd CPU s', 'redis CPU s', 'MiB', 'redis MiB'],
        rows.map(({ what, ours, theirs, ratio }) => [
          what,
          ours.seconds.toFixed(2),
          theirs.seconds.toFixed(2),
          ratio.toFixed(2),
          ours.cpu.toFixed(2),
          theirs.cpu.toFixed(2),
          thousands(ours.bytes / 1024 / 1024),
          thousands(theirs.bytes / 1024 / 1024),
        ]),
      ),
    );
    console.log(`\nGoal: a ratio of at most ${GOALS.loadRatio}`);
    return { name: 'load', machine: about, keys, rows, broken };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/**
 * Uses redis-server to write the RDB file and the AOF.
 * @param {string} dir
 * @param {number} keys
 */
async function makeFiles(dir, keys) {
  const args = ['--dir', dir, '--appendonly', 'yes', '--aof-use-rdb-preamble', 'no'];
  const server = await startServer('redis-server', [...redisCommand(), ...args]);
  try {
    const { port } = server;
    const template = new Template(['SET', KEY, VALUE]);
    await drive({ port, connections: CONNECTIONS, depth: DEPTH, total: keys, template });
    await ask(port, ['BGREWRITEAOF']);
    do await sleep(POLL_MS);
    while ((await ask(port, ['INFO', 'persistence'])).includes('rewrite_in_progress:1'));
    await ask(port, ['SAVE']).catch(() => '');
    while (!(await ask(port, ['PING']).catch(() => '')).startsWith('+PONG')) await sleep(POLL_MS);
  } finally {
    await server.stop();
  }
  console.log(`dump.rdb has ${thousands(statSync(join(dir, 'dump.rdb')).size)} bytes\n`);
}
