/**
 * The first write to a large value during BGSAVE: how long the writer waits, and the slowest PING of another
 * client meanwhile. `rdb-key-save-delay` keeps the save from reaching the value first.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { startProbe } from './lib/probe.mjs';
import { machine, machineLine, marked, table, thousands } from './lib/report.mjs';
import { respdCommand, SETTLE_MS, startServer } from './lib/servers.mjs';
import { drive, Line, Template } from './lib/wire.mjs';

/** The same command fills the value and is the measured write. */
const VALUES = [
  { name: 'sorted set', args: ['ZADD', 'k', '############', 'member:#########'] },
  { name: 'hash', args: ['HSET', 'k', 'field:##########', 'value'] },
  { name: 'set', args: ['SADD', 'k', 'member:#########'] },
  { name: 'list', args: ['RPUSH', 'k', 'element:#########'] },
  { name: 'stream', args: ['XADD', 'k', '*', 'field', '#########'] },
  { name: 'array', args: ['ARINSERT', 'k', 'element:#########'] },
];

/** @param {{ members: number }} options */
export async function benchFirstWrite({ members }) {
  const about = machine();
  console.log(`## The first write during a snapshot\n\n${machineLine(about)}`);
  console.log(`${thousands(members)} members each; ms\n`);
  const rows = [];
  const broken = [];
  for (const { name, args } of VALUES) {
    const { pingMs, writerMs } = await measure(members, args);
    rows.push([name, writerMs.toFixed(0), marked(pingMs, GOALS.firstWritePingMs)]);
    if (pingMs > GOALS.firstWritePingMs) broken.push(`${name}: a PING of ${pingMs.toFixed(1)} ms`);
  }
  console.log(table(['value', 'writer delay', 'slowest PING'], rows));
  console.log(`\nGoal: no PING slower than ${GOALS.firstWritePingMs} ms`);
  return { name: 'first-write', machine: about, members, rows, broken };
}

/** @param {number} members @param {string[]} args */
async function measure(members, args) {
  const command = [...respdCommand(), '--rdb-key-save-delay', '60000000'];
  const server = await startServer('respd', command);
  const line = await Line.open(server.port);
  const probe = startProbe(server);
  try {
    await line.ask(['SET', 'first', 'v']);
    const template = new Template(args);
    await drive({ port: server.port, connections: 4, depth: 256, total: members, template });
    await probe.summary();
    await line.ask(['BGSAVE']);
    await sleep(SETTLE_MS);
    await probe.summary();
    const begin = performance.now();
    const reply = await line.ask(args.map((arg) => arg.replace(/#+/, '1')));
    const writerMs = performance.now() - begin;
    if (reply.startsWith('-')) throw new Error(`${args[0]}: ${reply}`);
    await sleep(100);
    return { writerMs, pingMs: (await probe.summary()).worst };
  } finally {
    probe.stop();
    line.close();
    await server.stop();
  }
}
