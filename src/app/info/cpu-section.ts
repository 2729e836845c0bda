/** INFO cpu: the CPU time of the process, its children and its main thread, in seconds. */

import { statFields } from '../../platform/processes.js';
import { recent } from '../../server/recent.js';
import type { InfoSection } from './context.js';

/** Ticks per second in /proc. */
const PROC_TICKS = 100;
/** Field indexes in /proc/…/stat, counted from the field after the program's name. */
const USER = 11;
const SYSTEM = 12;
const CHILDREN_USER = 13;
const CHILDREN_SYSTEM = 14;

/** Cached per process, not per server. */
const recentTimes = recent(() => ({
  main: procTimes('/proc/thread-self/stat', SYSTEM, USER),
  children: procTimes('/proc/self/stat', CHILDREN_SYSTEM, CHILDREN_USER),
}));

export const cpuSection: InfoSection = {
  name: 'cpu',
  title: 'CPU',
  shown: 'default',
  write(out): void {
    const { user, system } = process.cpuUsage();
    const own = [seconds(system), seconds(user)];
    const { main = own, children = [seconds(0), seconds(0)] } = recentTimes();
    out.add('used_cpu_sys', own[0]!);
    out.add('used_cpu_user', own[1]!);
    out.add('used_cpu_sys_children', children[0]!);
    out.add('used_cpu_user_children', children[1]!);
    out.add('used_cpu_sys_main_thread', main[0]!);
    out.add('used_cpu_user_main_thread', main[1]!);
  },
};

/** Two times in seconds from a stat file; undefined on systems other than Linux. */
function procTimes(path: string, first: number, second: number): string[] | undefined {
  try {
    const fields = statFields(path);
    return [first, second].map((i) => seconds((Number(fields[i]) * 1e6) / PROC_TICKS));
  } catch {
    return undefined;
  }
}

function seconds(micros: number): string {
  return (micros / 1e6).toFixed(6);
}
