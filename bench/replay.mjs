/**
 * Compares how respd and Redis load realistic AOFs (lib/mixed-aof.mjs). It measures CPU time, which
 * hardly depends on other load on the machine.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GOALS } from './lib/goals.mjs';
import { FOLDER, LOGS, openAof } from './lib/mixed-aof.mjs';
import { ratioCells } from './lib/paired.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { compareStarts } from './lib/starts.mjs';

/** @param {{ commands: number, patience: number }} options */
export async function benchReplay({ commands, patience }) {
  const about = machine();
  console.log(`## Loading an AOF\n\n${machineLine(about)}`);
  console.log(`${thousands(commands)} commands\n`);
  const rows = [];
  const broken = [];
  for (const log of LOGS) {
    const dir = mkdtempSync(join(tmpdir(), 'respd-bench-log-'));
    try {
      openAof(dir, log, commands);
      const { cpu } = await compareStarts(dir, FOLDER, ['--appendonly', 'yes'], patience);
      const { ratio } = cpu;
      rows.push({ what: log.what, ...cpu });
      if (ratio > GOALS.replayRatio)
        broken.push(`${log.what}: ${ratio.toFixed(2)} times Redis's CPU time`);
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  }
  const cells = rows.map((row) => [
    row.what,
    row.ours.toFixed(2),
    row.theirs.toFixed(2),
    ...ratioCells(row, GOALS.replayRatio),
  ]);
  console.log(table(['AOF', 'respd CPU s', 'redis CPU s', 'ratio', '95% interval'], cells));
  console.log(`\nGoal: a ratio of at most ${GOALS.replayRatio}, excluding startup`);
  return { name: 'replay', machine: about, commands, rows, broken };
}
