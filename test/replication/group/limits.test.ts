/** The limits on a synchronous group's held output, and what its master does while it cannot serve. */
import { expect, test } from 'vitest';
import { group } from './rig.js';

const MB = 2 ** 20;
const NOREPLICAS = expect.stringMatching(/^-NOREPLICAS The synchronous group cannot confirm/);
const reads = (count: number) => Array<string>(count).fill('GET big');

test('held output shows in INFO, evicts no key, and is freed afterwards', async () => {
  const { master, pass, release, withhold } = await group(2, { 'maxmemory-policy': 'allkeys-lru' });
  await master.ask(`SETRANGE big ${MB / 8} x`);
  const used = () => Number(master.field('used_memory'));
  const before = used();
  await master.ask(`CONFIG SET maxmemory ${before + MB}`);
  withhold();
  const readers = reads(32).map((line) => master.connect().send(line));
  for (let i = 0; i < 5; i++) {
    await pass(0.2);
    master.connect().send('INCR n');
  }
  for (const name of ['group_held_bytes', 'mem_not_counted_for_evict'])
    expect(Number(master.field(name)), name).toBeGreaterThan(4 * MB);
  expect(used()).toBeGreaterThan(before + 4 * MB);
  expect(master.field('evicted_keys')).toBe('0');
  await master.ask('CONFIG SET maxmemory 0');
  release();
  await pass(3);
  expect(readers.flatMap(({ replies }) => replies)).toHaveLength(32);
  expect(master.field('group_held_bytes')).toBe('0');
  expect(used()).toBeLessThan(before + MB);
});

test('held output counts toward client-output-buffer-limit', async () => {
  const { master, pass, withhold } = await group(2);
  await master.ask(
    `SETRANGE big ${MB / 8} x`,
    'CONFIG SET client-output-buffer-limit "normal 1mb 0 0"',
  );
  withhold();
  const reader = master.connect();
  for (const line of reads(10)) {
    if (!reader.isClosed) reader.send(line);
    await pass(0.01);
  }
  expect([reader.isClosed, reader.replies]).toEqual([true, []]);
  expect(master.field('client_output_buffer_limit_disconnections')).toBe('1');
  expect(master.field('group_held_bytes')).toBe('0');
});

test('a fast writer stops at 4 MB of unconfirmed stream, and loses nothing', async () => {
  const { master, pass, release, second, until, withhold } = await group(2);
  withhold();
  const lengths = Array.from({ length: 120 }, (_, i) => `:${(i + 1) * 50_000}`);
  const writer = master.connect().send(...lengths.map(() => `APPEND a ${'x'.repeat(50_000)}`));
  await pass(1);
  const [offset, confirmed] = ['master_repl_offset', 'group_confirmed_offset'].map((name) =>
    Number(master.field(name)),
  );
  expect((offset - confirmed) / MB).toBeCloseTo(4.1, 0);
  release();
  await until(() => writer.replies.length === lengths.length);
  expect(writer.replies).toEqual(lengths);
  expect(await second.ask('STRLEN a')).toBe(lengths.at(-1));
});

test('after synchronous-timeout, held clients are closed and a pipeline waits once, unexecuted', async () => {
  const { master, pass, release, withhold } = await group(3, { 'synchronous-timeout': 1000 });
  withhold();
  const held = master.connect().send('INCR n');
  await pass(0.9);
  expect(held.isClosed).toBe(false);
  await pass(0.5);
  expect([held.isClosed, held.replies]).toEqual([true, []]);
  const late = master.connect().send('INCR n', 'GET n', 'PING', 'MULTI', 'INCR n', 'EXEC');
  await pass(0.9);
  expect(late.replies).toEqual([]);
  await pass(0.3);
  const aborted = expect.stringMatching(/^-EXECABORT .*NOREPLICAS/);
  expect(late.replies.splice(0)).toEqual([
    NOREPLICAS,
    NOREPLICAS,
    '+PONG',
    '+OK',
    '+QUEUED',
    aborted,
  ]);
  // A client asks the Sentinels for the master only when it connects.
  expect(late.isClosed).toBe(true);
  const next = master.connect().send('INCR n');
  await pass(0.5);
  expect([next.replies, master.text('n')]).toEqual([[], '1']);
  release();
  await pass(0.1);
  expect([next.replies, next.isClosed]).toEqual([[':2'], false]);
  expect(master.field('group_closed_clients')).toBe('1');
  await master.logs('The synchronous group serves again.');
});

test('CLIENT PAUSE WRITE lets reads through, but a failover does not', async () => {
  const { master, pass, release, withhold } = await group(2);
  await master.ask('CLIENT PAUSE 60000 WRITE');
  expect(await master.ask('GET k')).toBe('"v"');
  await master.ask('CLIENT UNPAUSE');
  withhold();
  master.connect().send('INCR n');
  await pass(0.01);
  await master.ask('FAILOVER');
  const offset = master.field('master_repl_offset');
  const reader = master.connect().send('GET k');
  await pass(0.05);
  expect([reader.replies, master.field('master_repl_offset')]).toEqual([[], offset]);
  release();
  await master.shows('role', 'slave');
  await pass(0.1);
  expect([reader.replies, reader.isClosed]).toEqual([[], true]);
});

test('no pop runs once acknowledgments have stalled for 250 ms', async () => {
  const { master, pass, release, withhold } = await group(3);
  await master.ask('RPUSH jobs a b c');
  withhold();
  const early = master.connect().send('BRPOP jobs 1');
  await pass(0.26);
  const late = master.connect().send('BRPOP jobs 1');
  await pass(1);
  expect(master.field('group_serving')).toBe('1');
  expect(master.server.info.render(['commandstats'])).toContain('cmdstat_brpop:calls=1,');
  release();
  await pass(0.1);
  expect([...early.replies, ...late.replies]).toEqual(['["jobs" "c"]', '["jobs" "b"]']);
});

test('a master without a term expires, evicts and appends nothing', async () => {
  const { master, pass, second, third } = await group(3, {
    appendfsync: 'everysec',
    'repl-ping-replica-period': 1,
  });
  await master.ask('SET t v PX 500');
  third.dies(false);
  const state = () => ['master_replid', 'master_repl_offset'].map((name) => master.field(name));
  const before = state();
  await master.restart();
  await master.ask('CONFIG SET maxmemory-policy allkeys-random maxmemory 1', 'PUBLISH c m');
  await pass(3);
  expect(state()).toEqual(before);
  expect([master.field('role'), master.field('group_term')]).toEqual(['master', '0']);
  for (const { server } of [master, second]) expect(server.keyspace.databases[0].size).toBe(2);
  await master.ask('CONFIG SET maxmemory 0');
  third.start();
  await master.shows('expired_keys', '1');
});

test('a member never frees its backlog', async () => {
  const { master, pass, second } = await group(2, { 'repl-backlog-ttl': 1 });
  const id = master.field('master_replid');
  second.dies(false);
  await pass(4);
  expect([master.field('repl_backlog_active'), master.field('master_replid')]).toEqual(['1', id]);
});
