/** Replicas, Sentinels and clusters that get worse step by step, on respd and on Redis 8.8. cures/ has more. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { inSync, onBoth, signal } from '../scenarios/servers.js';
import { freePort } from '../support/ports.js';
import { expectHealthy, finding, report } from './harness.js';

onBoth((servers) => {
  test('a replica that stops answering, and a master that ends', async () => {
    const master = await servers.start('min-replicas-to-write 1');
    expect((await finding(master, 'critical replicas-refuse')).figures).toEqual({
      good: 0,
      needed: 1,
    });
    const replica = await servers.replicaOf(master);
    await master.until('SET k v', 'OK');
    await master.until('WAIT 1 100', '1');
    for (const node of [master, replica]) await expectHealthy(node, 2);
    await finding(master, 'notice same-host');
    signal(replica, 'SIGSTOP');
    await master.text('SET k w');
    await master.text('FAILOVER');
    await finding(master, 'warning writes-paused', '--single');
    await master.text('FAILOVER ABORT');
    await finding(master, 'warning replica-lags', '--single');
    signal(replica, 'SIGCONT');
    await master.close();
    await finding(replica, 'warning replica-down');
    await replica.text('CONFIG SET replica-serve-stale-data no');
    await finding(replica, 'critical replica-down');
  });

  test('a replica without the password, and then one that waits for its first sync', async () => {
    const master = await servers.start('requirepass pw', 'repl-diskless-sync-delay 600');
    const replica = await servers.start(`replicaof 127.0.0.1 ${master.port}`);
    await finding(replica, 'warning replica-down', '-a', 'pw');
    for (let i = 0; i < 20; i++) expect((await report(replica, '-a', 'pw')).status).toBe('warning');
    await replica.text('CONFIG SET masterauth pw');
    await finding(replica, 'notice replica-down', '-a', 'pw');
  });

  test('a master without persistence, unless it is a cache', async () => {
    const master = await servers.start('bind 127.0.0.1 -192.0.2.1');
    await servers.replicaOf(master);
    await master.until('INFO replication', 'state=online');
    await finding(master, 'warning no-persistence');
    await master.text('CONFIG SET maxmemory 50mb maxmemory-policy allkeys-lru');
    await expectHealthy(master, 2);
  });

  test('repeated full syncs', async () => {
    const master = await servers.start();
    const replica = await servers.replicaOf(master);
    for (let syncs = 2; syncs <= 5; syncs++) {
      await master.text('DEBUG CHANGE-REPL-ID');
      await master.text('CLIENT KILL TYPE replica');
      await master.until('INFO stats', `sync_full:${syncs}`);
      await inSync(master, replica);
    }
    expect((await finding(master, 'warning full-syncs')).figures.syncs).toBe(5);
  });

  test('Sentinels with their own password, which fail one by one', async () => {
    const passwords = ['requirepass data', 'masterauth data'];
    const master = await servers.start(...passwords);
    const replica = await servers.replicaOf(master, ...passwords);
    const lines = [
      'requirepass own',
      `sentinel monitor m 127.0.0.1 ${master.port} 2`,
      'sentinel auth-pass m data',
    ];
    const all = [
      await servers.start(...lines),
      await servers.start(...lines),
      await servers.start(...lines),
    ];
    for (const each of all) await each.until('INFO sentinel', 'slaves=1,sentinels=3');
    const [first, second, third] = all;
    const login = ['-a', 'data', '--sentinel-pass', 'own'];
    await expectHealthy(first, 5, ...login);
    expect((await report(first, '-a', 'own')).status).toBe('unknown');
    await master.text('ACL SETUSER app on');
    expect((await finding(first, 'warning users-differ', ...login)).figures.names).toBe('app');
    await first.text('SENTINEL SET m down-after-milliseconds 500');
    for (const each of [second, third, replica]) await each.close();
    for (const wanted of ['warning few-sentinels', 'warning no-replica', 'warning node-down'])
      await finding(first, wanted, ...login);
    await master.close();
    expect((await finding(first, 'critical node-down', ...login)).node).toBe(master.address);
  });

  test('a cluster that is built step by step, and then fails', async () => {
    const start = async (ip: string) => {
      const bus = await freePort();
      const node = await servers.start(
        'cluster-enabled yes',
        `cluster-port ${bus}`,
        `bind 127.0.0.1 ${ip}`,
        `cluster-announce-ip ${ip}`,
      );
      return Object.assign(node, { bus, ip, id: await node.text('CLUSTER MYID') });
    };
    const nodes = [await start('127.0.0.2'), await start('127.0.0.3'), await start('127.0.0.2')];
    const [a, b, c] = nodes;
    await a.text('CLUSTER ADDSLOTSRANGE 0 14993');
    expect((await finding(a, 'critical slots-uncovered')).message).toContain('14994-16383');
    await b.text('CLUSTER ADDSLOTSRANGE 14994 16383');
    for (const { bus, ip, port } of [b, c]) await a.text(`CLUSTER MEET ${ip} ${port} ${bus}`);
    for (const node of nodes) await node.until('CLUSTER INFO', 'cluster_state:ok');
    await finding(a, 'notice no-slots');
    await expectHealthy(a, 3);
    expect((await finding(a, 'notice slots-uneven')).figures).toEqual({ most: 14994, least: 1390 });

    await c.text(`CLUSTER REPLICATE ${a.id}`);
    expect((await finding(a, 'warning no-replica')).figures).toEqual({ slots: 1390 });
    expect((await finding(a, 'warning same-host')).node).toBe(a.address);
    expect((await finding(a, 'warning no-failover')).figures).toEqual({ masters: 2 });
    await c.text('CONFIG SET cluster-replica-no-failover yes');
    await c.until('CLUSTER NODES', 'nofailover');
    expect(JSON.stringify(await report(c))).toContain('have cluster-replica-no-failover');
    await a.text('SETRANGE b 40000000 v');
    await finding(a, 'notice memory-uneven');
    await a.text(`CLUSTER SETSLOT 1 MIGRATING ${b.id}`);
    expect((await finding(b, 'notice slots-open')).message).toContain('slot 1 to');
    for (const node of [a, b]) {
      await node.text(`ACL SETUSER app on >${node.port}`);
      await node.client.send(
        'FUNCTION',
        'LOAD',
        `#!lua name=lib\nredis.register_function('f', function() return ${node.port} end)`,
      );
    }
    expect((await finding(a, 'warning users-differ')).figures.names).toBe('app');
    expect((await finding(a, 'warning functions-differ')).figures.names).toBe('lib');
    if (servers.kind === 'respd') {
      expect(await a.text('CLUSTER EXPLAIN')).toMatch(
        new RegExp(`:${b.port} \\S+ has no working replica`),
      );
      mkdirSync(join(b.dir, 'nodes.conf.tmp'));
      await b.text('CLUSTER SAVECONFIG');
      expect((await finding(a, 'warning cluster-explain')).cure).toMatch(/^Check the disk/);
    }

    await a.text('CONFIG SET cluster-node-timeout 1000');
    await b.close();
    await finding(a, 'critical node-down');
    expect((await finding(a, 'critical cluster-down')).message).toContain('reaches 1 of 2 masters');
  });
});
