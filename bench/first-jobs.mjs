/** Measures the peak memory and the CPU time of a new server's first 30,000 BullMQ jobs. Needs Linux. */
import { GOALS } from './lib/goals.mjs';
import { runJobMix } from './lib/job-mix.mjs';
import { machine, machineLine, marked, median, misses, table } from './lib/report.mjs';
import { redisCommand, respdCommand } from './lib/servers.mjs';

const RUNS = 5;

/** @typedef {Awaited<ReturnType<typeof runJobMix>>} Figures */
/** @type {{ what: string, of: (figures: Figures) => number, goal: number }[]} */
const ROWS = [
  { what: 'Peak RSS, MB', of: (run) => run.peakBytes / 1e6, goal: GOALS.firstJobs.memory },
  { what: 'CPU, s', of: (run) => run.cpuSeconds, goal: Number.POSITIVE_INFINITY },
  { what: 'The last 10,000, µs a job', of: (run) => run.warmMicros, goal: GOALS.firstJobs.warm },
];

export async function benchFirstJobs() {
  const about = machine();
  console.log(`## The first 30,000 BullMQ jobs\n\n${machineLine(about)}\n`);
  /** @type {Figures[][]} */
  const runs = [];
  for (let i = 0; i < RUNS; i++)
    runs.push([await runJobMix('respd', respdCommand()), await runJobMix('redis', redisCommand())]);
  const rows = ROWS.map(({ what, of, goal }) => ({
    what,
    goal,
    ours: median(runs.map(([ours]) => of(ours))),
    theirs: median(runs.map(([, theirs]) => of(theirs))),
    ratio: median(runs.map(([ours, theirs]) => of(ours) / of(theirs))),
  }));
  const cells = rows.map(({ what, ours, theirs, ratio, goal }) => [
    what,
    ours.toFixed(1),
    theirs.toFixed(1),
    marked(ratio, goal),
  ]);
  console.log(table([`Median of ${RUNS}`, 'respd', 'redis', 'ratio'], cells));
  const broken = rows.filter(({ ratio, goal }) => misses(ratio, goal)).map(({ what }) => what);
  return { name: 'first-jobs', machine: about, rows, broken };
}
