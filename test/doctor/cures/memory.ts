/** The cures for memory and load. */
import { expect, vi } from 'vitest';
import { info, repeat, stop } from '../../scenarios/servers.js';
import { text } from '../../support/resp-client.js';
import type { TcpProcess } from '../../support/tcp-process.js';
import { report } from '../harness.js';
import type { Case, Cure } from './cure.js';
import type { Scene } from './scene.js';

const VALUE = 'v'.repeat(10_000);

/** Stores keys until a share of `maxmemory` is used, or a write is refused. */
async function fill(master: TcpProcess, share: number): Promise<void> {
  for (let i = 0; (await master.text(`SET fill:${i} ${VALUE}`)) === '+OK'; i++) {
    if (i % 10 > 0) continue;
    const [used, uncounted, max] = await Promise.all(
      ['used_memory', 'mem_not_counted_for_evict', 'maxmemory'].map((name) => info(master, name)),
    );
    if (Number(used) - Number(uncounted) >= share * Number(max)) return;
  }
}

async function restartWith(master: TcpProcess, nodeOptions: string): Promise<void> {
  vi.stubEnv('NODE_OPTIONS', nodeOptions);
  await master.run().finally(() => vi.unstubAllEnvs());
}

/** Follows a cure that restarts a server with another heap limit. */
async function raiseHeap(cure: Cure, scene: Scene, node: TcpProcess): Promise<void> {
  await node.text(cure.command('SHUTDOWN')).catch(() => {});
  await node.process.ended;
  await restartWith(node, cure.command('NODE_OPTIONS').slice('NODE_OPTIONS='.length));
  await scene.whilePaused(() => scene.expectLinked());
}

async function shrinkHeaps(scene: Scene, nodes: TcpProcess[]): Promise<void> {
  for (const node of nodes) {
    await stop(node);
    await restartWith(node, '--max-old-space-size=64');
  }
  await scene.whilePaused(() => scene.expectLinked());
}

async function groupCount(node: TcpProcess): Promise<number> {
  return Number(/groups :?(\d+)/.exec(await node.text('XINFO STREAM s'))?.[1] ?? 0);
}

/** Consumer groups live on the heap. A full master refuses some of them. */
async function addGroups(master: TcpProcess, count: number): Promise<void> {
  const first = await groupCount(master);
  const create = (_: unknown, i: number) => ['XGROUP', 'CREATE', 's', first + i, 0, 'MKSTREAM'];
  await master.client.pipeline(Array.from({ length: count }, create));
  await master.until('WAIT 1 100', ':1');
}

async function fillHeap({ master }: Scene, node: TcpProcess): Promise<void> {
  while ((await node.text('INFO limits')).includes('js_heap_full:0')) await addGroups(master, 1000);
}

/** Writes more than 1 MB during each snapshot. @returns what ends it */
function writeMuch({ master, servers }: Scene): () => void {
  const writer = servers.opened.client(master);
  const write = async () => (await writer).send('SET', 'large', VALUE.repeat(20));
  const timer = setInterval(() => write().catch(() => {}), 50);
  return servers.opened.keep({ close: () => clearInterval(timer) }).close;
}

async function burst({ master, servers }): Promise<void> {
  const subscriber = await servers.opened.client(master);
  await subscriber.send('SUBSCRIBE', 'news');
  subscriber.stream.pause();
  await repeat(master, 2000, () => ['PUBLISH', 'news', VALUE]);
  subscriber.stream.resume();
}

export const MEMORY: readonly Case[] = [
  {
    finding: 'critical memory-refuses',
    about: 'a full store',
    lines: ['maxmemory 20mb'],
    cause: ({ master }) => fill(master, 2),
    follow: (cure, { nodes }) => cure.send('CONFIG SET maxmemory SIZE', { SIZE: '60mb' }, nodes),
  },
  {
    finding: 'warning memory-near-limit',
    about: 'a cache',
    lines: ['maxmemory 40mb'],
    cause: ({ master }) => fill(master, 0.92),
    async follow(cure, { nodes }) {
      cure.says('If every key may be lost');
      await cure.send('CONFIG SET maxmemory-policy', {}, nodes);
    },
  },
  {
    finding: 'warning memory-near-limit',
    about: 'a cache beside a queue',
    lines: ['maxmemory 20mb'],
    async cause({ master }) {
      await repeat(master, 1000, (i) => ['SET', `page:${i}`, VALUE, 'EX', 1000]);
      await fill(master, 0.92);
    },
    async follow(cure, { master, nodes }) {
      await cure.send('CONFIG SET maxmemory-policy volatile-lru', {}, nodes);
      for (let i = 1000; i < 3000; i++)
        expect(await master.text(`SET page:${i} ${VALUE} EX 1000`)).toBe('+OK');
    },
  },
  {
    finding: 'warning no-ttls',
    about: 'a queue, which then outgrows its limit',
    lines: ['maxmemory 20mb', 'maxmemory-policy volatile-lru'],
    cause: ({ master }) => fill(master, 0.6),
    async follow(cure, scene) {
      expect(cure.findings[0].figures).toMatchObject({ expires: 0 });
      cure.says('If this is a store or a queue, send `CONFIG SET maxmemory-policy noeviction`');
      await cure.send('CONFIG SET maxmemory-policy', {}, scene.nodes);
      await fill(scene.master, 2);
      const full = await cure.next('critical memory-refuses');
      await full.send('CONFIG SET maxmemory SIZE', { SIZE: '60mb' }, scene.nodes);
    },
  },
  {
    finding: 'notice keys-evicted',
    about: 'sessions in a store',
    lines: ['maxmemory 20mb', 'maxmemory-policy volatile-lru'],
    async cause({ master }) {
      for (let i = 0; i < 3000; i++) await master.text(`SET session:${i} ${VALUE} EX 1000`);
    },
    async follow(cure, { master, nodes }) {
      expect(cure.findings[0].figures.keys).toBeGreaterThan(500);
      cure.says('If those may be lost, as cached values beside a queue, no cure is needed');
      cure.says('first send `CONFIG SET maxmemory SIZE`');
      await cure.send('CONFIG SET maxmemory SIZE', { SIZE: '100mb' }, nodes);
      await cure.send('CONFIG SET maxmemory-policy noeviction', {}, nodes);
      await cure.send('CONFIG RESETSTAT');
      await repeat(master, 3000, (i) => ['SET', `session:${i}`, VALUE, 'EX', 1000]);
    },
  },
  {
    finding: 'warning replica-too-small',
    about: 'a lower limit than the master has',
    lines: ['maxmemory 40mb'],
    async cause({ master, replica }) {
      await replica.text('CONFIG SET maxmemory 10mb');
      await fill(master, 0.5);
    },
    follow: (cure) => cure.send('CONFIG SET maxmemory', { SIZE: '40mb' }),
  },
  {
    finding: 'warning maxmemory-too-high',
    about: 'more than the machine has',
    lines: ['maxmemory 100000gb'],
    follow: (cure) => cure.send('CONFIG SET maxmemory'),
  },
  {
    finding: 'warning maxmemory-too-high',
    about: 'no limit on a machine that is nearly full',
    async cause(scene) {
      await repeat(scene.master, 4000, (i) => ['SET', `fill:${i}`, VALUE]);
      await scene.master.text('MEMORY PURGE');
      const total = Math.round(1.1 * Number(await info(scene.master, 'used_memory')));
      scene.disguise = {
        edit: (all) => all.replace(/(?<=(total_system|usable)_memory:)\d+/g, `${total}`),
      };
    },
    async follow(cure, { master }) {
      cure.says('delete what is no longer needed and then send');
      await repeat(master, 4000, (i) => ['DEL', `fill:${i}`]);
      await cure.send('CONFIG SET maxmemory');
    },
  },
  {
    finding: 'critical heap-refuses',
    about: 'small heaps, which the data then fills again',
    only: 'respd',
    async cause(scene) {
      await shrinkHeaps(scene, scene.nodes);
      await fillHeap(scene, scene.master);
    },
    async follow(cure, scene) {
      const { master, replica } = scene;
      const before = await groupCount(replica);
      cure.says('Do that first on each replica');
      for (const node of [replica, master]) await raiseHeap(cure, scene, node);
      await fillHeap(scene, master);
      expect(await groupCount(replica)).toBeGreaterThan(1.5 * before);
      const again = await cure.next('critical heap-refuses');
      for (const node of [replica, master]) await raiseHeap(again, scene, node);
    },
  },
  {
    finding: 'warning replica-too-small',
    about: 'a smaller heap than the master has',
    only: 'respd',
    async cause(scene) {
      await shrinkHeaps(scene, [scene.replica]);
      await fillHeap(scene, scene.replica);
    },
    async follow(cure, scene) {
      await raiseHeap(cure, scene, scene.replica);
      await addGroups(scene.master, await groupCount(scene.master));
    },
  },
  ...[
    ['notice', 150_000],
    ['warning', 500_000],
  ].map(
    ([severity, keys]): Case => ({
      finding: `${severity} fragmentation`,
      about: `an eighth of ${keys} keys is left`,
      lines: ['auto-aof-rewrite-percentage 0'],
      async cause({ master }) {
        const forEachKey = (body: string) =>
          master.client.send('EVAL', `for i = 1, ${keys} do ${body} end`, 0);
        await forEachKey("redis.call('SET', 'key:' .. i, string.rep('v', 400))");
        await forEachKey("if i % 8 > 0 then redis.call('DEL', 'key:' .. i) end");
      },
      async follow(cure, { nodes }) {
        await cure.send('CONFIG SET active-defrag-ignore-bytes', {}, nodes);
        await cure.send('CONFIG SET activedefrag', {}, nodes);
      },
    }),
  ),
  {
    finding: 'warning client-buffers',
    about: 'a large request',
    lines: ['maxmemory 100mb'],
    async cause({ master, servers }) {
      const { stream } = await servers.opened.client(master);
      stream.write(`*2\r\n$4\r\nECHO\r\n$40000001\r\n${VALUE.repeat(4000)}`);
    },
    async follow(cure) {
      const [, id] = /^id=(\d+) .* qbuf=\d{8}/m.exec(await cure.send('CLIENT LIST'));
      await cure.send('CLIENT KILL', { 'CLIENT-ID': id });
    },
  },
];

export const LOAD: readonly Case[] = [
  {
    finding: 'warning slow-commands',
    about: 'KEYS on many keys',
    async cause({ master }) {
      await master.text('DEBUG POPULATE 1000000');
      await master.text('SLOWLOG RESET');
      await repeat(master, 10, () => ['keys', '*secret*']);
    },
    async follow(cure) {
      expect(cure.findings).toMatchObject([{ figures: { command: 'KEYS', count: 10 } }]);
      expect(JSON.stringify(cure.findings)).not.toContain('secret');
      cure.says('use SCAN instead');
      await cure.send('SLOWLOG GET');
      await cure.send('SLOWLOG RESET');
    },
  },
  {
    finding: 'critical connections',
    about: 'a program that leaks connections',
    lines: ['maxclients 40'],
    async cause({ master, servers }) {
      const leaked = [];
      for (let reply = '+PONG'; reply === '+PONG';) {
        leaked.push(await servers.opened.client(master));
        reply = await text(leaked.at(-1), 'PING').catch(String);
      }
      return leaked;
    },
    async follow(cure, _scene, leaked) {
      cure.says('Then run the doctor again');
      for (const client of leaked.slice(0, 2)) client.close();
      await (await cure.next('warning connections')).send('CONFIG SET maxclients');
      const earlier = await cure.next('notice connections');
      expect(earlier.findings[0].figures).toMatchObject({ maxclients: 80 });
      await earlier.send('CONFIG RESETSTAT');
    },
  },
  {
    finding: 'notice clients-dropped',
    about: 'a slow subscriber',
    lines: ['client-output-buffer-limit pubsub 1mb 1mb 60'],
    cause: burst,
    async follow(cure, scene) {
      expect(cure.findings[0].figures).toEqual({ clients: 1 });
      await cure.send('CONFIG SET client-output-buffer-limit "pubsub', { SIZE: '64mb' });
      await cure.send('CONFIG RESETSTAT');
      await burst(scene);
    },
  },
  {
    finding: 'warning full-syncs',
    about: "a new replica's sync fails again and again on an old master",
    lines: ['client-output-buffer-limit replica 1mb 1mb 60', 'repl-diskless-sync no'],
    async cause(scene) {
      const { master } = scene;
      await scene.remove(scene.replica);
      await master.text('DEBUG POPULATE 1000');
      await master.text('CONFIG SET rdb-key-save-delay 1000');
      scene.disguise = { edit: (all) => all.replace(/(?<=uptime_in_seconds:)\d+/, '2592000') };
      const stopWriting = writeMuch(scene);
      scene.replica = await scene.startReplica();
      await master.until('INFO stats', /sync_full:([5-9]|\d\d)/);
      return stopWriting;
    },
    async follow(cure, scene, stopWriting) {
      const { master, replica } = scene;
      for (const args of [[], ['--single']])
        await expect
          .poll(async () => (await report(replica, ...args)).findings)
          .toContainEqual(
            expect.objectContaining({
              severity: 'warning',
              cure: expect.stringMatching(/client-output-buffer-limit|during a full sync/),
            }),
          );
      cure.says('Send the replicas the same CONFIG SET');
      await cure.send('CONFIG SET client-output-buffer-limit', { SIZE: '256mb' }, scene.nodes);
      await master.until('WAIT 1 100', ':1');
      await cure.send('CONFIG RESETSTAT');
      await scene.startReplica();
      await master.until('WAIT 2 100', ':2');
      expect(await info(master, 'sync_full')).toBe('1');
      stopWriting();
    },
  },
  {
    finding: 'warning full-syncs',
    about: 'a backlog that is too small',
    lines: ['repl-backlog-size 16kb', 'client-output-buffer-limit replica 1mb 1mb 60'],
    async cause({ master }) {
      for (let syncs = 2; syncs <= 5; syncs++) {
        await master.text('SETRANGE large 5000000 v');
        await master.client.send('SET', 'large', VALUE.repeat(500));
        await master.until('INFO stats', `sync_full:${syncs}`);
        await master.until('INFO replication', 'state=online');
        await master.until('WAIT 1 100', ':1');
      }
    },
    async follow(cure, { master }) {
      await cure.send('CONFIG SET repl-backlog-size', { SIZE: '32mb' });
      await cure.send('CONFIG SET client-output-buffer-limit', { SIZE: '64mb' });
      await cure.send('CONFIG RESETSTAT');
      await master.client.send('SET', 'large', VALUE.repeat(500));
      await master.until('WAIT 1 100', ':1');
      expect(await info(master, 'sync_full')).toBe('0');
    },
  },
];
