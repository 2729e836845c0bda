/**
 * Compares the CPU time of commands on bitmaps of 1 MB and on dense HyperLogLogs with Redis's, in paired rounds.
 * One client sends pipelines of 16, so that the network is a small part of each figure.
 */
import { GOALS } from './lib/goals.mjs';
import { paired, ratioCells } from './lib/paired.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { misses, table } from './lib/report.mjs';
import { seeded } from './lib/seeded.mjs';
import { bringIntoUse, redisCommand, respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

const BITMAP_BYTES = 1 << 20;
const ELEMENTS = 100_000;
const BITMAP = { total: 320, goal: GOALS.bytes.bitmaps };
const HYPERLOGLOG = { total: 3200, goal: GOALS.bytes.hyperLogLogs };

const ROWS = [
  { command: 'BITCOUNT a', ...BITMAP },
  { command: 'BITCOUNT a 13 -13 BIT', ...BITMAP },
  { command: 'BITPOS zeros 1', ...BITMAP },
  { command: 'BITOP AND c a b', ...BITMAP },
  { command: 'BITOP NOT c a', ...BITMAP },
  { command: 'BITOP DIFF c a b', ...BITMAP },
  { command: 'BITOP ONE c a b', ...BITMAP },
  { command: 'PFCOUNT x y', ...HYPERLOGLOG },
  { command: 'PFMERGE z x y', ...HYPERLOGLOG },
];

/** @param {import('./lib/servers.mjs').BenchServer} server */
async function fill(server) {
  const { port } = server;
  const random = seeded(1);
  for (const key of ['a', 'b']) {
    const bytes = Buffer.alloc(BITMAP_BYTES).map(() => 64 + random() * 64);
    await ask(port, ['SET', key, bytes.toString()]);
  }
  await ask(port, ['SET', 'zeros', '\0'.repeat(BITMAP_BYTES)]);
  for (const key of ['x', 'y']) {
    const template = new Template(['PFADD', key, `${key}########`]);
    await drive({ port, connections: 1, depth: 1000, total: ELEMENTS, template });
  }
  await bringIntoUse(server);
}

export async function benchBitmaps() {
  const ours = await startServer('respd', respdCommand());
  const theirs = await startServer('redis', redisCommand());
  await Promise.all([ours, theirs].map(fill));
  const rows = [];
  for (const { command, total, goal } of ROWS) {
    const args = command.split(' ');
    // Redis before 8.2 lacks some operations of BITOP.
    if ((await ask(theirs.port, args)).startsWith('-')) continue;
    const template = new Template(args);
    /** @param {{ pid: number, port: number }} server */
    const round = async ({ pid, port }) => {
      const before = cpuTimeNs(pid);
      await drive({ port, connections: 1, depth: 16, total, template });
      return (cpuTimeNs(pid) - before) / 1000 / total;
    };
    const result = await paired(
      () => round(ours),
      () => round(theirs),
      { seconds: 2 },
    );
    rows.push({ command, goal, ...result });
  }
  await Promise.all([ours.stop(), theirs.stop()]);
  const shown = rows.map((row) => [
    row.command,
    row.ours.toFixed(1),
    row.theirs.toFixed(1),
    ...ratioCells(row, row.goal),
    `${row.goal}`,
  ]);
  const head = ['command', 'respd, us', 'Redis, us', 'ratio', '95% interval', 'goal'];
  console.log(`## Bitmaps and HyperLogLogs\n\n${table(head, shown)}`);
  const broken = rows.filter((row) => misses(row.ratio, row.goal)).map((row) => row.command);
  return { name: 'bitmaps', rows, broken };
}
