/**
 * Compares how respd and Redis load realistic AOFs (lib/mixed-aof.mjs). It measures CPU time, which
 * hardly depends on other load on the machine.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GOALS } from './lib/goals.mjs';
import { FOLDER, LOGS, openAof } from './lib/mixed-aof.mjs';
import { machine, machineLine, table, thousands } from './lib/report.mjs';
import { compareStarts } from './lib/starts.mjs';

/** @param {{ commands: number, rounds: number }} options */
export async function benchReplay({ commands, rounds }) {
  const about = machine();
  console.log(`## Loading an AOF\n\n${machineLine(about)}`);
  console.log(`${thousands(commands)} commands; median of ${rounds}\n`);
  const rows = [];
  const broken = [];
  for (const log of LOGS) {
    const dir = mkdtempSync(join(tmpdir(), 'respd-bench-log-'));
    try {
      openAof(dir, log, commands);
      const [ours, theirs] = await compareStarts(dir, FOLDER, ['--appendonly', 'yes'], rounds);
      const ratio = ours.cpu / theirs.cpu;
      rows.push({ what: log.what, ours, theirs, ratio });
      if (ratio > GOALS.replayRatio)
        broken.push(`${log.what}: ${ratio.toFixed(2)} times Redis's CPU time`);
    } finally {
      rmSync(dir, { recursive: true, force: true });
    }
  }
  console.log(
    table(
      [
        'AOF',
        'respd CPU s',
        'redis CPU s',
        'ratio',
        'respd incl. startup',
        'redis incl. startup',
        'ratio',
      ],
      rows.map(({ what, ours, theirs, ratio }) => [
        what,
        ours.cpu.toFixed(2),
        theirs.cpu.toFixed(2),
        ratio.toFixed(2),
        ours.wholeCpu.toFixed(2),
        theirs.wholeCpu.toFixed(2),
        (ours.wholeCpu / theirs.wholeCpu).toFixed(2),
      ]),
    ),
  );
  console.log(`\nGoal: a ratio of at most ${GOALS.replayRatio}, excluding startup`);
  return { name: 'replay', machine: about, commands, rows, broken };
}
