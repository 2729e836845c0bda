/** The endpoints that scan the keyspace: across a cluster, under ACL rules, and for deletion. */
import { afterEach, describe, expect, it } from 'vitest';
import {
  createCluster,
  createServer,
  type RespdCluster,
  type RespdServer,
} from '../../src/index.js';
import { Tally } from '../../src/web/page/keys/tally.js';
import { type Json, Visitor } from './visitor.js';

const OPTIONS = { 'http-port': 'any', 'http-write': true } as const;
const names = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);
const ALL = [...names('open:', 30), ...names('secret:', 30)];
const data = Object.fromEntries(ALL.map((name) => [name, 'v']));

let visitor: Visitor;

async function slices(path: string): Promise<Json[]> {
  const all: Json[] = [];
  do {
    const { json, status } = await visitor.ask(`${path}&cursor=${all.at(-1)?.cursor ?? 0}`);
    expect(status, json.error).toBe(200);
    all.push(json);
  } while (all.at(-1).cursor !== '0');
  return all;
}

const listed = async (path: string) =>
  (await slices(path)).flatMap(({ keys }) => keys.map((key: Json) => key.name)).sort();
const counted = async (path: string) =>
  (await slices(path)).reduce((sum, { count }) => sum + count, 0);
const addUser = (server: RespdServer, ...rules: string[]) =>
  server.call('ACL', 'SETUSER', 'limited', 'reset', 'on', '>secret', ...rules);
const denials = (server: RespdServer) => (server.call('ACL', 'LOG', 128) as unknown[]).length;

describe('in a cluster', () => {
  let cluster: RespdCluster;
  /** The web UI runs on the master of `b`. */
  const start = async () => {
    const options = { ...OPTIONS, replicas: 0, 'cluster-node-timeout': 15_000, data };
    cluster = await createCluster(options);
    visitor = new Visitor(cluster.masterOf('b').server.httpPort);
  };
  afterEach(() => cluster.close());

  it('lists the keys of all masters, and names a master that fails', async () => {
    await start();
    expect(await listed('keys?')).toEqual([...ALL].sort());
    expect(await listed('sample?')).toEqual([...ALL].sort());
    for (const name of names('open:', 5))
      expect(await listed(`keys?match=${name}`)).toEqual([name]);
    expect((await visitor.ask('keys?cursor=17')).status).toBe(400);
    const other = cluster.masterOf('a');
    await cluster.kill(other);
    for (const path of ['keys', 'sample', 'tree', 'memory'])
      expect((await visitor.ask(path)).json.error).toContain(`:${other.port} cannot be reached`);
  });

  it('names the node of each sampled key', async () => {
    await start();
    const keys = (await slices('sample?top')).flatMap((slice) => slice.keys);
    expect(keys.length).toBeGreaterThanOrEqual(20);
    for (const { name, node } of keys)
      expect(node).toBe(`127.0.0.1:${cluster.masterOf(name).port}`);
  });

  it('reports a slot migration, and a change of the slot layout', async () => {
    await start();
    const { cursor } = (await visitor.ask('keys')).json;
    const migration = await cluster.openSlot('b', cluster.masterOf('a'));
    expect((await slices('tree?')).at(-1).warning).toContain('slot migration');
    await migration.finish();
    const { json, status } = await visitor.ask(`keys?cursor=${cursor}`);
    expect([status, json.error]).toEqual([409, expect.stringContaining('slot layout changed')]);
    expect((await slices('tree?')).at(-1).warning).toBeUndefined();
  });

  it("applies each node's own key patterns, without a denial per key", async () => {
    await start();
    const [wider, local, narrower] = ['a', 'b', 'c'].map((key) => cluster.masterOf(key));
    for (const { server } of cluster.masters) addUser(server, '~open:*', '+@all');
    await visitor.login('limited', 'secret');
    expect(await counted('tree?')).toBe(30);
    expect([wider, local, narrower].map(({ server }) => denials(server))).toEqual([1, 0, 1]);

    addUser(wider.server, '~*', '+@all');
    addUser(narrower.server, '~none', '+@all');
    const readable = ALL.filter((name) => {
      const node = cluster.masterOf(name);
      return node === wider || (node === local && name.startsWith('open:'));
    });
    expect(await listed('keys?')).toEqual(readable.sort());
    expect(await counted('memory?')).toBe(readable.length);

    addUser(narrower.server, '~*', '+@all', '-scan');
    await expect(slices('tree?')).rejects.toThrow(`:${narrower.port} replies: NOPERM`);
  });

  it("applies the key patterns of the user's roles", async () => {
    await start();
    for (const { server } of cluster.masters) {
      server.call('ACL', 'SETROLE', 'open', '~open:*', '+@all');
      addUser(server, 'role=open');
    }
    await visitor.login('limited', 'secret');
    expect(await listed('keys?')).toEqual(names('open:', 30).sort());
  });

  it('warns if it has left out keys that their node may allow', async () => {
    await start();
    for (const { server } of cluster.masters) addUser(server, '~open:*', '+@all');
    const other = cluster.masterOf('a');
    const [allowed] = ALL.filter(
      (name) => name.startsWith('secret:') && cluster.masterOf(name) === other,
    );
    addUser(other.server, '~open:*', `~${allowed}`, '+@all');
    await visitor.login('limited', 'secret');
    for (const path of ['keys?', 'tree?', 'memory?', 'sample?'])
      expect((await slices(path)).at(-1).warning).toContain("this node's ACL patterns");
    expect((await slices('tree?match=open:*')).at(-1).warning).toBeUndefined();
  });
});

describe('on a single server', () => {
  let server: RespdServer;
  const start = async (...rules: string[]) => {
    server = await createServer({ ...OPTIONS, data });
    visitor = new Visitor(server.httpPort);
    addUser(server, ...rules);
    await visitor.login('limited', 'secret');
  };
  const remove = async (body: object) => (await visitor.post('delete-keys', body)).json;
  afterEach(() => server.close());

  it('hides write-only keys and those of selectors that cannot read', async () => {
    await start('%W~secret:1*', '+@all', '(%R~open:* +@read)', '(~secret:2* +lpush)');
    expect(await listed('keys?')).toEqual(names('open:', 30).sort());
    expect(await listed('sample?')).toEqual(names('open:', 30).sort());
    expect(await listed('keys?match=secret:1')).toEqual([]);
    expect(denials(server)).toBe(0);
    addUser(server, '~*', '+@all', '-type');
    expect((await visitor.ask('tree')).json.error).toMatch(/^NOPERM .*'type'/);
  });

  it.each([
    ['/', ['x/']],
    ['::', ['x/y::']],
    ['→', ['x/y::z→']],
    ['', []],
  ])('splits names at the delimiter "%s"', async (delimiter, prefixes) => {
    await start('~*', '+@all');
    server.call('SET', 'x/y::z→1', 'v');
    for (const route of ['tree', 'memory']) {
      const all = await slices(`${route}?delimiter=${encodeURIComponent(delimiter)}`);
      const branches = all.flatMap((slice) => slice.branches);
      expect(branches.map(([prefix]) => String(Buffer.from(prefix, 'latin1')))).toEqual(prefixes);
    }
  });

  it('gives numbered keys a quota of their own on request', async () => {
    await start('~*', '+@all');
    server.call('SET', 'open:meta', 'v');
    const path = `tree?prefix=${Buffer.from('open:').toString('base64url')}&leaves=5`;
    expect(await listed(path)).toHaveLength(5);
    expect(await listed(`${path}&numbered=1`)).toEqual([expect.stringMatching(/\d$/), 'open:meta']);
  });

  it('takes a prefix literally, combines it with a pattern, and adds up memory', async () => {
    await start('~*', '+@all');
    for (const name of ['a*:x:1', 'a*:x:2', 'a*:1', 'ab:x:1']) server.call('SET', name, 'v');
    const prefix = Buffer.from('a*:').toString('base64url');
    const usage = (name: string) => Number(server.call('MEMORY', 'USAGE', name));
    expect((await visitor.ask(`memory?prefix=${prefix}&match=*1`)).json).toMatchObject({
      count: 2,
      bytes: usage('a*:x:1') + usage('a*:1'),
      branches: [['a*:x:', 1, usage('a*:x:1')]],
      keys: [{ bytes: usage('a*:1') }],
    });
  });

  it('keeps the most frequently used key of a slice under an LFU policy', async () => {
    await start('~*', '+@all');
    server.call('CONFIG', 'SET', 'maxmemory-policy', 'allkeys-lfu', 'lfu-log-factor', 0);
    for (const name of ALL) server.call('DEL', name);
    for (const name of ALL) server.call('SET', name, 'v');
    for (let i = 0; i < 50; i++) server.call('GET', 'secret:7');
    const { json } = await visitor.ask('sample?top');
    expect(json.keys.length).toBeLessThanOrEqual(40);
    expect(json.keys.filter((key: Json) => key.frequency > 40)).toMatchObject([
      { name: 'secret:7', idleSeconds: null },
    ]);
  });

  it('deletes only with a pattern, a limit and http-write', async () => {
    await start('~*', '+@all');
    expect((await remove({ limit: 60 })).error).toContain('pattern');
    expect((await remove({ match: '*' })).error).toContain('limit');
    expect(await remove({ match: '*', type: 'hash', limit: 60 })).toMatchObject({ deleted: 0 });
    expect(await remove({ match: 'open:*', limit: 10 })).toMatchObject({
      deleted: 10,
      isOverLimit: true,
    });
    addUser(server, '~*', '+@all', '-unlink');
    expect((await remove({ match: '*', limit: 60 })).error).toMatch(/^NOPERM .*'unlink'/);
    server.call('CONFIG', 'SET', 'http-write', 'no');
    expect((await remove({ match: '*', limit: 60 })).error).toContain('read-only');
    expect(server.call('DBSIZE')).toBe(50);
  });
});

it('drops the smallest of too many prefixes, and marks later ones as lower bounds', () => {
  const tally = new Tally();
  const add = (prefixes: string[], count: number, bytes: number) =>
    tally.add({
      count: count * prefixes.length,
      bytes: bytes * prefixes.length,
      branches: prefixes.map((prefix) => [prefix, count, bytes]),
    });
  add(['early:'], 5, 10);
  add(names('one', 20_000), 1, 1);
  add(['early:', 'late:'], 3, 1000);
  expect(tally.count).toBe(20_011);
  expect(tally.top('count', Number.POSITIVE_INFINITY).length).toBeLessThan(15_000);
  expect(tally.top('bytes', 2)).toEqual([
    { prefix: 'early:', count: 8, bytes: 1010, isExact: true },
    { prefix: 'late:', count: 3, bytes: 1000, isExact: false },
  ]);
});
