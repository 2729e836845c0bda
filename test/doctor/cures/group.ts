/** The cures for synchronous groups, which only respd has. */
import {
  copyFileSync,
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { info, signal, stop } from '../../scenarios/servers.js';
import type { TcpProcess } from '../../support/tcp-process.js';
import { report } from '../harness.js';
import { PUBLIC } from './access.js';
import type { Case, Cure } from './cure.js';
import { PASSWORDS, sendToSentinels } from './replication.js';
import { addSentinels, type Scene } from './scene.js';

const DIRECTIVE = /^synchronous-group .*/m;

function startMember(scene: Scene, value: string): Promise<TcpProcess> {
  return scene.start(`synchronous-group ${value}`, `replicaof 127.0.0.1 ${scene.master.port}`);
}

function groupOf(size: number) {
  return async (scene: Scene): Promise<void> => {
    scene.master = await scene.start(`synchronous-group g 1 ${size}`);
    for (let seat = 2; seat <= size; seat++)
      scene.replica = await startMember(scene, `g ${seat} ${size}`);
    if (readFileSync(scene.master.file, 'utf8').includes('requirepass')) scene.args = ['-a', 'pw'];
    await scene.master.until('INFO', `group_acknowledging_members:${size - 1}`);
  };
}

function underSentinels(extraLine?: string) {
  return async (scene: Scene): Promise<void> => {
    await groupOf(3)(scene);
    if (extraLine) await scene.start(`replicaof 127.0.0.1 ${scene.master.port}`, extraLine);
    await addSentinels(scene);
  };
}

const listOf = ({ nodes }: Scene, host = '127.0.0.1') =>
  nodes.map(({ port }) => `${host}:${port}`).join(' ');

async function enlist(scene: Scene): Promise<void> {
  for (const { client } of scene.nodes)
    await client.send('CONFIG', 'SET', 'synchronous-port', 0, 'synchronous-members', listOf(scene));
}

async function electing(scene: Scene): Promise<void> {
  await groupOf(3)(scene);
  await enlist(scene);
  for (const node of scene.nodes) await node.text('CONFIG REWRITE');
}

function empty({ dir }: TcpProcess): void {
  for (const name of ['appendonlydir', 'dump.rdb', 'group.conf'])
    rmSync(join(dir, name), { force: true, recursive: true });
}

/** Starts a member again on an empty disk, with another line in place of its directive. */
async function reinstall(node: TcpProcess, line: string): Promise<void> {
  await stop(node);
  empty(node);
  writeFileSync(node.file, readFileSync(node.file, 'utf8').replace(DIRECTIVE, line));
  await node.run();
}

async function takeSeat(cure: Cure, node: TcpProcess, SEAT: number, name = 'g'): Promise<void> {
  await cure.send(`CONFIG SET synchronous-group "${name}`, { SEAT, 'NEW-NAME': 'h' }, [node]);
  await cure.send('CONFIG REWRITE', {}, [node]);
}

function repoint(cure: Cure, nodes: TcpProcess[], { port }: TcpProcess): Promise<string> {
  return cure.send('REPLICAOF HOST', { HOST: '127.0.0.1', PORT: port }, nodes);
}

async function promote(cure: Cure, scene: Scene, next: TcpProcess): Promise<void> {
  const others = scene.nodes.filter((node) => node !== next);
  await cure.send('REPLICAOF NO ONE', {}, [next]);
  await repoint(cure, others, next);
  await cure.send('CONFIG REWRITE', {}, scene.nodes);
  [scene.master, scene.replica] = [next, others[0]];
}

async function failOver(cure: Cure, scene: Scene): Promise<void> {
  const { master, nodes, sentinels } = scene;
  await sentinels[0].until(cure.command('SENTINEL FAILOVER'), 'OK');
  await master.until('INFO replication', 'role:slave');
  const port = Number(await info(master, 'master_port'));
  [scene.master, scene.replica] = [nodes.find((node) => node.port === port), master];
}

/** No member can join the master, which answers everyone else. */
async function shutOut({ master }: Scene): Promise<void> {
  await master.text('ACL SETUSER default -replconf');
  await master.text('CLIENT KILL TYPE replica');
}

/** Promotes the last server, which is no member, and makes the members follow it. */
async function promoteExtra({ nodes }: Scene): Promise<void> {
  await nodes[3].text('REPLICAOF NO ONE');
  for (const node of nodes.slice(0, 3)) await node.text(`REPLICAOF 127.0.0.1 ${nodes[3].port}`);
}

/** Puts a member of a second group of the same name in the place of seat 3. */
async function startStranger({ nodes, servers }: Scene) {
  const home = await servers.start('synchronous-group g 1 3');
  const join = (seat: number) =>
    servers.start(`synchronous-group g ${seat} 3`, `replicaof 127.0.0.1 ${home.port}`);
  await join(2);
  const stranger = await join(3);
  await stranger.until('INFO', 'group_id:');
  await home.text('SET theirs 1');
  await stop(nodes[2]);
  await stranger.text(`REPLICAOF 127.0.0.1 ${nodes[0].port}`);
  return { home, stranger };
}

async function withExtra(scene: Scene): Promise<void> {
  await groupOf(3)(scene);
  await scene.startReplica();
  scene.target = scene.replica;
}

const SERVICE: Case[] = [
  {
    finding: 'warning group-at-risk',
    about: 'a member is connected, but applies nothing',
    cause: ({ replica }) => replica.text('CLIENT PAUSE 600000 WRITE'),
    async follow(cure, { replica }) {
      expect(cure.findings[0].message).toContain('Seat 3 is lagging');
      cure.says('each member that lags');
      await replica.text('CLIENT UNPAUSE');
    },
  },
  {
    finding: 'critical node-down',
    about: 'two members are down',
    deployment: underSentinels(),
    async cause(scene) {
      await sendToSentinels(scene, 'SENTINEL SET m quorum 4 down-after-milliseconds 2000');
      for (const node of [scene.master, scene.replica]) await stop(node);
    },
    async follow(cure, scene) {
      cure.says('does not serve with one member');
      for (const node of [scene.master, scene.replica]) await node.run();
      await sendToSentinels(scene, 'SENTINEL SET m down-after-milliseconds 30000 quorum 2');
    },
  },
  {
    finding: 'critical group-down',
    about: 'one member is down, and the master loses its disk',
    lines: ['min-replicas-to-write 1'],
    async cause({ master, nodes, replica }) {
      await stop(replica);
      await reinstall(master, 'synchronous-group g 1 3');
      await nodes[1].until('INFO', 'group_waiting:');
    },
    async follow(cure, { nodes, replica }) {
      expect(cure.findings[0].message).toContain('Seat 3 has not joined');
      expect(cure.text).not.toContain('REPLICAOF');
      expect(cure.others).toMatchObject([{ id: 'replica-down', node: nodes[1].address }]);
      expect(cure.others[0].message).toContain('is down. The master needs all members');
      expect(cure.others[0].cure).toContain('group-down');
      cure.says('Start each missing member');
      await replica.run();
    },
  },
  {
    finding: 'critical group-down',
    about: 'both other members of an idle master are frozen',
    async cause(scene) {
      scene.args = ['--single'];
      scene.worker.isPaused = true;
      await scene.expectLinked();
      for (const node of scene.nodes.slice(1)) signal(node, 'SIGSTOP');
    },
    async follow(cure, { nodes, worker }) {
      cure.says('If it runs, run the doctor on it');
      for (const node of nodes.slice(1)) signal(node, 'SIGCONT');
      worker.isPaused = false;
    },
  },
  {
    finding: 'critical group-down',
    about: 'no member reaches the master',
    cause: shutOut,
    async follow(cure, scene) {
      const { master } = scene;
      await promote(cure, scene, scene.replica);
      await master.text('ACL SETUSER default +@all');
    },
  },
  {
    finding: 'critical group-down',
    about: 'the Sentinels reach the master, but no member does',
    deployment: underSentinels(),
    async cause(scene) {
      // Otherwise respd's Sentinels would fail over by themselves.
      await sendToSentinels(scene, 'SENTINEL SET m quorum 4');
      await shutOut(scene);
    },
    async follow(cure, scene) {
      const { master } = scene;
      expect(cure.text).not.toContain('REPLICAOF');
      await failOver(cure, scene);
      await master.text('ACL SETUSER default +@all');
      await sendToSentinels(scene, 'SENTINEL SET m quorum 2');
    },
  },
  {
    finding: 'critical group-down',
    about: 'a second member has been made a master',
    async cause(scene) {
      scene.target = scene.replica;
      await scene.replica.text('REPLICAOF NO ONE');
    },
    follow: (cure, { master, replica }) => repoint(cure, [replica], master),
  },
  {
    finding: 'critical group-down',
    about: 'the master fetches for long, and refuses only the Sentinels',
    deployment: underSentinels(),
    async cause(scene) {
      const { master, nodes, sentinels } = scene;
      await sendToSentinels(scene, 'SENTINEL SET m quorum 4 down-after-milliseconds 2000');
      for (const node of nodes.slice(1)) await node.text('CONFIG SET rdb-key-save-delay 2000000');
      await reinstall(master, 'synchronous-group g 1 3');
      await master.until('INFO errorstats', /NOREPLICAS:count=\d\d/);
      await sentinels[0].until('SENTINEL MASTER m', 's_down');
    },
    async follow(cure, scene) {
      expect(cure.others.map(({ id }) => id)).not.toContain('cut-off');
      cure.says('wait for the sync');
      for (const node of scene.nodes.slice(1)) {
        await node.text('CONFIG SET rdb-key-save-delay 0');
        await node.text('CLIENT KILL TYPE replica');
      }
      for (const each of scene.sentinels) await each.until('SENTINEL MASTER m', / flags master /);
      await sendToSentinels(scene, 'SENTINEL SET m quorum 2');
    },
  },
  {
    finding: 'critical group-down',
    about: "the master's AOF has been replaced",
    async cause({ master }) {
      const folder = join(master.dir, 'appendonlydir');
      renameSync(folder, `${folder}.old`);
      cpSync(`${folder}.old`, folder, { recursive: true });
    },
    async follow(cure) {
      cure.says("Check this master's disk, and cure its other findings");
      (await cure.next('critical disk-refuses')).says('aof-unhealthy');
      await (await cure.next('warning aof-unhealthy')).send('BGREWRITEAOF');
    },
  },
  {
    finding: 'critical group-down',
    about: 'an empty master is offered two IDs',
    async cause(scene) {
      const caused = await startStranger(scene);
      await reinstall(scene.master, 'synchronous-group g 1 3');
      await scene.master.until('INFO', 'two groups');
      await scene.replica.run();
      await scene.replica.until('INFO', 'Seat 3 is taken');
      scene.target = scene.replica;
      return caused;
    },
    async follow(cure, _scene, { home, stranger }) {
      expect(cure.others.map(({ id }) => id)).not.toContain('group-refused');
      await repoint(cure, [stranger], home);
      await home.until('INFO', 'group_acknowledging_members:2');
      expect(await stranger.text('GET theirs')).toBe('1');
    },
  },
  {
    finding: 'critical group-file',
    about: 'a member cannot save the next term',
    async cause(scene) {
      const { master, replica } = scene;
      rmSync(join(replica.dir, 'group.conf'));
      mkdirSync(join(replica.dir, 'group.conf'));
      await reinstall(master, 'synchronous-group g 1 3');
      // The member is connected only for a moment in each attempt, so the master can only name it.
      await master.until('INFO', `Seat 3 (${replica.address}) cannot write its group.conf`);
      scene.target = replica;
    },
    follow(cure, { replica }) {
      expect(cure.findings).toMatchObject([{ node: replica.address }]);
      cure.says('The server tries again by itself');
      rmSync(join(replica.dir, 'group.conf'), { recursive: true });
    },
  },
  {
    finding: 'warning group-at-risk',
    about: "a member has another's disk, and does not start",
    lines: [PUBLIC, ...PASSWORDS],
    async cause({ nodes, replica }) {
      await stop(replica);
      copyFileSync(join(nodes[1].dir, 'group.conf'), join(replica.dir, 'group.conf'));
    },
    async follow(cure, { replica }) {
      expect(cure.findings[0].message).toContain('Seat 3 is absent');
      cure.says('If it does not start, its log says why');
      await expect(replica.run()).rejects.toThrow('Each member needs its own dir');
      cure.says('start an empty server with its seat');
      empty(replica);
      await replica.run();
    },
  },
  {
    finding: 'warning group-at-risk',
    about: 'a replica lacks the directive',
    cause: ({ replica }) => reinstall(replica, ''),
    follow: (cure, { replica }) => takeSeat(cure, replica, 3),
  },
  {
    finding: 'warning group-at-risk',
    about: 'a member that was refused now syncs',
    async cause({ master, replica }) {
      await master.text('CONFIG SET rdb-key-save-delay 2000000');
      await reinstall(replica, 'synchronous-group h 3 3');
      await replica.until('INFO', 'master_sync_error');
      await replica.client.send('CONFIG', 'SET', 'synchronous-group', 'g 3 3');
      await replica.text('CONFIG REWRITE');
      await replica.until('INFO', 'master_sync_in_progress:1');
    },
    async follow(cure, { master }) {
      expect(cure.findings[0].message).toContain('Seat 3 is syncing');
      expect(cure.others.map(({ id }) => id)).not.toContain('group-refused');
      cure.says('wait for the sync');
      await master.text('CONFIG SET rdb-key-save-delay 0');
      await master.text('CLIENT KILL TYPE replica');
    },
  },
  {
    finding: 'notice group-at-risk',
    about: 'a group of two gets a third member',
    deployment: groupOf(2),
    async follow(cure, scene) {
      expect(cure.others).toEqual([]);
      await startMember(scene, 'h 3 3');
      await takeSeat(cure, scene.replica, 2, 'NEW-NAME');
      await takeSeat(cure, scene.master, 1, 'NEW-NAME');
    },
  },
  {
    finding: 'warning no-masterauth',
    about: "a group's master cannot fetch after a restart",
    lines: PASSWORDS,
    async cause({ master }) {
      writeFileSync(master.file, readFileSync(master.file, 'utf8').replace('masterauth pw', ''));
      await reinstall(master, 'synchronous-group g 1 3');
    },
    follow: (cure) => cure.send('CONFIG SET masterauth', { PASSWORD: 'pw' }),
  },
  {
    finding: 'warning replica-down',
    about: "a group's master has ended, and starts without its data",
    async cause(scene) {
      scene.target = scene.replica;
      await stop(scene.master);
    },
    async follow(cure, { master }) {
      expect(cure.findings[0].message).toMatch(/ is down\.$/);
      cure.says('Otherwise start the master again. If the master is lost, promote a member');
      empty(master);
      await master.run();
    },
  },
  {
    finding: 'warning no-replica',
    about: 'all members have replica-priority 0',
    deployment: underSentinels(),
    lines: ['replica-priority 0'],
    async follow(cure, { nodes }) {
      cure.says('the other members of its synchronous group, with a replica-priority other than 0');
      for (const node of nodes) await node.text('CONFIG SET replica-priority 100');
    },
  },
];

const SETTINGS: Case[] = [
  ...['appendonly no', 'appendfsync everysec', 'no-appendfsync-on-rewrite yes'].map(
    (line): Case => ({
      finding: 'warning group-not-durable',
      about: line,
      lines: [line],
      async follow(cure, { nodes }) {
        expect([cure.findings.length, cure.others]).toEqual([3, []]);
        await cure.send('CONFIG SET appendonly');
        for (const node of nodes) await node.until('INFO', 'group_durable:1');
      },
    }),
  ),
  {
    finding: 'warning group-not-configured',
    about: 'a new name without CONFIG REWRITE',
    async cause({ nodes }) {
      for (const [i, node] of nodes.entries())
        await node.client.send('CONFIG', 'SET', 'synchronous-group', `h ${i + 1} 3`);
      await nodes[0].until('INFO', 'group_acknowledging_members:2');
    },
    follow: (cure) => cure.send('CONFIG REWRITE'),
  },
  {
    finding: 'warning group-login',
    about: 'masterauth is from before a change of the password',
    lines: [PUBLIC, ...PASSWORDS],
    cause: ({ replica }) => replica.text('CONFIG SET masterauth earlier'),
    async follow(cure, { master }) {
      expect((await report(master, '-a', 'pw')).survival).toContain('has an outdated password');
      await cure.send('CONFIG SET masterauth', { PASSWORD: 'pw' });
    },
  },
  {
    finding: 'warning group-evicts',
    about: 'the settings of a cache',
    lines: ['maxmemory 100mb', 'maxmemory-policy allkeys-lru'],
    follow: (cure) => cure.send('CONFIG SET maxmemory-policy'),
  },
  {
    finding: 'warning group-settings-differ',
    about: 'only the master sends keyspace events, and a Sentinel is asked',
    deployment: underSentinels(),
    cause: ({ master }) => master.text('CONFIG SET notify-keyspace-events Ex'),
    async follow(cure, scene) {
      await cure.send('CONFIG SET', { NAME: 'notify-keyspace-events', VALUE: 'Ex' });
      for (const target of [scene.replica, scene.master, scene.sentinels[0]])
        expect((await report(target)).survival).toContain(
          'survives one lost member, and a power cut of all.',
        );
    },
  },
];

const SETUP: Case[] = [
  ...['returns to its group', 'changes groups'].map(
    (outcome): Case => ({
      finding: 'warning group-other-id',
      about: `a member of another group of the same name ${outcome}`,
      async cause(scene) {
        const caused = await startStranger(scene);
        scene.target = caused.stranger;
        return caused;
      },
      async follow(cure, scene, { home, stranger }) {
        expect(cure.others).toMatchObject([{ id: 'group-at-risk' }]);
        cure.says(`group_id:${await info(home, 'group_id')}`);
        scene.target = scene.master;
        if (outcome === 'changes groups') {
          cure.says('start it with an empty data directory');
          await stranger.text('CONFIG REWRITE');
          await reinstall(stranger, 'synchronous-group g 3 3');
          scene.nodes[2] = scene.replica = stranger;
        } else {
          await repoint(cure, [stranger], home);
          await home.until('INFO', 'group_acknowledging_members:2');
          await scene.replica.run();
        }
      },
    }),
  ),
  ...[
    ["the master's configuration", 'g 1 3'],
    ["another replica's configuration", 'g 2 3'],
    ['another size', 'g 2 2'],
    ['another name', 'h 3 3'],
  ].map(
    ([about, value]): Case => ({
      finding: 'warning group-refused',
      about: `a member has ${about}`,
      async cause(scene) {
        scene.target = scene.replica;
        await reinstall(scene.replica, `synchronous-group ${value}`);
      },
      async follow(cure, { replica }) {
        expect(cure.others).toMatchObject([{ id: 'group-at-risk' }]);
        if (value.startsWith('g')) await cure.send('CONFIG SET synchronous-group ""');
        await takeSeat(cure, replica, 3);
      },
    }),
  ),
  ...[[], ['--single']].flatMap((args): Case[] => [
    {
      finding: 'warning group-wrong-master',
      about: `a member follows a replica ${args}`,
      async cause(scene) {
        [scene.target, scene.args] = [scene.replica, args];
        await scene.replica.text(`REPLICAOF 127.0.0.1 ${scene.nodes[1].port}`);
      },
      follow: (cure, { master, replica }) => repoint(cure, [replica], master),
    },
    {
      finding: 'warning group-bypassed',
      about: `the master lacks the directive ${args}`,
      async deployment(scene) {
        scene.master = await scene.start();
        for (const seat of [2, 3]) scene.replica = await startMember(scene, `g ${seat} 3`);
        [scene.target, scene.args] = [scene.replica, args];
      },
      async follow(cure, { master }) {
        expect([...cure.findings, ...cure.others]).toMatchObject([{ node: master.address }]);
        await takeSeat(cure, master, 1);
      },
    },
    {
      finding: 'warning group-bypassed',
      about: `the extra replica has been promoted, and the group returns ${args}`,
      deployment: withExtra,
      async cause(scene) {
        scene.args = args;
        await promoteExtra(scene);
      },
      follow: (cure, scene) => promote(cure, scene, scene.replica),
    },
  ]),
  {
    finding: 'warning group-bypassed',
    about: 'the extra replica has been promoted, and the group ends',
    deployment: withExtra,
    async cause(scene) {
      scene.worker.isPaused = true;
      await scene.expectLinked();
      await promoteExtra(scene);
    },
    async follow(cure, scene) {
      await cure.send('CONFIG SET synchronous-group ""', {}, scene.nodes.slice(0, 3));
      await cure.send('CONFIG REWRITE', {}, scene.nodes.slice(0, 3));
      scene.master = scene.nodes[3];
      scene.worker.isPaused = false;
    },
  },
  {
    finding: 'critical group-bypassed',
    about: 'the Sentinels have the extra replica as their master',
    deployment: withExtra,
    async cause(scene) {
      await promoteExtra(scene);
      scene.master = scene.nodes[3];
      scene.worker.isPaused = true;
      // Sentinels learn of replicas only from their master, which the members refuse.
      const known = scene.nodes
        .slice(0, 3)
        .map(({ port }) => `sentinel known-replica m 127.0.0.1 ${port}`);
      await addSentinels(scene, ...known, 'sentinel parallel-syncs m 3');
    },
    async follow(cure, scene) {
      await cure.send('CONFIG SET replica-priority 0');
      await failOver(cure, scene);
      cure.says('may discard those writes');
      scene.worker.forgetJobs();
      scene.worker.isPaused = false;
    },
  },
  {
    finding: 'warning group-extra-replica',
    about: 'the defaults of replica-priority and parallel-syncs',
    deployment: underSentinels('replica-priority 100'),
    async follow(cure, { nodes, sentinels }) {
      expect(cure.findings).toHaveLength(4);
      await cure.send('CONFIG SET replica-priority', {}, [nodes[3]]);
      await (await cure.next('warning group-extra-replica')).send('SENTINEL SET', {}, sentinels);
    },
  },
  {
    finding: 'warning group-not-configured',
    about: 'synchronous-members without CONFIG REWRITE',
    cause: enlist,
    async follow(cure, { replica }) {
      await cure.send('CONFIG REWRITE');
      await stop(replica);
      await replica.run();
    },
  },
  {
    finding: 'warning group-members-differ',
    about: 'one member has other names in its list',
    deployment: electing,
    cause: (scene) =>
      scene.replica.client.send('CONFIG', 'SET', 'synchronous-members', listOf(scene, 'localhost')),
    async follow(cure, scene) {
      await cure.send('CONFIG SET synchronous-members', { LIST: listOf(scene) });
      cure.says('the configuration file');
      await scene.replica.text('CONFIG REWRITE');
    },
  },
  {
    finding: 'warning group-at-risk',
    about: 'a member of a group that elects its master is lost for good',
    deployment: electing,
    cause: ({ replica }) => replica.process.kill('SIGKILL'),
    async follow(cure, { replica }) {
      cure.says('start an empty server with the same options and users');
      empty(replica);
      await replica.run();
    },
  },
];

export const GROUP: readonly Case[] = [...SERVICE, ...SETTINGS, ...SETUP].map((one) => ({
  only: 'respd',
  deployment: groupOf(3),
  ...one,
}));
