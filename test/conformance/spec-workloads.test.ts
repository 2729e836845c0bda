/** How `npm run bench -- spec` reads workloads and summarizes their results. */
import { expect, test } from 'vitest';
import { parseWorkload, shellWords, summaryTable } from '../../bench/lib/spec-workloads.mjs';

const WORKLOAD = `
dbconfig:
  configuration-parameters: { save: '""', maxmemory: 1000 }
  check: { keyspacelen: 7 }
  preload_tool: { arguments: --ratio 1:0 --test-time=9 }
  init_commands: ['SET a "b c"', [INCRBY, n, 2]]
  init_lua: return 1
redis-topologies: [oss-standalone]
clientconfig:
  tool: memtier_benchmark
  arguments: --command="GET a" -c 3 --pipeline=8 --test-time 60
`;

test('Arguments are split as in a shell', () => {
  const line = String.raw`--a="b c" "" 'd \"e' "f\"\n$g" h\ i`;
  expect(shellWords(line)).toEqual(['--a=b c', '', 'd \\"e', 'f"\\n$g', 'h i']);
});

test('A workload keeps its data, clients and pipeline, and loses its threads and duration', () => {
  expect(parseWorkload(WORKLOAD)).toEqual({
    settings: [['CONFIG', 'SET', 'maxmemory', '1000']],
    preload: ['--ratio', '1:0', '-n', '1000'],
    commands: [
      ['SET', 'a', 'b c'],
      ['INCRBY', 'n', '2'],
      ['EVAL', 'return 1', '0'],
    ],
    args: ['--command=GET a', '--pipeline=8', '--randomize', '-t', '1', '-c', '12'],
    clients: 12,
    pipeline: 8,
  });
});

test.each([
  ['memtier_benchmark', 'other', 'load generators'],
  ['oss-standalone', 'oss-cluster', 'several servers'],
  ['init_lua', 'dataset', 'download'],
  ['7', '7000000', 'too many keys'],
])('A workload is skipped if %s becomes %s', (from, to, reason) => {
  expect(parseWorkload(WORKLOAD.replace(from, to))).toEqual({
    skipped: expect.stringContaining(reason),
  });
});

test('The summary has geometric means, then the worst workloads', () => {
  const rows = [
    { name: 'a', pipeline: 1, ratio: 0.5, warmUpRatio: 1 },
    { name: 'b', pipeline: 1, ratio: 2, warmUpRatio: 9 },
  ];
  expect(summaryTable(rows).replace(/ +/g, ' ').split('\n').slice(2)).toEqual([
    '| All (2) | 1.00 |',
    '| Without pipelining (2) | 1.00 |',
    '| All, during the warm-up (2) | 3.00 |',
    '| `b` | 2.00 |',
    '| `a` | 0.50 |',
  ]);
});
