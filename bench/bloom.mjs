/**
 * Compares the CPU time of BF.ADD with respd's own SADD. Each round fills a new key, then adds all
 * items again.
 */
import { GOALS } from './lib/goals.mjs';
import { cpuTimeNs } from './lib/process-stats.mjs';
import { marked, median, misses, table } from './lib/report.mjs';
import { respdCommand, startServer } from './lib/servers.mjs';
import { ask, drive, Template } from './lib/wire.mjs';

/** @param {{ depths: number[], rounds: number, keys?: number }} options */
export async function benchBloom({ depths, rounds, keys = 100_000 }) {
  const server = await startServer('respd', respdCommand());
  const { pid, port } = server;
  /**
   * Returns microseconds per item, by kind of key and pass.
   * @param {number} depth
   */
  const round = async (depth) => {
    await ask(port, ['FLUSHALL']);
    await ask(port, ['BF.RESERVE', 'reserved', '0.01', `${keys}`]);
    /** @type {Record<string, number>} */
    const us = {};
    for (const pass of ['new', 'known']) {
      for (const key of ['set', 'reserved', 'growing']) {
        const template = new Template([
          key === 'set' ? 'SADD' : 'BF.ADD',
          key,
          'element:############',
        ]);
        const before = cpuTimeNs(pid);
        await drive({ port, connections: 50, depth, total: keys, template });
        us[`${key} ${pass}`] = (cpuTimeNs(pid) - before) / 1000 / keys;
      }
    }
    return us;
  };
  const rows = [];
  await round(64);
  for (const depth of depths) {
    const runs = [];
    while (runs.length < rounds) runs.push(await round(depth));
    for (const key of ['reserved', 'growing']) {
      for (const pass of ['new', 'known']) {
        rows.push({
          what: `${key} filter, ${pass} items, pipeline ${depth}`,
          us: median(runs.map((us) => us[`${key} ${pass}`])),
          ratio: median(runs.map((us) => us[`${key} ${pass}`] / us[`set ${pass}`])),
        });
      }
    }
  }
  await server.stop();
  const goal = GOALS.bloomOfSet;
  const shown = rows.map(({ ratio, us, what }) => [what, us.toFixed(2), marked(ratio, goal)]);
  console.log(
    `## Bloom filters\n\n${table(['BF.ADD', 'us', `ratio to SADD, goal ${goal}`], shown)}`,
  );
  const broken = rows
    .filter(({ ratio }) => misses(ratio, goal))
    .map(({ what }) => `BF.ADD: ${what}`);
  return { name: 'bloom', rows, broken };
}
