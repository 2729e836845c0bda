/**
 * Measures the memory of a server without data or clients: as a process, and as one of 50 embedded
 * servers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { privateBytes, residentBytes } from './lib/process-stats.mjs';
import { machine, machineLine, table } from './lib/report.mjs';
import {
  bareCommand,
  bringIntoUse,
  redisCommand,
  respdCommand,
  SETTLE_MS,
  startServer,
} from './lib/servers.mjs';
import { INDEX_FILE, runScript } from './startup.mjs';

const SERVERS = 50;
const IN_PROCESS = `
  const now = () => (gc(), process.memoryUsage());
  const none = now();
  const { createServer } = await import(${JSON.stringify(INDEX_FILE.href)});
  await createServer();
  const one = now();
  for (let i = 0; i < ${SERVERS}; i++) await createServer();
  const all = now();
  const each = (name) => (all[name] - one[name]) / ${SERVERS};
  const bytes = [one.rss - none.rss, each('rss'), each('heapUsed')];
  process.stdout.write(JSON.stringify(bytes), () => process.exit(0));`;

export async function benchIdle() {
  console.log(`\n## An idle server\n\n${machineLine(machine())}\n`);
  const commands = {
    respd: respdCommand(),
    'bare Node.js': bareCommand(),
    'redis-server': redisCommand(),
  };
  const rows = [];
  for (const [what, command] of Object.entries(commands)) {
    const server = await startServer(what, command);
    await sleep(2 * SETTLE_MS);
    rows.push({ what, bytes: residentBytes(server.pid) });
    if (what === 'respd') {
      const own = privateBytes(server.pid);
      if (own !== undefined) rows.push({ what: 'of which private', bytes: own });
      await bringIntoUse(server);
      const bytes = residentBytes(server.pid);
      rows.push(
        { what: 'respd after load', bytes },
        { what: 'of which the warm-up', bytes: bytes - rows[0].bytes },
      );
    }
    await server.stop();
  }
  const names = ['library and first server', `each of ${SERVERS} more`, 'of which on the V8 heap'];
  const figures = (await runScript(IN_PROCESS, ['--expose-gc'])) ?? [];
  rows.push(...figures.map((bytes, i) => ({ what: names[i], bytes })));
  console.log(
    table(
      ['what', 'resident MiB'],
      rows.map(({ what, bytes }) => [what, (bytes / 2 ** 20).toFixed(2)]),
    ),
  );
  return { name: 'idle', rows, broken: [] };
}
