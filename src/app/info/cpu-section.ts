/** INFO cpu: the CPU time of the process, its children and its main thread, in seconds. */

import { statFields } from '../../platform/processes.js';
import { trySystem } from '../../platform/try-system.js';
import { recent } from '../../server/recent.js';
import type { InfoSection } from './context.js';

/** Ticks per second in /proc. */
const PROC_TICKS = 100;
/** Field indexes in /proc/…/stat, counted from the field after the program's name. */
const CHILDREN_USER = 13;
const CHILDREN_SYSTEM = 14;

/** In microseconds; 0 on systems other than Linux. It is cached per process, not per server. */
const childrensUsage = recent((): NodeJS.CpuUsage => {
  const fields = trySystem(() => statFields('/proc/self/stat'));
  const micros = (i: number) => (Number(fields?.[i] ?? 0) * 1e6) / PROC_TICKS;
  return { system: micros(CHILDREN_SYSTEM), user: micros(CHILDREN_USER) };
});

export const cpuSection: InfoSection = {
  name: 'cpu',
  title: 'CPU',
  shown: 'default',
  write(out): void {
    const add = (suffix: string, { system, user }: NodeJS.CpuUsage): void => {
      out.add(`used_cpu_sys${suffix}`, seconds(system));
      out.add(`used_cpu_user${suffix}`, seconds(user));
    };
    add('', process.cpuUsage());
    add('_children', childrensUsage());
    add('_main_thread', process.threadCpuUsage());
  },
};

function seconds(micros: number): string {
  return (micros / 1e6).toFixed(6);
}
