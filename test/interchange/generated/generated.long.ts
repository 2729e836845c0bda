/** Generated data goes between respd and each real server: in a file, in DUMP payloads, and in a full sync. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { differences, readBack } from '../../matrix/read-back.js';
import { Opened } from '../../support/opened.js';
import { redisRequirement, startRealRedis } from '../../support/real-redis.js';
import { lacksSuccessors, startSuccessor } from '../../support/redis-8-valkey.js';
import { lacks } from '../../support/requirements.js';
import { ask, showReply, text } from '../../support/resp-client.js';
import { borderRequests, historyRequests, PACKING_LIMITS } from './data.js';

const SEED = Number(process.env.TEST_SEED ?? 1);
const NARROW = { 'rdb-stream-backlen': 'narrow' };
/** With the settings that docs/compatibility.md gives for each. */
const PEERS = [
  { name: 'Redis 7.0', settings: { 'rdb-version': '10' } },
  { name: 'Redis 7.2', variable: 'REDIS_7_2_SERVER', settings: { 'rdb-version': '11' } },
  {
    name: 'Redis 8.8',
    variable: 'REDIS_8_SERVER',
    settings: { ...NARROW, 'rdb-version': '12' },
    fieldTtls: true,
    arrays: true,
  },
  {
    name: 'Valkey 9.1',
    variable: 'VALKEY_SERVER',
    settings: { ...NARROW, 'rdb-version': '80' },
    fieldTtls: true,
  },
];
const COMMON = {
  'enable-debug-command': 'yes',
  'repl-diskless-sync-delay': 0,
  'sanitize-dump-payload': 'yes',
};

const opened = new Opened();

async function startPeer({ variable }) {
  const args = Object.entries(COMMON).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const server = await (variable ? startSuccessor(opened, variable, args) : startRealRedis(args));
  if (!variable) opened.keep({ close: () => server.stop('SIGKILL') });
  return { ...server, client: opened.keep(await server.connect()) };
}

const startRespd = (settings) =>
  opened.start({ ...COMMON, ...settings, dir: opened.folder(), debugArena: false });

const WAYS = {
  async file(from, to) {
    expect(await ask(from.client, 'SAVE')).toBe('+OK');
    copyFileSync(join(from.dir, 'dump.rdb'), join(to.dir, 'dump.rdb'));
    expect(await ask(to.client, 'DEBUG RELOAD NOSAVE')).toBe('+OK');
  },
  async DUMP(from, to) {
    for (const { bytes: key } of (await from.client.send('KEYS', '*')).items) {
      const { bytes } = await from.client.send('DUMP', key);
      const { value } = await from.client.send('PEXPIRETIME', key);
      const reply = await to.client.send('RESTORE', key, value < 0 ? 0 : value, bytes, 'ABSTTL');
      expect(showReply(reply), String(key)).toBe('+OK');
    }
  },
  async sync(from, to) {
    await ask(to.client, `REPLICAOF 127.0.0.1 ${from.port}`);
    await expect.poll(() => text(to.client, 'INFO replication')).toContain('master_link_status:up');
  },
};

/** Leaves out what servers compute or print in their own ways. */
async function factsOf({ client }, peer) {
  const facts = await readBack(client, {
    keysOnly: true,
    ignored: [
      ...[
        'radix-tree-keys',
        'lag',
        'nacked-count',
        'idmp-duration',
        'idmp-maxsize',
        'pids-tracked',
      ],
      ...[
        'iids-tracked',
        'iids-added',
        'iids-duplicates',
        ...(peer.variable ? [] : ['active-time']),
      ],
    ],
    skipped: new RegExp(` (BLESS|DEBUG|SPEXPIRETIME${peer.fieldTtls ? '' : '|HPEXPIRETIME'}) `),
  });
  for (const [query, reply] of facts) {
    if (query.includes('XINFO'))
      facts.set(query, reply.replace(/ (nacked-count|idmp-\w+|[pi]ids-\w+|active-time)/g, ''));
    if (query.includes('ZRANGE scores'))
      facts.set(
        query,
        reply.replace(/(\S+) ([^ \]]+)/g, (_, member, score) => `${member} ${Number(score)}`),
      );
  }
  return facts;
}

for (const peer of PEERS) {
  const isMissing = peer.variable
    ? lacksSuccessors([peer.variable])
    : lacks(redisRequirement(['7.0']));
  describe.skipIf(isMissing).each(['from', 'to'])(`%s ${peer.name}`, (direction) => {
    test.each([
      ['default', []],
      ['packing', PACKING_LIMITS],
    ])('with %s limits', async (_name, limits) => {
      const sides = [await startPeer(peer), await startRespd(peer.settings)];
      const [from, to] = direction === 'from' ? sides : sides.reverse();
      for (const limit of limits) await from.client.send('CONFIG', 'SET', ...limit);
      const errors = (await from.client.pipeline(borderRequests(peer))).filter(
        ({ reply }) => reply.kind === 'error',
      );
      expect(errors.map(({ reply }) => reply.text)).toEqual([]);
      // A consumer's active time gives its DUMP payload a version that Redis 7.0 refuses.
      const consumers = direction === 'from' || peer.variable !== undefined;
      await from.client.pipeline(historyRequests(SEED + limits.length, { ...peer, consumers }));
      const expected = await factsOf(from, peer);
      for (const [way, transfer] of Object.entries(WAYS)) {
        await ask(to.client, 'FLUSHALL');
        await transfer(from, to);
        expect(differences(expected, await factsOf(to, peer)).slice(0, 5), way).toEqual([]);
      }
    });
  });
}

describe.skipIf(lacksSuccessors(['REDIS_7_2_SERVER', 'VALKEY_SERVER']))('without a setting', () => {
  test.each(['yes', 'no'])(
    'Valkey 9.1 and Redis 7.2 sync together (diskless %s)',
    async (diskless) => {
      const master = await startRespd({
        'repl-diskless-sync': diskless,
        'repl-diskless-sync-delay': 1,
      });
      await master.run(`XADD k 1 f ${'x'.repeat(16_378)} g v`);
      const replicas = [await startPeer(PEERS[1]), await startPeer(PEERS[3])];
      await Promise.all(replicas.map((replica) => WAYS.sync(master, replica)));
      for (const { client } of replicas)
        expect(await ask(client, 'XREVRANGE k + -')).toBe(await master.ask('XRANGE k - +'));
    },
  );
});
