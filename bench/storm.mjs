/**
 * Measures a connection burst, as after a restart: many clients connect at once to a new server and
 * send a PING.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs, residentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, marked, median, misses, table, thousands } from './lib/report.mjs';
import {
  bareCommand,
  bringIntoUse,
  redisCommand,
  respdCommand,
  SETTLE_MS,
  startServer,
} from './lib/servers.mjs';

const CLIENTS = 2000;
/**
 * The heap grows in large steps, so memory per idle connection is measured over this many bursts.
 */
const IDLE_STORMS = 4;

/** @param {{ rounds: number }} options */
export async function benchStorm({ rounds }) {
  console.log(`\n## ${thousands(CLIENTS)} connections at once\n\n${machineLine(machine())}\n`);
  const commands = Object.entries({
    respd: respdCommand(),
    'bare Node.js': bareCommand(),
    'redis-server': redisCommand(),
  });
  /** @type {Awaited<ReturnType<typeof measure>>[][]} */
  const runs = commands.map(() => []);
  for (let round = 0; round < rounds; round++) {
    for (const [i, [name, command]] of commands.entries())
      runs[i].push(await measure(name, command, round === 0));
  }
  const rows = runs.map((all, i) => ({
    name: commands[i][0],
    connectMs: Math.max(...all.map((run) => run.connectMs)),
    replyMs: median(all.map((run) => run.replyMs)),
    cpuUs: median(all.map((run) => run.cpuUs)),
    bytes: all[0].bytes,
  }));
  const head = [
    'server',
    'longest connect ms',
    'last reply ms',
    'CPU µs per client',
    'bytes per idle client',
  ];
  console.log(
    table(
      head,
      rows.map(({ name, ...figures }) => [name, ...Object.values(figures).map(thousands)]),
    ),
  );
  const [ours, bare] = rows;
  /** @type {[string, number, number][]} */
  const checks = [
    ['longest connect, ms', ours.connectMs, GOALS.storm.connectMs],
    ['last reply, ratio to the bare server', ours.replyMs / bare.replyMs, GOALS.storm.ofBare],
    ['bytes of an idle connection', ours.bytes, GOALS.storm.idleConnectionBytes],
  ];
  const broken = checks
    .filter(([, figure, goal]) => misses(figure, goal))
    .map(([what, figure]) => `${what}: ${figure.toFixed(2)}`);
  const cells = checks.map(([what, figure, goal]) => [what, marked(figure, goal), String(goal)]);
  console.log(`\n${table(['respd', 'result', 'goal'], cells)}`);
  return { name: 'storm', rows, broken };
}

/** @param {string} name @param {string[]} command @param {boolean} withMemory */
async function measure(name, command, withMemory) {
  const server = await startServer(name, command);
  const { pid, port, stop } = server;
  await (name === 'respd' ? bringIntoUse(server) : sleep(SETTLE_MS));
  const [beforeNs, beforeBytes] = [cpuTimeNs(pid), residentBytes(pid)];
  const { sockets, connectMs, replyMs } = await storm(port);
  const cpuUs = (cpuTimeNs(pid) - beforeNs) / 1000 / CLIENTS;
  while (withMemory && sockets.length < IDLE_STORMS * CLIENTS)
    sockets.push(...(await storm(port)).sockets);
  const bytes = (residentBytes(pid) - beforeBytes) / sockets.length;
  // A TCP reset leaves no port in TIME_WAIT.
  for (const socket of sockets) socket.resetAndDestroy();
  await stop();
  return { connectMs, replyMs, cpuUs, bytes };
}

/** @param {number} port */
async function storm(port) {
  const sockets = Array.from({ length: CLIENTS }, () => connect(port, '127.0.0.1'));
  // All sockets start connecting when the current turn ends.
  const began = performance.now();
  let connectMs = 0;
  for (const socket of sockets) {
    socket.once('connect', () => {
      connectMs = performance.now() - began;
      socket.write('PING\r\n');
    });
  }
  await Promise.all(sockets.map((socket) => once(socket, 'data')));
  return { sockets, connectMs, replyMs: performance.now() - began };
}
