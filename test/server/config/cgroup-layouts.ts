/** The cgroup files of processes with a memory limit, for the two readers of that limit. */
export const LIMIT_MB = 256;
const LOW = `${LIMIT_MB * 2 ** 20}\n`;
const HIGH = `${2 * LIMIT_MB * 2 ** 20}\n`;
const NONE = '9223372036854771712\n';
const stat = (limit: string) =>
  `cache 4096\nhierarchical_memory_limit ${limit}hierarchical_memsw_limit ${NONE}total_rss 8192\n`;

/** A title, the text of /proc/self/cgroup, and the files in /sys/fs/cgroup. */
export const CGROUP_LAYOUTS: [title: string, groups: string, files: Record<string, string>][] = [
  ['v2, on the container', '0::/\n', { 'memory.max': LOW }],
  [
    'v2, on a parent',
    '0::/pods/pod 1/app\n',
    { 'pods/memory.max': HIGH, 'pods/pod 1/memory.max': LOW, 'pods/pod 1/app/memory.max': 'max\n' },
  ],
  [
    'v1, on the container',
    '5:cpu,cpuacct:/docker/7c\n4:memory:/docker/7c\n0::/\n',
    { 'memory/memory.limit_in_bytes': LOW, 'memory/memory.stat': stat(LOW) },
  ],
  [
    'v1, on an ECS task that the container cannot see',
    '4:memory:/ecs/task/7c\n',
    { 'memory/memory.limit_in_bytes': NONE, 'memory/memory.stat': stat(LOW) },
  ],
  [
    "v1, on a hidden parent and below the container's own",
    '4:hugetlb,memory:/\n',
    { 'memory/memory.limit_in_bytes': HIGH, 'memory/memory.stat': stat(LOW) },
  ],
  [
    'v1, on a visible parent',
    '4:memory:/a/b\n',
    { 'memory/memory.stat': stat(NONE), 'memory/a/memory.limit_in_bytes': LOW },
  ],
];
