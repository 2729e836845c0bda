/** The state that `restore()` and a restart keep beside plain values. test/matrix compares all types. */
import { expect, test } from 'vitest';
import { createCluster, type RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';

const opened = new Opened();
const run = (server: RespdServer, lines: string[]) =>
  lines.map((line) => server.call(...line.split(' ')));

const FIXTURE = [
  'TS.CREATE {t}raw',
  'TS.CREATE {t}sum',
  'TS.CREATERULE {t}raw {t}sum AGGREGATION sum 10',
  'TS.MADD {t}raw 1 2 {t}raw 2 3',
  'FT.CREATE i SCHEMA t TEXT',
  'FT.ALIASADD alias i',
  'FT.SYNUPDATE i g car auto',
  'FT.DICTADD words größe',
  'HSET {t}h t car kept 1',
  'HEXPIRE {t}h 60 FIELDS 1 t',
  'SADDEX {t}members EX 60 MEMBERS 1 m',
];
const QUERIES = [
  'TS.RANGE {t}sum - +',
  'FT.SEARCH alias auto NOCONTENT',
  'FT.DICTDUMP words',
  'HTTL {t}h FIELDS 2 t kept',
  'STTL {t}members MEMBERS 1 m',
];
const EXPECTED = [[[0, '5']], [1, '{t}h'], ['größe'], [60, -1], [60]];

test('restore() brings rules, indexes and hash field TTLs back, also on replicas and in the AOF', async () => {
  const server = await opened.server({
    clock: 'manual',
    startMs: 1e12,
    dir: opened.folder(),
    appendonly: true,
  });
  const replicaof = { host: '127.0.0.1', port: server.port };
  const replica = await opened.server({ clock: 'manual', startMs: 1e12 + 61_000, replicaof });
  run(server, FIXTURE);
  const snapshot = server.snapshot();
  server.advance(61_000);
  await expect.poll(() => replica.call('ROLE')[3], { interval: 5 }).toBe('connected');
  server.restore(snapshot);
  server.call('TS.ADD', '{t}raw', 10, 0);
  expect(run(server, QUERIES)).toEqual(EXPECTED);
  await expect.poll(() => run(replica, QUERIES), { interval: 5 }).toEqual(EXPECTED);
  await server.restart();
  expect(run(server, QUERIES)).toEqual(EXPECTED);
});

test('a restarted cluster node keeps them too', async () => {
  const cluster = opened.keep(await createCluster({ clock: 'manual', masters: 1 }));
  const [node] = cluster.nodes;
  run(node.server, FIXTURE);
  await cluster.restart(node);
  node.server.call('TS.ADD', '{t}raw', 10, 0);
  expect(run(node.server, QUERIES)).toEqual(EXPECTED);
});
