/** The web UI's live streams: their end, floods, and clusters with replicas and failures. */
import { Redis } from 'ioredis';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createCluster, type RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { LiveVisitor, streamsOn } from './live-visitor.js';

const OPTIONS = { 'http-port': 'any', 'notify-keyspace-events': 'K$' } as const;

const opened = new Opened();
const startServer = (options = {}) => opened.server({ ...OPTIONS, ...options });

async function startCluster(replicas: number) {
  return opened.keep(await createCluster({ ...OPTIONS, replicas, 'cluster-node-timeout': 15_000 }));
}

async function send(server: RespdServer, ...commands: string[][]) {
  const redis = new Redis(server.port, {
    disableClientInfo: true,
    enableReadyCheck: false,
    protocol: 2,
  });
  const replies = await redis.pipeline(commands).exec();
  redis.disconnect();
  expect(replies!.filter(([error]) => error)).toEqual([]);
}

describe('on a single server', () => {
  it('counts what it drops in a flood, and finds a rare match in it', async () => {
    const server = await startServer();
    const all = await new LiveVisitor(server).start('monitor');
    const rare = await new LiveVisitor(server).start('monitor', { filter: 'zoë SET' });
    const flood = Array.from({ length: 10_000 }, (_, i) => ['set', `key:${i}`, 'x'.repeat(100)]);
    await send(server, ...flood, ['set', 'k', `${'x'.repeat(5000)}Zoë`], ...flood);
    await expect.poll(() => all.events.length + all.state.dropped).toBe(20_001);
    expect(all.state.dropped).toBeGreaterThan(0);
    await expect.poll(() => rare.events).toMatchObject([{ db: '0', length: 5022 }]);
    expect(rare.events[0].command.length).toBeLessThan(2048);
    expect(rare.state.dropped).toBe(0);
  });

  it("hides the web UI's reads only from its own monitors", async () => {
    const server = await startServer({ 'http-write': true });
    const monitor = await new Redis(server.port, { lazyConnect: true }).monitor();
    onTestFinished(() => monitor.disconnect());
    const seen: string[] = [];
    monitor.on('monitor', (_, [name]) => seen.push(name));
    const visitor = await new LiveVisitor(server).start('monitor');
    await visitor.ask('keys');
    await visitor.post('command', { line: 'GET typed' });
    await expect.poll(() => visitor.all('command')).toEqual(['"GET" "typed"']);
    await expect.poll(() => seen).toContain('SCAN');
  });

  it('outlasts the idle timeout, and reports a killed connection', async () => {
    const server = await startServer();
    const visitor = await new LiveVisitor(server).start('subscribe', { channels: 'news' });
    const idle = new Redis(server.port, { retryStrategy: () => null });
    await idle.config('SET', 'timeout', '1');
    await new Promise((resolve) => idle.once('end', resolve));
    server.call('PUBLISH', 'news', 'late');
    await expect.poll(() => visitor.all('message')).toEqual(['late']);
    expect(visitor.state.end).toBeUndefined();
    server.call('CLIENT', 'KILL', 'TYPE', 'pubsub');
    await expect.poll(() => visitor.state.end).toContain('The server closed the connection');
  });
});

describe('on a cluster', () => {
  it('closes the connections to all nodes when the stream or its session ends', async () => {
    const servers = (await startCluster(0)).nodes.map(({ server }) => server);
    const [own] = servers;
    for (const end of [
      (visitor: LiveVisitor) => visitor.response.destroy(),
      (visitor: LiveVisitor) => visitor.post('logout', {}),
      () => own.call('ACL', 'SETUSER', 'reader', 'off'),
      () => own.call('ACL', 'DELUSER', 'reader'),
    ]) {
      for (const server of servers)
        server.call('ACL', 'SETUSER', 'reader', 'on', '>secret', '&*', '+@all');
      const visitor = new LiveVisitor(own);
      await visitor.login('reader', 'secret');
      await visitor.start('monitor');
      const first = visitor.response;
      await visitor.start('subscribe', { patterns: '*' });
      expect(servers.map(streamsOn)).toEqual([2, 2, 2]);
      await end(visitor);
      if (visitor.response.destroyed) first.destroy();
      await expect.poll(() => servers.map(streamsOn)).toEqual([0, 0, 0]);
    }
  });

  it('shows each command and message once, also after a failover', async () => {
    const cluster = await startCluster(1);
    const [replica] = cluster.replicasOf(cluster.masterOf('a'));
    const [other] = cluster.replicasOf(cluster.masterOf('b'));
    const monitor = new LiveVisitor(cluster.masterOf('a').server);
    await monitor.start('monitor', { filter: 'key}' });
    const body = { patterns: '*', shardChannels: 'a b' };
    const subscriber = await new LiveVisitor(replica.server).start('subscribe', body);
    const round = async () => {
      monitor.events = [];
      subscriber.events = [];
      for (const tag of ['a', 'b']) {
        const { server } = cluster.masterOf(tag);
        const key = `{${tag}}key}`;
        await send(server, ['set', key, '1'], ['wait', '1', '0']);
        await send(server, ['publish', `to-${tag}`, 'x'], ['spublish', tag, 'x']);
      }
      const channels = ['a', 'b'].flatMap((tag) => [
        tag,
        `to-${tag}`,
        `__keyspace@0__:{${tag}}key}`,
      ]);
      await expect.poll(() => subscriber.all('channel').sort()).toEqual(channels.sort());
      // The replicas have applied the writes, so a duplicate would precede these reads.
      for (const tag of ['a', 'b']) {
        const [{ server }] = cluster.replicasOf(cluster.masterOf(tag));
        await send(server, ['readonly'], ['get', `{${tag}}key}`]);
      }
      await expect.poll(() => monitor.all('command').filter((c) => /get/.test(c))).toHaveLength(2);
      const writes = monitor.events.filter(({ command }) => /set/.test(command));
      expect(writes.map(({ node }) => node).sort()).toEqual(
        ['a', 'b'].map((tag) => `127.0.0.1:${cluster.masterOf(tag).port}`).sort(),
      );
      expect(subscriber.all('channel')).toHaveLength(channels.length);
    };
    await round();
    await cluster.failover(cluster.masterOf('b'));
    await expect.poll(() => subscriber.all('note').join()).toContain(`:${other.port}.`);
    await round();
  });

  it('follows a shard channel to its new owner', async () => {
    const cluster = await startCluster(0);
    const visitor = new LiveVisitor(cluster.masterOf('a').server);
    await visitor.start('subscribe', { shardChannels: 'a' });
    const target = cluster.masterOf('b');
    await (await cluster.openSlot('a', target)).finish();
    await expect.poll(() => visitor.all('note').join()).toContain(`:${target.port}.`);
    target.server.call('SPUBLISH', 'a', 'moved');
    await expect.poll(() => visitor.all('message')).toEqual(['moved']);
    expect((await visitor.ask('channels')).json).toEqual({
      channels: [{ name: 'a', quoted: 'a', isShard: true, subscribers: 1 }],
      hasMore: false,
      problems: [],
    });
  });

  it("hides the web UI's reads on other nodes, and reports a node that drops out", async () => {
    const cluster = await startCluster(0);
    const other = cluster.masterOf('a');
    const { server } = cluster.masterOf('b');
    server.call('CONFIG', 'SET', 'http-write', 'yes');
    const visitor = new LiveVisitor(server);
    await visitor.ask('cluster-keys');
    await visitor.start('monitor');
    await visitor.ask('cluster-keys');
    await visitor.post('command', { line: 'SET a 1' });
    await expect.poll(() => visitor.all('command')).toContain('"SET" "a" "1"');
    expect(visitor.all('command').join()).not.toContain('INFO');

    await cluster.kill(other);
    const problems = [expect.stringContaining(`Node 127.0.0.1:${other.port}`)];
    await expect.poll(() => visitor.state.problems).toEqual(problems);
    expect((await visitor.ask('cluster-keys')).json).toEqual({ keys: null, problems });
    expect((await visitor.ask('channels')).json.problems).toEqual(problems);
    await cluster.restart(other);
    await expect.poll(() => visitor.all('note').join()).toContain(`:${other.port}.`);
    expect(visitor.state.problems).toEqual([]);
  });
});
