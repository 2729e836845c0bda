import { describe, expect, it } from 'vitest';
import { machineMemory } from '../../../src/server/config/machine-memory.js';
import { CGROUP_LAYOUTS, LIMIT_MB } from './cgroup-layouts.js';

const GB = 1024 ** 3;
const SECOND = '/sys/fs/cgroup';
const FIRST = '/sys/fs/cgroup/memory';

/** The usable memory, in GB, of a 16 GB machine with these files. */
function usable(files: Readonly<Record<string, string>>): number {
  return machineMemory((path) => files[path] ?? '', 16 * GB).usableBytes / GB;
}

describe('The usable memory of a process', () => {
  it("is the machine's total if no cgroup limits it", () => {
    expect(usable({})).toBe(16);
    expect(usable({ '/proc/self/cgroup': '0::/\n', [`${SECOND}/memory.max`]: 'max\n' })).toBe(16);
    const unlimited = '9223372036854771712\n';
    expect(
      usable({
        '/proc/self/cgroup': '4:memory:/\n',
        [`${FIRST}/memory.limit_in_bytes`]: unlimited,
      }),
    ).toBe(16);
  });

  it("is the lowest limit of its cgroup and that cgroup's ancestors", () => {
    const files = {
      '/proc/self/cgroup': '0::/system.slice/respd.service\n',
      [`${SECOND}/system.slice/memory.max`]: `${2 * GB}\n`,
      [`${SECOND}/system.slice/respd.service/memory.max`]: `${3 * GB}\n`,
    };
    expect(usable(files)).toBe(2);
  });

  it.each(CGROUP_LAYOUTS)('follows a limit of cgroup %s', (_, groups, files) => {
    const mounted = Object.entries(files).map(([name, text]) => [`${SECOND}/${name}`, text]);
    const all = { '/proc/self/cgroup': groups, ...Object.fromEntries(mounted) };
    expect(usable(all)).toBe(LIMIT_MB / 1024);
  });

  it('is found in a container, which sees its own cgroup as the root', () => {
    const limit = `${GB / 2}\n`;
    expect(usable({ '/proc/self/cgroup': '0::/\n', [`${SECOND}/memory.max`]: limit })).toBe(0.5);
    const first = {
      '/proc/self/cgroup': '5:cpu,cpuacct:/docker/7c\n4:memory:/docker/7c\n',
      [`${FIRST}/memory.limit_in_bytes`]: limit,
    };
    expect(usable(first)).toBe(0.5);
  });
});
