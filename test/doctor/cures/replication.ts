/** The cures for replicas and Sentinels. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { signal, stop } from '../../scenarios/servers.js';
import { finding } from '../harness.js';
import { PUBLIC } from './access.js';
import type { Case, Cure } from './cure.js';
import { type Scene, withSentinels } from './scene.js';

export const PASSWORDS = ['requirepass pw', 'masterauth pw'];
const LACKS_LPUSH = 'rename-command LPUSH ""\n';

export async function restart(node, edit = (file: string) => file): Promise<void> {
  await stop(node);
  writeFileSync(node.file, edit(readFileSync(node.file, 'utf8')));
  await node.run();
}

/** Also restarts the old master, which must stay a replica. Resumes the paused worker. */
async function promoteReplica(cure: Cure, scene: Scene): Promise<void> {
  const { master, replica } = scene;
  await cure.send('REPLICAOF NO ONE');
  await cure.send('REPLICAOF HOST', { HOST: '127.0.0.1', PORT: replica.port }, [master]);
  await cure.send('CONFIG REWRITE', {}, [master, replica]);
  [scene.master, scene.replica] = [replica, master];
  await scene.expectLinked();
  expect(readFileSync(replica.file, 'utf8')).not.toMatch(/^replicaof/m);
  await restart(master);
  scene.worker.isPaused = false;
}

/** Restarts a master without persistence, and pauses the worker. */
async function loseData(scene: Scene): Promise<void> {
  scene.target = scene.replica;
  scene.worker.isPaused = true;
  await scene.master.until('WAIT 1 100', ':1');
  await scene.expectLinked();
  await scene.master.close();
  await scene.master.run();
}

export async function sendToSentinels({ sentinels }: Scene, request: string): Promise<void> {
  for (const each of sentinels) expect(await each.text(request)).toBe('+OK');
}

export const REPLICATION: readonly Case[] = [
  {
    finding: 'critical replicas-refuse',
    about: 'the only replica has ended',
    lines: ['min-replicas-to-write 1'],
    cause: ({ replica }) => stop(replica),
    async follow(cure, scene) {
      const { replica, worker } = scene;
      expect(cure.findings[0].figures).toEqual({ good: 0, needed: 1 });
      await cure.send('CONFIG SET min-replicas-to-write');
      await worker.expectProgress();
      cure.says('Bring the replicas back');
      await replica.run();
      await cure.send('CONFIG SET min-replicas-to-write 1');
      await worker.expectProgress();
      await scene.whilePaused(() => scene.expectLinked());
      await stop(replica);
      await cure.next('critical replicas-refuse');
      await replica.run();
    },
  },
  {
    finding: 'warning writes-paused',
    about: 'a FAILOVER to a frozen replica',
    async cause(scene) {
      signal(scene.replica, 'SIGSTOP');
      scene.args = ['--single'];
      await scene.master.text('SET k v');
      await scene.master.text('FAILOVER');
    },
    async follow(cure, { replica }) {
      await cure.send('FAILOVER ABORT');
      signal(replica, 'SIGCONT');
    },
  },
  {
    finding: 'warning writes-paused',
    about: 'CLIENT PAUSE',
    only: 'respd',
    cause: ({ master }) => master.text('CLIENT PAUSE 600000 WRITE'),
    follow: (cure) => cure.send('CLIENT UNPAUSE'),
  },
  {
    finding: 'warning replica-down',
    about: 'a wrong password',
    lines: PASSWORDS,
    async cause(scene) {
      scene.target = scene.replica;
      await scene.replica.text('CONFIG SET masterauth wrong');
      await scene.master.text('CLIENT KILL TYPE replica');
    },
    async follow(cure) {
      cure.says('The master answers the doctor');
      await cure.send('CONFIG SET masterauth', { PASSWORD: 'pw' });
    },
  },
  {
    finding: 'critical replica-down',
    about: 'the master has ended',
    lines: ['replica-serve-stale-data no'],
    async cause(scene) {
      scene.target = scene.replica;
      await stop(scene.master);
    },
    async follow(cure, { master }) {
      cure.says('Otherwise start the master again');
      await master.run();
    },
  },
  {
    finding: 'critical replica-down',
    about: 'the replica is promoted, and the old master returns',
    lines: ['replica-serve-stale-data no'],
    async cause(scene) {
      scene.target = scene.replica;
      scene.worker.isPaused = true;
      await scene.expectLinked();
      await stop(scene.master);
    },
    async follow(cure, scene) {
      await scene.master.run();
      await promoteReplica(cure, scene);
    },
  },
  {
    finding: 'warning replica-lags',
    about: 'a replica without CPU time',
    async cause(scene) {
      scene.args = ['--single'];
      await scene.master.until('INFO replication', /state=online,offset=[1-9]/);
      signal(scene.replica, 'SIGSTOP');
    },
    follow(cure, { replica }) {
      cure.says("Check the replica's CPU");
      signal(replica, 'SIGCONT');
    },
  },
  {
    finding: 'warning replica-diverged',
    about: 'a replica that lacks a command',
    async cause(scene) {
      const { master, replica } = scene;
      await restart(replica, (file) => file + LACKS_LPUSH);
      await scene.whilePaused(() => scene.expectLinked());
      // From the master, the doctor does not visit a replica that waits for a full sync.
      scene.target = replica;
      // A full sync would repair a respd replica before the doctor looks.
      await master.text('CONFIG SET repl-diskless-sync yes repl-diskless-sync-delay 3600');
      await master.text('LPUSH list a');
    },
    async follow(cure, { master, replica, servers }) {
      expect(cure.findings).toMatchObject([{ node: replica.address }]);
      cure.says('Remove the cause');
      await restart(replica, (file) => file.replace(LACKS_LPUSH, ''));
      await master.text('CONFIG SET repl-diskless-sync-delay 0');
      if (servers.kind !== 'respd')
        for (const start of ['REPLICAOF NO', 'REPLICAOF 127', 'CONFIG RESETSTAT'])
          await cure.send(start);
      await replica.until('LLEN list', ':1');
    },
  },
  {
    finding: 'critical master-lost-data',
    about: "the replica's data is kept, and the roles outlast a restart",
    only: 'respd',
    lines: ['appendonly no', 'replica-refuse-empty-master restarted'],
    cause: loseData,
    follow: promoteReplica,
  },
  ...['restarted', 'history'].map(
    (guard): Case => ({
      finding: 'critical master-lost-data',
      about: `the replica's data is discarded, and ${guard} protects it the next time`,
      only: 'respd',
      lines: ['appendonly no', `replica-refuse-empty-master ${guard}`, 'rdb-del-sync-files yes'],
      cause: loseData,
      async follow(cure, scene) {
        await cure.send('CONFIG SET replica-refuse-empty-master no');
        await scene.replica.until('INFO', 'master_link_status:up');
        await cure.send(`CONFIG SET replica-refuse-empty-master ${guard}`);
        scene.worker.forgetJobs();
        scene.worker.isPaused = false;
        await scene.worker.expectProgress();
        await loseData(scene);
        await promoteReplica(await cure.next('critical master-lost-data'), scene);
      },
    }),
  ),
  {
    finding: 'warning no-persistence',
    about: 'the master then restarts',
    lines: ['appendonly no', PUBLIC],
    async follow(cure, { master, nodes }) {
      cure.says('Send the replicas the same CONFIG SET');
      await cure.send('CONFIG SET appendonly', {}, nodes);
      cure.says('Make the same change in the configuration file');
      appendFileSync(master.file, 'appendonly yes\n');
      await master.until('INFO persistence', /aof_rewrite_in_progress:0.*aof_rewrites:1/s);
      await restart(master);
    },
  },
];

function wrongPassword(about: string, start: number): Case {
  return {
    finding: 'warning cut-off',
    about: `one Sentinel has a wrong auth-pass, and the doctor starts at ${about}`,
    deployment: withSentinels,
    lines: PASSWORDS,
    async cause(scene) {
      const [wrong] = scene.sentinels;
      scene.target = scene.sentinels[start];
      await wrong.text('SENTINEL SET m auth-pass wrong down-after-milliseconds 2000');
      for (const kind of ['MASTER', 'REPLICAS']) await wrong.until(`SENTINEL ${kind} m`, 's_down');
    },
    async follow(cure, { sentinels: [wrong] }) {
      expect([...cure.findings, ...cure.others]).toMatchObject([{ node: wrong.address }]);
      await cure.send('SENTINEL SET', { PASSWORD: 'pw' });
    },
  };
}

export const SENTINEL: readonly Case[] = [
  wrongPassword('that one', 0),
  wrongPassword('another', 1),
  {
    finding: 'critical cut-off',
    about: 'all Sentinels have a wrong auth-pass',
    // Redis's Sentinels may fail over as soon as they can log in, as the cure says.
    only: 'respd',
    deployment: withSentinels,
    lines: PASSWORDS,
    cause: (scene) =>
      sendToSentinels(scene, 'SENTINEL SET m auth-pass wrong down-after-milliseconds 2000'),
    async follow(cure, { sentinels }) {
      expect(cure.others.filter(({ id }) => id === 'node-down')).toEqual([]);
      await cure.send('SENTINEL SET', { PASSWORD: 'pw' }, sentinels);
    },
  },
  {
    finding: 'critical monitors-replica',
    about: "the Sentinels were given the replica's address",
    deployment: withSentinels,
    async cause(scene) {
      await sendToSentinels(scene, 'SENTINEL REMOVE m');
      await sendToSentinels(scene, `SENTINEL MONITOR m 127.0.0.1 ${scene.replica.port} 2`);
      await sendToSentinels(scene, 'SENTINEL SET m down-after-milliseconds 2000');
      await finding(scene.target, 'critical monitors-replica');
      for (const each of scene.sentinels) await each.until('SENTINEL MASTER m', 's_down');
    },
    async follow(cure, { sentinels }) {
      expect(cure.others).toEqual([]);
      await cure.send('SENTINEL REMOVE', {}, sentinels);
      await cure.send('SENTINEL MONITOR', {}, sentinels);
    },
  },
  {
    finding: 'critical monitors-replica',
    about: 'the Sentinels were given the address of a replica that has a replica',
    only: 'REDIS_8_SERVER',
    deployment: withSentinels,
    async cause(scene) {
      await sendToSentinels(scene, 'SENTINEL REMOVE m');
      const last = await scene.start(`replicaof 127.0.0.1 ${scene.replica.port}`);
      await scene.whilePaused(() => scene.expectLinked());
      await sendToSentinels(scene, `SENTINEL MONITOR m 127.0.0.1 ${scene.replica.port} 2`);
      for (const each of scene.sentinels) await each.until('SENTINEL REPLICAS m', `${last.port}`);
    },
    async follow(cure, { sentinels }) {
      await cure.send('SENTINEL REMOVE', {}, sentinels);
      await cure.send('SENTINEL MONITOR', {}, sentinels);
    },
  },
  {
    finding: 'critical monitors-replica',
    about: "the Sentinels were given the replica's address, and the master is lost",
    deployment: withSentinels,
    async cause(scene) {
      await sendToSentinels(scene, 'SENTINEL REMOVE m');
      await sendToSentinels(scene, `SENTINEL MONITOR m 127.0.0.1 ${scene.replica.port} 2`);
      scene.worker.isPaused = true;
      await scene.expectLinked();
      await stop(scene.master);
      await scene.replica.until('INFO replication', 'master_link_status:down');
    },
    async follow(cure, scene) {
      const { master, replica } = scene;
      expect(cure.others.map((other) => other.cure).join()).not.toContain('wait for the failover');
      await cure.send('REPLICAOF NO ONE');
      await cure.send('CONFIG REWRITE');
      appendFileSync(master.file, `\nreplicaof 127.0.0.1 ${replica.port}\n`);
      await master.run();
      [scene.master, scene.replica] = [replica, master];
      scene.worker.isPaused = false;
    },
  },
  {
    finding: 'warning few-sentinels',
    about: 'two of three no longer monitor the master',
    deployment: withSentinels,
    async cause({ sentinels }) {
      for (const each of sentinels.slice(1)) await each.text('SENTINEL REMOVE m');
    },
    async follow(cure, { sentinels }) {
      expect(cure.findings).toMatchObject([{ figures: { working: 1, needed: 2 } }]);
      for (const { address } of sentinels.slice(1)) cure.says(address);
      await cure.send('SENTINEL MONITOR', {}, sentinels.slice(1));
    },
  },
  {
    finding: 'warning few-sentinels',
    about: 'a quorum of all three',
    deployment: withSentinels,
    cause: (scene) => sendToSentinels(scene, 'SENTINEL SET m quorum 3'),
    follow: (cure, { sentinels }) => cure.send('SENTINEL SET', {}, sentinels),
  },
  {
    finding: 'warning few-sentinels',
    about: 'only two are left',
    deployment: withSentinels,
    async cause(scene) {
      await scene.sentinels.pop().close();
      for (const each of scene.sentinels) await each.text('SENTINEL RESET m');
    },
    follow: (cure, scene) => scene.startSentinel(cure.command('sentinel monitor')),
  },
  {
    finding: 'warning few-sentinels',
    about: "one has a copy of another's file",
    deployment: withSentinels,
    async cause(scene) {
      await scene.sentinels.pop().close();
      const id = (await scene.sentinels[0].text('SENTINEL MYID')).replace(/\W/g, '');
      const monitor = `sentinel monitor m 127.0.0.1 ${scene.master.port} 2`;
      await scene.startSentinel(monitor, `sentinel myid ${id}`);
      for (const each of scene.sentinels) await each.text('SENTINEL RESET m');
      return monitor;
    },
    async follow(cure, scene, monitor) {
      cure.says('stop one, delete that line, and start it again');
      await scene.sentinels.pop().close();
      await scene.startSentinel(monitor);
    },
  },
  {
    finding: 'critical node-down',
    about: 'a frozen master, and a quorum that prevents a failover',
    deployment: withSentinels,
    async cause(scene) {
      scene.args = ['-t', '3'];
      await sendToSentinels(scene, 'SENTINEL SET m quorum 4 down-after-milliseconds 2000');
      signal(scene.master, 'SIGSTOP');
    },
    async follow(cure, scene) {
      expect(cure.findings).toMatchObject([{ node: scene.master.address }]);
      expect(cure.text).not.toContain('pass');
      cure.says('continue its process');
      signal(scene.master, 'SIGCONT');
      for (const each of scene.sentinels) await each.until('SENTINEL MASTER m', / flags master /);
      await sendToSentinels(scene, 'SENTINEL SET m quorum 2');
    },
  },
  {
    finding: 'critical node-down',
    about: 'a master without persistence has ended, and so have two Sentinels',
    deployment: withSentinels,
    lines: ['appendonly no'],
    async cause(scene) {
      const [first, ...others] = scene.sentinels;
      scene.worker.isPaused = true;
      await scene.master.until('WAIT 1 100', ':1');
      await scene.expectLinked();
      await first.text('SENTINEL SET m down-after-milliseconds 2000');
      for (const node of [...others, scene.master]) await node.close();
      await first.until('SENTINEL SENTINELS m', /(s_down.*){2}/s);
    },
    async follow(cure, scene) {
      const { master, replica, sentinels } = scene;
      for (const { cure: text } of cure.others)
        expect(text).not.toMatch(/`(REPLICAOF|SENTINEL RESET)/);
      await sentinels[0].until(cure.command('SENTINEL FAILOVER'), 'OK');
      await sentinels[0].until('SENTINEL GET-MASTER-ADDR-BY-NAME m', `${replica.port}`);
      cure.says('Then start this server again');
      for (const node of [...sentinels.slice(1), master]) await node.run();
      await master.until('INFO replication', 'role:slave');
      [scene.master, scene.replica] = [replica, master];
      scene.worker.isPaused = false;
    },
  },
  {
    finding: 'warning no-replica',
    about: 'the replica is gone for good',
    deployment: withSentinels,
    async cause(scene) {
      await sendToSentinels(scene, 'SENTINEL SET m down-after-milliseconds 2000');
      await scene.remove(scene.replica);
    },
    async follow(cure, scene) {
      scene.replica = await scene.start(cure.command('replicaof'));
      const removal = await cure.next('warning node-down');
      removal.says('first cure any replica that has no link');
      await removal.send('SENTINEL RESET', {}, scene.sentinels);
    },
  },
];
