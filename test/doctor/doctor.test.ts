// @slow
/** The command, and the deployments that must have no warning. The long files cause each finding, and follow its cure. */

import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { LOAD } from '../../src/doctor/checks/load.js';
import { CHECK_IDS, examine } from '../../src/doctor/examine.js';
import { Reading } from '../../src/doctor/reading.js';
import { createCluster, createSentinels } from '../../src/index.js';
import { distFile } from '../support/dist.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { text } from '../support/resp-client.js';
import { spawnSync } from '../support/run-sync.js';
import { TcpProcess } from '../support/tcp-process.js';
import { CLUSTER, GROUP, SERVERS } from './cures/index.js';
import { doctor, expectHealthy, finding, report } from './harness.js';

const opened = new Opened();
const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

test('the first COMMAND DOCS of respd and its queries in time slices are no slow commands', () => {
  const slowCommands = (info: string) => {
    const node = new Reading(
      '127.0.0.1:6379',
      `# Server\r\nserver_time_usec:1000000000\r\n${info}`,
    );
    const entries = [
      [3, 990, 2_000_000, ['FT.SEARCH', 'index', '*']],
      [2, 990, 150_000, ['COMMAND', 'DOCS']],
      [1, 990, 150_000, ['SORT', 'list']],
    ];
    node.replies.set('SLOWLOG GET 128', entries);
    const check = LOAD.find(({ id }) => id === 'slow-commands');
    return [...check.find(node)].map(({ figures }) => figures.command);
  };
  expect(slowCommands('js_heap_limit:1\r\n')).toEqual(['SORT']);
  expect(slowCommands('')).toEqual(['FT.SEARCH', 'COMMAND', 'SORT']);
});

describe('there is no warning about', () => {
  test('a default server', async () => {
    await expectHealthy(await opened.start({}, ['SET k v', 'KEYS *']), 1);
  });

  test('the production example, by the built command', async () => {
    const example = read('deploy/respd.conf').replace(/^dir .*/m, '');
    const { port } = await TcpProcess.start(opened, 'respd', [example]);
    const { status, stdout } = spawnSync(process.execPath, [
      distFile('main.js'),
      'doctor',
      '-p',
      `${port}`,
    ]);
    expect([status, String(stdout)]).toEqual([
      0,
      expect.stringMatching(/^OK: .* 1 node checked\.\n/),
    ]);
  });

  test('a development cluster', async () => {
    const cluster = opened.keep(await createCluster({ masters: 3, replicas: 1 }));
    await expectHealthy(cluster.nodes[0], 6);
    await expectHealthy(cluster.nodes[0], 1, '--single');
  });

  test('development Sentinels', async () => {
    const set = opened.keep(await createSentinels({ replicas: 1, sentinels: 3 }));
    await expectHealthy(set.sentinels[0], 5);
  });
});

test('a failed save is critical, with its cure', async () => {
  const server = await opened.start({ dir: opened.folder(), save: '3600 1' }, ['SET k v']);
  mkdirSync(join(server.dir, 'dump.rdb'));
  await server.run('BGSAVE');
  await finding(server, 'critical disk-refuses');
  const { status, text } = await doctor(server);
  expect(status).toBe(2);
  expect(text).toMatch(/^CRITICAL: 1 critical problem, 1 warning/);
  expect(text).toContain('Then send `BGSAVE`.\n  See docs/troubleshooting.md#disk-refuses');
  expect((await doctor(server, '--ignore', 'disk-refuses')).status).toBe(1);
  await server.send('CONFIG', 'SET', 'save', '');
});

test('an old save counts only if changes wait for a save point that is out of reach', async () => {
  const server = await opened.start({ clock: 'manual', dir: opened.folder(), save: '60 100' });
  await server.server.advance(2 * 86_400_000);
  await expectHealthy(server, 1);
  await server.run('SET k v');
  expect((await finding(server, 'warning save-old')).message).toContain('2 days');
  await server.send('CONFIG', 'SET', 'save', '60 1');
  await expectHealthy(server, 1);
});

test('CLIENT PAUSE is a warning while it lasts', async () => {
  const server = await opened.start({}, ['CLIENT PAUSE 600000 WRITE']);
  await finding(server, 'warning writes-paused');
  await server.run('CLIENT UNPAUSE');
  await expectHealthy(server, 1);
});

test('it sends only reads, and fetches no password', async () => {
  const server = await opened.start({ 'slowlog-log-slower-than': 0 });
  await doctor(server);
  expect((await text(server, 'INFO commandstats')).match(/(?<=cmdstat_)[^:]+/g).sort()).toEqual([
    'acl|getuser',
    'config|get',
    'info',
    'ping',
    'slowlog|get',
  ]);
  expect(await text(server, 'SLOWLOG GET')).not.toMatch(/\*|requirepass|masterauth/);
});

test('it names the checks that a missing permission prevents', async () => {
  const server = await opened.start({}, [
    'ACL SETUSER few on >pw +info',
    'ACL SETUSER none on >pw',
  ]);
  expect((await report(server, '--user', 'few', '-a', 'pw')).skipped).toMatchObject([
    { checks: ['slow-commands'], reason: expect.stringMatching(/^SLOWLOG GET 128: NOPERM/) },
    { checks: ['no-password'], reason: expect.stringMatching(/^CONFIG GET: NOPERM/) },
  ]);
  for (const password of ['pw', 'wrong'])
    expect(await doctor(server, '--user', 'none', '-a', password)).toEqual({
      status: 3,
      text: expect.stringMatching(/^UNKNOWN.*not checked \[all\].*(NOPERM|WRONGPASS)/s),
    });
});

test('the user of the manual can run all checks', async () => {
  const [line] = /^ACL SETUSER doctor .*/m.exec(read('docs/doctor.md'));
  const { nodes } = opened.keep(await createCluster({ masters: 2 }));
  for (const node of nodes) await text(await opened.client(node), line);
  await expectHealthy(nodes[0], 4, '--user', 'doctor', '-a', 'PASSWORD');
});

test('a server that is down or silent is critical', async () => {
  const port = await freePort();
  expect((await finding({ port }, 'critical unreachable')).message).toContain('refused');
  await once(
    opened.keep(createServer((socket) => socket.resume()).listen(port, '127.0.0.1')),
    'listening',
  );
  expect((await finding({ port }, 'critical unreachable', '-t', '0.05')).message).toMatch(
    /0\.05 s|ended/,
  );
});

test('a replica at an address that the doctor cannot use is unchecked, not down', async () => {
  const master = await opened.start({ 'repl-diskless-sync-delay': 0 });
  const stranger = await opened.start();
  for (const port of [stranger.port, await freePort()])
    await opened.start({ 'replica-announce-port': port }, [`REPLICAOF 127.0.0.1 ${master.port}`]);
  await expect.poll(master.info).toMatch(/online.*online/s);
  const { skipped, status } = await report(master, '--ignore', 'slow-commands');
  expect(status).toBe('unknown');
  expect(
    skipped
      .map(({ reason }) => reason)
      .sort()
      .join(),
  ).toMatch(/^Another server.*refused$/);
});

test.each([['--scan'], ['PING'], ['--ignore', 'nothing'], ['--ignore'], ['-p', 'x']])(
  '%s is a usage error',
  async (...args) => {
    expect(await doctor({ port: await freePort() }, ...args)).toEqual({
      status: 3,
      text: expect.stringMatching(/^respd doctor: .*\n$/),
    });
  },
);

test('a cure that restarts a member of a synchronous group says when that is safe', () => {
  const cureWith = (lines: string) =>
    examine([new Reading('a:1', `# All\r\nrole:slave\r\naof_health:replaced\r\n${lines}`)])
      .findings[0].cure;
  expect(cureWith('group_name:g\r\ngroup_size:3')).toMatch(
    /SHUTDOWN.*group_acknowledging_members:2/,
  );
  expect(cureWith('')).not.toContain('group');
});

test('a test follows the cure of each check', () => {
  const followed = [...SERVERS, ...CLUSTER, ...GROUP].map(({ finding }) => finding.split(' ')[1]);
  expect([...new Set(followed)].sort()).toEqual(CHECK_IDS.toSorted());
});
