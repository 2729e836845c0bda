/** What Redis 8 added to INFO, SLOWLOG, CLIENT and HOTKEYS. */
import { expect, test } from 'vitest';
import { Opened } from '../../support/opened.js';
import { ask, run, text } from '../../support/resp-client.js';

const opened = new Opened();

const start = opened.starter({ 'redis-version': '8.8.0', clock: 'manual' });

test.each(['7.2.6', '8.8.0'])('%s counts slow commands and hides user names', async (version) => {
  const { client, field } = await start({ 'redis-version': version, 'slowlog-log-slower-than': 0 });
  expect(await run(client, 'ACL GETUSER app', 'ACL DELUSER app', 'SLOWLOG GET')).not.toContain(
    'app',
  );
  await run(client, 'CONFIG SET slowlog-log-slower-than -1', 'SLOWLOG RESET');
  expect(await field('slowlog_commands_count')).toBe(3);
  const lines = await text(client, 'INFO commandstats');
  expect(/getuser.*,slowlog_count=1,/.test(lines)).toBe(version === '8.8.0');
  await ask(client, 'CONFIG RESETSTAT');
  expect(await field('slowlog_commands_count')).toBe(0);
});

test('INFO counts pipelines and active clients', async () => {
  const { client, field, server } = await start();
  await (await opened.client(server)).pipeline([...'abc'].map((key) => ['GET', key]));
  expect(await field('avg_pipeline_length_sum')).toBe(3);
  expect(await field('io_threaded_total_prefetch_entries')).toBe(3);
  expect(await field('active_clients')).toBe(2);
  server.advance(600);
  expect(await field('active_clients')).toBe(1);
  expect(await text(client, 'INFO')).toContain('io_thread_0:clients=2,');
});

test('tot-cmds counts the commands of scripts, and a blocking command when it ends', async () => {
  const { client, server } = await start();
  const other = await opened.client(server);
  await ask(other, "EVAL redis.call('ping') 0");
  const popped = ask(other, 'BLPOP list 0');
  await expect.poll(() => text(client, 'CLIENT LIST')).toMatch(/cmd=blpop.* tot-cmds=2 /);
  await Promise.all([ask(client, 'LPUSH list a'), popped]);
  expect(await text(client, 'CLIENT LIST')).toMatch(/cmd=blpop.* tot-cmds=3 /);
});

test('key-memory-histograms adds the memory of collections to INFO keysizes', async () => {
  const { client } = await start();
  await client.send('RPUSH', 'list', Buffer.alloc(2500));
  expect(await text(client, 'INFO keysizes')).not.toContain('lists_sizes');
  await ask(client, 'CONFIG SET key-memory-histograms yes');
  expect(await text(client, 'INFO keysizes')).toContain('db0_distrib_lists_sizes:2K=1');
});

test('HOTKEYS with SLOTS tracks only the keys of those slots', async () => {
  const { client, server } = await start({
    'cluster-enabled': true,
    'cluster-require-full-coverage': false,
    dir: opened.folder(),
  });
  await ask(client, 'CLUSTER ADDSLOTSRANGE 1 16383');
  server.advance(5000);
  const begin = (slots: string) => ask(client, `HOTKEYS START METRICS 1 NET SLOTS ${slots}`);
  expect(await begin('1 0')).toBe('-ERR slot 0 not handled by this node');
  expect(await begin('2 1 1')).toBe('-ERR duplicate slot number');
  expect(await begin('2 1')).toBe('-ERR not enough slot numbers provided');
  expect(await begin('3 12182 2 1')).toBe('+OK');
  const report = await run(client, 'SET foo 1', 'SET bar 1', 'HOTKEYS GET');
  expect(report).toContain('"selected-slots" [[:1 :2] [:12182]]');
  expect(report).toMatch(/commands-selected-slots" :(\d+) .*"by-net-bytes" \["foo" :\1\]/);
});

test('total_disconnect_time_sec includes an outage that ended in a promotion', async () => {
  const master = await opened.server({ 'repl-diskless-sync-delay': 0 });
  const { client, field, server } = await start();
  const follow = async () => {
    await ask(client, `REPLICAOF 127.0.0.1 ${master.port}`);
    await expect.poll(() => text(client, 'INFO')).toContain('master_link_status:up');
  };
  await follow();
  await ask(client, 'REPLICAOF NO ONE');
  server.advance(3000);
  await follow();
  expect(await field('total_disconnect_time_sec')).toBe(3);
});

test("MEMORY STATS has Redis 8's fields, with the memory of the Lua interpreters", async () => {
  const { client, field, server } = await start();
  await ask(client, 'EVAL return(1) 0');
  const stats = server.call('MEMORY', 'STATS') as unknown[];
  const stat = (name: string) => stats[stats.indexOf(name) + 1];
  expect(stats).toHaveLength(2 * 35);
  expect(stat('script.VMs')).toBeGreaterThan(0);
  expect(stat('script.VMs')).toBe(await field('used_memory_vm_total'));
  expect(stat('allocator.muzzy')).toBe(0);
});
