/**
 * respd follows a Redis 8.8 or Valkey 9.1 cluster node through its slot migrations: as a replica in
 * the cluster, as a standalone replica, and by loading the node's AOF.
 */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import type { CreateServerOptions } from '../../../src/index.js';
import { infoNumber } from '../../support/info.js';
import { Opened } from '../../support/opened.js';
import { freePort } from '../../support/ports.js';
import { lacksSuccessors, type Successor, startSuccessor } from '../../support/redis-8-valkey.js';
import { ask, type RespClient, run, text } from '../../support/resp-client.js';

const opened = new Opened();
/** The slot of the hash tag {b}. */
const SLOT = 3300;
const RANGE = '3000 3400';
const WRITES = [
  `RPUSH {b}list ${Array.from({ length: 2000 }, (_, i) => i).join(' ')}`,
  'SET {b}deleted v',
  'HSETEX {b}hash EX 9000 FIELDS 1 f v',
  'XADD {b}stream 1 f v',
  'XGROUP CREATE {b}stream g 0',
  'XREADGROUP GROUP g c STREAMS {b}stream >',
  'XGROUP CREATE {b}empty g 0 MKSTREAM',
];
const REDIS_WRITES = [
  'XADD {b}stream IDMP producer once * f v',
  'XCFGSET {b}empty IDMP-DURATION 500',
  'XNACK {b}stream g FAIL IDS 1 1-0',
  'ARINSERT {b}array a b',
];
const READS = [
  'DBSIZE',
  'LRANGE {b}list 0 -1',
  'GET {b}deleted',
  'HPEXPIRETIME {b}hash FIELDS 1 f',
  'XRANGE {b}stream - +',
  'XPENDING {b}stream g',
  'TYPE {b}empty',
  'TYPE {b}array',
];

interface Node {
  readonly client: RespClient;
  readonly id: string;
  readonly port: number;
  readonly busPort: number;
  readonly dir: string;
}

async function until(client: RespClient, request: string, wanted: string | RegExp) {
  await expect.poll(() => text(client, request)).toMatch(wanted);
}

async function startMasters(variable: Successor): Promise<[Node, Node]> {
  const start = async (slots: string): Promise<Node> => {
    const busPort = await freePort();
    const config = `--cluster-enabled yes --cluster-port ${busPort} --appendonly yes --appendfsync always --repl-diskless-sync-delay 0 --aof-use-rdb-preamble no`;
    const { port, dir } = await startSuccessor(opened, variable, config.split(' '));
    const client = await opened.client({ port });
    await ask(client, `CLUSTER ADDSLOTSRANGE ${slots}`);
    return { client, id: await text(client, 'CLUSTER MYID'), port, busPort, dir };
  };
  const [a, b] = [await start('0 8000'), await start('8001 16383')];
  await run(
    b.client,
    'CLUSTER SET-CONFIG-EPOCH 1',
    `CLUSTER MEET 127.0.0.1 ${a.port} ${a.busPort}`,
  );
  for (const { client } of [a, b]) await until(client, 'CLUSTER INFO', 'cluster_state:ok');
  return [a, b];
}

/** Starts respd, and adds its CRITICAL log lines to `critical`. */
async function startRespd(critical: string[], options: CreateServerOptions): Promise<RespClient> {
  const warning = (line: string) => line.includes('CRITICAL') && critical.push(line);
  return opened.client(await opened.server({ ...options, log: { warning } }));
}

async function startClusterReplica(critical: string[], master: Node, other: Node) {
  const client = await startRespd(critical, { 'cluster-enabled': true });
  for (const { port, busPort } of [master, other]) {
    await ask(client, `CLUSTER MEET 127.0.0.1 ${port} ${busPort}`);
  }
  await until(client, `CLUSTER REPLICATE ${master.id}`, '+OK');
  await until(client, 'INFO replication', 'master_link_status:up');
  await until(client, 'CLUSTER INFO', 'cluster_state:ok');
  // Valkey propagates CLUSTER SETSLOT only once the cluster bus has told it of a replica.
  await until(master.client, `CLUSTER REPLICAS ${master.id}`, 'slave');
  await ask(client, 'READONLY');
  return client;
}

async function migrate(variable: Successor, from: Node, to: Node): Promise<void> {
  const reply = await (variable === 'VALKEY_SERVER'
    ? ask(from.client, `CLUSTER MIGRATESLOTS SLOTSRANGE ${RANGE} NODE ${to.id}`)
    : ask(to.client, `CLUSTER MIGRATION IMPORT ${RANGE}`));
  expect(reply).not.toMatch(/^-/);
  await until(to.client, 'LLEN {b}list', ':2000');
  await until(from.client, 'DBSIZE', /^:0$/);
}

function contents(client: RespClient): Promise<string[]> {
  return Promise.all(READS.map((request) => ask(client, request)));
}

describe.skipIf(lacksSuccessors())('slot migrations of a Redis 8.8 or Valkey 9.1 master', () => {
  test.each(['REDIS_8_SERVER', 'VALKEY_SERVER'] as const)(
    'away and back (%s)',
    async (variable) => {
      const [a, b] = await startMasters(variable);
      const critical: string[] = [];
      // The full syncs include a hash field TTL.
      await run(a.client, ...WRITES, ...(variable === 'REDIS_8_SERVER' ? REDIS_WRITES : []));
      const standalone = await startRespd(critical, { replicaof: `127.0.0.1 ${a.port}` });
      const member = await startClusterReplica(critical, a, b);
      await until(standalone, 'INFO replication', 'master_link_status:up');

      await migrate(variable, a, b);
      expect(await ask(b.client, 'DEL {b}deleted')).toBe(':1');
      await migrate(variable, b, a);
      const expected = await contents(a.client);
      for (const replica of [standalone, member]) {
        await expect.poll(() => contents(replica)).toEqual(expected);
        expect(critical).toEqual([]);
      }

      const expectAofLoads = async () => {
        for (const isCluster of [false, true]) {
          const dir = opened.folder();
          cpSync(join(a.dir, 'appendonlydir'), join(dir, 'appendonlydir'), { recursive: true });
          const client = await startRespd(critical, {
            dir,
            appendonly: true,
            'cluster-enabled': isCluster,
            'cluster-require-full-coverage': false,
          });
          await expect.poll(() => contents(client)).toEqual(expected);
        }
      };
      await expectAofLoads();
      await ask(a.client, 'BGREWRITEAOF');
      await until(a.client, 'INFO persistence', /in_progress:0\s+aof_rewrite_scheduled:0/);
      await expectAofLoads();
      expect(critical).toEqual([]);
    },
  );

  test("a promoted replica has applied Valkey's CLUSTER FLUSHSLOT and SETSLOT", async () => {
    const [a, b] = await startMasters('VALKEY_SERVER');
    const critical: string[] = [];
    const replica = await startClusterReplica(critical, a, b);
    await ask(a.client, 'SET {b} v');
    await until(replica, 'DBSIZE', ':1');
    await ask(a.client, `CLUSTER FLUSHSLOT ${SLOT}`);
    await until(replica, 'DBSIZE', ':0');

    // Valkey replies once its replicas have acknowledged the command.
    const setslot = async (...actions: string[]) => {
      for (const action of actions) {
        expect(await ask(a.client, `CLUSTER SETSLOT ${action} TIMEOUT 30000`)).toBe('+OK');
      }
    };
    await setslot(`9002 IMPORTING ${b.id}`, `9002 NODE ${a.id}`);
    // The takeover needs an epoch above the one under which the master has claimed that slot.
    const epoch = infoNumber(await text(a.client, 'CLUSTER INFO'), 'cluster_my_epoch');
    await until(replica, 'CLUSTER NODES', new RegExp(`${a.id} .* ${epoch} \\w+ 0-8000 9002\n`));
    await setslot(
      `1 MIGRATING ${b.id}`,
      `2 MIGRATING ${b.id}`,
      '2 STABLE',
      `9001 IMPORTING ${b.id}`,
    );
    expect(await ask(replica, 'CLUSTER FAILOVER TAKEOVER')).toBe('+OK');
    expect(await text(replica, 'CLUSTER NODES')).toContain(
      ` 0-8000 9002 [1->-${b.id}] [9001-<-${b.id}]\n`,
    );
    expect(critical).toEqual([]);
  });
});
