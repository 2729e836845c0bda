/**
 * Finds the memory available to this process: the machine's total, or a lower limit set by a container or
 * service manager. The Linux kernel kills a process that exceeds such a limit.
 *
 * A limit belongs to a cgroup, and also applies to its descendants:
 *
 *     /proc/self/cgroup         0::/system.slice/respd.service       (version 2)
 *     /sys/fs/cgroup            /system.slice/respd.service/memory.max
 *     /proc/self/cgroup         4:memory:/docker/7c63…               (version 1)
 *     /sys/fs/cgroup/memory     /docker/7c63…/memory.limit_in_bytes
 *
 * A container does not see the ancestors of its cgroup. Version 1 reports their lowest limit in
 * memory.stat; version 2 does not. deploy/entrypoint.sh reads the same files before Node.js starts.
 *
 * Source: https://docs.kernel.org/admin-guide/cgroup-v2.html and cgroup-v1/memory.html
 */

import { totalmem } from 'node:os';
import { readSystemFile } from '../../platform/system-file.js';

export interface MachineMemory {
  /** The machine's physical memory; Infinity if the system reports 0, which means unknown. */
  readonly totalBytes: number;
  /** The memory that this process's cgroup may use, at most `totalBytes`. */
  readonly usableBytes: number;
}

/** A line of /proc/self/cgroup. The groups are the controllers (empty in cgroup v2) and the path. */
const GROUP = /^\d+:([^:]*):(\/.*)$/gm;
const INHERITED_LIMIT = /^hierarchical_memory_limit (\d+)$/m;

/** @param read returns a file's contents, or '' if the file does not exist */
export function machineMemory(read = readSystemFile, reportedBytes = totalmem()): MachineMemory {
  const totalBytes = reportedBytes || Number.POSITIVE_INFINITY;
  let usableBytes = totalBytes;
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(GROUP)) {
    const isSecond = controllers === '';
    if (!isSecond && !controllers.split(',').includes('memory')) continue;
    const root = isSecond ? '/sys/fs/cgroup' : '/sys/fs/cgroup/memory';
    const file = isSecond ? 'memory.max' : 'memory.limit_in_bytes';
    for (const group of withParents(path)) {
      const own = read(`${root}${group}/${file}`);
      const inherited = !isSecond && INHERITED_LIMIT.exec(read(`${root}${group}/memory.stat`))?.[1];
      // No limit is written as "max" or as a huge number.
      for (const limit of [own, inherited].map(Number))
        if (limit > 0) usableBytes = Math.min(usableBytes, limit);
    }
  }
  return { totalBytes, usableBytes };
}

/** Returns `/a/b`, `/a` and '' for the root. Inside a container, the root is the container's own cgroup. */
function withParents(path: string): string[] {
  const names = path.split('/').filter((name) => name !== '');
  return [...names.map((_, i) => `/${names.slice(0, i + 1).join('/')}`), ''];
}
