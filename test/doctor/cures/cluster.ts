/** The cures for clusters. */
import { mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { stop } from '../../scenarios/servers.js';
import type { Case, Cure } from './cure.js';
import { clusterOf, idOf, type Scene } from './scene.js';

const deployment = clusterOf(3);
const LIBRARY = "#!lua name=lib\nredis.register_function('f', function() return 1 end)";

async function addNode(cure: Cure, scene: Scene): Promise<void> {
  await cure.run('--cluster add-node', { 'NEW-HOST:PORT': await scene.startClusterNode() });
  for (const node of scene.nodes) await node.until('CLUSTER NODES', await idOf(scene.nodes.at(-1)));
}

/** Gives each master without a replica one, as the doctor then advises. */
async function addReplica(cure: Cure, scene: Scene): Promise<void> {
  await addNode(await cure.next('warning no-replica'), scene);
}

async function uncover({ nodes }: Scene): Promise<void> {
  // The owner goes first, or it would claim the slot again.
  for (const node of nodes) await node.text('CLUSTER DELSLOTS 1');
}

export const CLUSTER: readonly Case[] = [
  {
    finding: 'critical slots-uncovered',
    about: 'a slot without an owner',
    deployment,
    cause: uncover,
    follow: (cure) => cure.run('--cluster fix'),
  },
  {
    finding: 'critical cluster-down',
    about: 'two of three masters have ended',
    deployment,
    async cause({ master, nodes }) {
      await Promise.all([nodes[1], nodes[2]].map(stop));
      // The first failure alone can take the cluster down.
      await master.until('CLUSTER NODES', /master,fail.*master,fail/s);
      await master.until('CLUSTER INFO', 'cluster_state:fail');
    },
    async follow(cure, { nodes }) {
      expect(cure.findings[0].message).toContain('reaches 1 of 3 masters');
      cure.says('start them again');
      await Promise.all([nodes[1].run(), nodes[2].run()]);
    },
  },
  {
    finding: 'warning node-down',
    about: 'a replica that is gone for good is forgotten, and replaced',
    deployment,
    async cause(scene) {
      const id = await idOf(scene.replica);
      await scene.remove(scene.replica);
      for (const node of scene.nodes) await node.until('CLUSTER NODES', /slave,fail /);
      return id;
    },
    async follow(cure, scene, id) {
      await cure.run('--cluster call');
      for (const node of scene.nodes) expect(await node.text('CLUSTER NODES')).not.toContain(id);
      await addReplica(cure, scene);
      scene.replica = scene.nodes.at(-1);
    },
  },
  {
    finding: 'critical node-down',
    about: 'a master returns without its files, and its replica does not take over',
    // A Redis replica copies the empty node at its master's address.
    only: 'respd',
    deployment,
    async cause(scene) {
      const { master, replica } = scene;
      scene.worker.isPaused = true;
      scene.target = replica;
      await master.until('WAIT 1 100', ':1');
      await scene.expectLinked();
      await replica.text('CONFIG SET cluster-replica-no-failover yes');
      await stop(master);
      for (const node of scene.nodes.slice(1)) await node.until('CLUSTER NODES', 'master,fail ');
      for (const name of ['nodes.conf', 'appendonlydir'])
        rmSync(join(master.dir, name), { recursive: true });
      await master.run();
      await replica.until('CLUSTER NODES', 'noaddr');
    },
    async follow(cure, scene) {
      const { master, replica } = scene;
      cure.says(`:${replica.port}`);
      await cure.send('CLUSTER FAILOVER', {}, [replica]);
      await scene.remove(master);
      for (const node of scene.nodes) await node.until('CLUSTER INFO', 'cluster_state:ok');
      await (await cure.next('warning node-down')).run('--cluster call');
      await addReplica(cure, scene);
      [scene.master, scene.replica] = [replica, scene.nodes.at(-1)];
      scene.worker.isPaused = false;
    },
  },
  {
    finding: 'critical node-down',
    about: 'the only replica has missed a slot migration',
    only: 'respd',
    deployment,
    async cause(scene) {
      const { master, nodes, replica } = scene;
      scene.worker.isPaused = true;
      scene.target = replica;
      await nodes[1].text('SET c imported');
      await scene.expectLinked();
      await stop(replica);
      await master.text('CLUSTER MIGRATION IMPORT 7365 7365');
      await master.until('GET c', 'imported');
      await stop(master);
      await replica.run();
      await replica.until('CLUSTER EXPLAIN PROBLEMS', 'import-missed');
      for (const node of nodes.slice(1)) await node.until('CLUSTER NODES', 'master,fail ');
      for (const node of nodes.slice(1)) await node.until('CLUSTER NODES', /^(?!.*slave,fail)/s);
    },
    async follow(cure, scene) {
      const { master, replica, worker } = scene;
      expect(cure.text).toMatch(/^Start it again.*lacks the keys of a slot migration/);
      expect(cure.others).toContainEqual(
        expect.objectContaining({ figures: { kind: 'import-missed' } }),
      );
      await master.run();
      // The master is still marked FAIL when the replica has caught up, so either may end up serving.
      for (const node of scene.nodes) await node.until('CLUSTER NODES', /^(?!.*,fail)/s);
      if ((await replica.text('INFO replication')).includes('role:master'))
        [scene.master, scene.replica] = [replica, master];
      await scene.master.until('GET c', 'imported');
      worker.isPaused = false;
    },
  },
  {
    finding: 'warning no-replica',
    about: 'the new node joins the master whose replica is down',
    deployment,
    cause: ({ nodes }) => stop(nodes[5]),
    async follow(cure, scene) {
      const [, , master, , , down] = scene.nodes;
      scene.nodes.pop();
      await addNode(cure, scene);
      await scene.nodes.at(-1).until('INFO replication', `master_port:${master.port}`);
      await down.run();
      scene.nodes.push(down);
    },
  },
  {
    finding: 'warning cluster-explain',
    about: 'nodes.conf cannot be written',
    only: 'respd',
    deployment,
    async cause({ master }) {
      mkdirSync(join(master.dir, 'nodes.conf.tmp'));
      await master.text('CLUSTER SAVECONFIG');
    },
    follow(cure, { master }) {
      expect(cure.findings[0].figures).toEqual({ kind: 'config-unwritable' });
      cure.says('Check the disk');
      rmdirSync(join(master.dir, 'nodes.conf.tmp'));
    },
  },
  {
    finding: 'notice slots-open',
    about: 'an unfinished migration',
    deployment,
    async cause({ nodes: [from, to] }) {
      await to.text(`CLUSTER SETSLOT 3300 IMPORTING ${await idOf(from)}`);
      await from.text(`CLUSTER SETSLOT 3300 MIGRATING ${await idOf(to)}`);
    },
    follow: (cure) => cure.run('--cluster fix'),
  },
  {
    finding: 'warning no-failover',
    about: 'a replica that refuses to',
    deployment,
    cause: ({ replica }) => replica.text('CONFIG SET cluster-replica-no-failover yes'),
    async follow(cure, { replica }) {
      cure.says(`:${replica.port}`);
      await cure.send('CONFIG SET', {}, [replica]);
    },
  },
  {
    finding: 'warning no-failover',
    about: 'two masters',
    deployment: clusterOf(2),
    async follow(cure, scene) {
      expect(cure.findings[0].figures).toEqual({ masters: 2 });
      await addNode(cure, scene);
      await cure.run('--cluster rebalance');
      await scene.expectSlotsAgreed();
      await addReplica(cure, scene);
    },
  },
  {
    finding: 'warning same-host',
    about: 'a shard on one address',
    deployment,
    async cause({ master, replica }) {
      for (const node of [master, replica])
        await node.text('CONFIG SET cluster-announce-ip 127.0.0.1');
    },
    async follow(cure, scene) {
      cure.says('Start another replica of it on a different host');
      const { address } = scene.master;
      const replicaOf = `--cluster-slave --cluster-master-id ${await idOf(scene.master)}`;
      await scene.cli(
        `--cluster add-node ${await scene.startClusterNode()} ${address} ${replicaOf}`,
      );
    },
  },
  {
    finding: 'notice no-slots',
    about: 'a new master',
    deployment,
    async cause(scene) {
      await scene.cli(
        `--cluster add-node ${await scene.startClusterNode()} ${scene.master.address}`,
      );
    },
    async follow(cure, { master, nodes }) {
      const id = await idOf(master);
      await nodes.at(-1).until('CLUSTER NODES', id);
      await cure.send('CLUSTER REPLICATE', { 'MASTER-ID': id });
    },
  },
  {
    finding: 'notice slots-uneven',
    about: 'after a resharding',
    deployment,
    async cause(scene) {
      const [from, to] = await Promise.all(scene.nodes.slice(0, 2).map(idOf));
      const move = `--cluster-from ${from} --cluster-to ${to} --cluster-slots 1200`;
      await scene.cli(`--cluster reshard ${scene.master.address} ${move} --cluster-yes`);
      await scene.expectSlotsAgreed();
    },
    follow: (cure) => cure.run('--cluster rebalance'),
  },
  {
    finding: 'notice memory-uneven',
    about: 'one large key',
    deployment,
    cause: ({ master }) => master.text('SETRANGE {b}large 40000000 v'),
    async follow(cure, scene) {
      const found = await scene.cli(
        cure.command('respd cli').replace('respd cli', `-p ${scene.master.port}`),
      );
      expect(found).toContain('{b}large');
      await scene.master.text('DEL {b}large');
    },
  },
  {
    finding: 'warning functions-differ',
    about: 'a library that was loaded on one master',
    deployment,
    cause: ({ master }) => master.client.send('FUNCTION', 'LOAD', LIBRARY),
    async follow(cure, { master }) {
      expect(cure.findings[0].figures.names).toBe('lib');
      expect(await master.text(cure.command('FUNCTION LIST'))).toContain(LIBRARY);
      await cure.send('FUNCTION LOAD', { CODE: JSON.stringify(LIBRARY) });
    },
  },
];
