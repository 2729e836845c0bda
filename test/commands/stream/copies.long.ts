/** XINFO STREAM FULL is the same on a replica, after an AOF replay and after DUMP and RESTORE. */
import { describe, expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask, type RespClient, run } from '../../support/resp-client.js';
import { streamWorkload, withoutFields } from '../../support/stream-workload.js';
import { WaitingRig } from '../../support/waiting-rig.js';

const opened = new Opened();
const SEEDS = [1, 2, 3, 6];
const INFO = 'XINFO STREAM s FULL COUNT 0';

describe('an AOF replay', () => {
  /** The nodes are an encoding: a rewrite leaves deleted entries out. */
  const facts = (info: string) => info.replace(/radix-tree-\w+\s+:\d+|\$\d+ end of.*/g, '');

  test.each(SEEDS)('restores a stream with the times of its consumers (seed %i)', async (seed) => {
    const rig = opened.keep(
      new WaitingRig({
        dir: opened.folder(),
        appendonly: true,
        appendfsync: 'no',
        save: [],
        'enable-debug-command': 'yes',
        'stream-idmp-maxsize': 3,
      }),
    );
    await rig.server.load();
    rig.server.begin();
    const client = rig.connect();
    const send = (line: string) => client.askBytes([line.split(' ').map((w) => Buffer.from(w))]);
    const look = async () => facts(await send(INFO)).split('*');
    for (const [i, line] of streamWorkload(seed, 200).entries()) {
      await send(line);
      // Long enough for every poll to be propagated.
      rig.clock.advance(60_000);
      if (i % 50 !== 0) continue;
      const before = await look();
      await send('DEBUG LOADAOF');
      expect(await look(), `after ${line}`).toEqual(before);
    }
  });
});

describe('a copy of a stream', () => {
  const look = async (client: RespClient) =>
    withoutFields(await ask(client, INFO), 'radix-tree-keys', 'radix-tree-nodes');
  const start = opened.starter({ 'enable-debug-command': 'yes', appendfsync: 'no' });
  const runAll = (client: RespClient, lines: string[]) =>
    client.pipeline(lines.map((line) => line.split(' ')));

  test.each(SEEDS)(
    'is identical after an AOF rewrite and after RESTORE (seed %i)',
    async (seed) => {
      const client = await start({ dir: opened.folder(), appendonly: true });
      await runAll(client, streamWorkload(seed, 200));
      const before = await look(client);
      for (const preamble of ['no', 'yes']) {
        await run(client, `CONFIG SET aof-use-rdb-preamble ${preamble}`, 'BGREWRITEAOF');
        await expect
          .poll(() => ask(client, 'INFO persistence'), { interval: 5, timeout: 20_000 })
          .toMatch(/aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0/);
        await run(client, 'DEBUG LOADAOF');
        expect(await look(client), `preamble ${preamble}`).toBe(before);
      }
      const { bytes } = (await client.send('DUMP', 's')) as { bytes: Buffer };
      await client.send('RESTORE', 's', 0, bytes, 'REPLACE');
      expect(await look(client)).toBe(before);
    },
  );

  test.each(SEEDS)(
    'matches on a replica with other defaults, and in its AOF (seed %i)',
    async (seed) => {
      const master = await start({ 'stream-idmp-maxsize': 4, 'stream-node-max-entries': 3 });
      // The workload uses IDMP with even seeds.
      const limits =
        seed % 2 === 0
          ? { 'stream-idmp-maxsize': 1, 'stream-idmp-duration': 7 }
          : { 'stream-idmp-maxsize': 4 };
      const replica = await start({ dir: opened.folder(), appendonly: true, ...limits });
      const lines = streamWorkload(seed, 300);
      await runAll(master, lines.slice(0, seed * 10));
      await run(replica, `REPLICAOF 127.0.0.1 ${master.port}`);
      await expect
        .poll(() => ask(replica, 'INFO'), { interval: 5, timeout: 20_000 })
        .toMatch(/aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0.*master_link_status:up/);
      await runAll(master, [...lines.slice(seed * 10), 'WAIT 1 0']);
      const wanted = withoutFields(await look(master), 'seen-time');
      expect(withoutFields(await look(replica), 'seen-time')).toBe(wanted);
      await run(replica, 'DEBUG LOADAOF');
      expect(withoutFields(await look(replica), 'seen-time')).toBe(wanted);
    },
  );
});
