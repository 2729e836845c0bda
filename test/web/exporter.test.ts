import { spawn } from 'node:child_process';
import { expect, it } from 'vitest';
import type { RespdServer } from '../../src/index.js';
import { Opened } from '../support/opened.js';
import { freePort } from '../support/ports.js';
import { describeWithProgram, findProgram } from '../support/programs.js';

const opened = new Opened();
const EXPORTER = 'prometheus-redis-exporter';
/** About the exporter itself. `db_keys_cached` is how an old exporter misreads INFO's `subexpiry`. */
const ITS_OWN =
  /^redis_(exporter|target_scrape|last_key_groups)_|^redis_db_keys_cached|^(go|process|promhttp)_/;
/** Metrics that stay the same between two scrapes. Scraping itself may change the others. */
const STEADY =
  /^redis_(db_keys|db_keys_expiring|config_|cluster_enabled|connected_slaves|evicted_keys|expired_keys|instance_info|keyspace_|memory_max|pubsub_|rdb_changes|rejected_|slowlog_length|up$)|cmd="(get|set|lpush|zadd)"/;

interface Metrics {
  readonly types: Map<string, string>;
  /** Values by name and labels, as they are written. */
  readonly values: Map<string, number>;
}

function parse(text: string): Metrics {
  const types = new Map<string, string>();
  const values = new Map<string, number>();
  for (const line of text.split('\n')) {
    const type = /^# TYPE (\S+) (\S+)/.exec(line);
    if (type) types.set(type[1]!, type[2]!);
    const sample = /^([^#\s{]+)(?:\{(.*)\})? (\S+)$/.exec(line);
    if (!sample) continue;
    const labels = (sample[2]?.match(/\w+="[^"]*"/g) ?? []).sort().join(',');
    values.set(`${sample[1]}{${labels}}`, Number(sample[3]));
  }
  return { types, values };
}

async function scrape(url: string): Promise<Metrics> {
  return parse(await (await fetch(url)).text());
}

/** The exporter's metrics once it listens. */
async function scrapeWhenUp(url: string): Promise<Metrics> {
  let metrics: Metrics | undefined;
  await expect.poll(async () => (metrics = await scrape(url))).toBeDefined();
  return metrics!;
}

/** Compares names, types, labels and steady values. @returns the exporter's metrics */
async function expectSameMetrics(server: RespdServer): Promise<Metrics> {
  const port = await freePort();
  const exporter = spawn(findProgram(EXPORTER)!, [
    `--redis.addr=redis://127.0.0.1:${server.port}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ]);
  opened.keep({ close: () => exporter.kill() });
  const theirs = await scrapeWhenUp(`http://127.0.0.1:${port}/metrics`);
  const ours = await scrape(`http://127.0.0.1:${server.httpPort}/metrics`);
  expect(theirs.values.get('redis_exporter_last_scrape_error{err=""}')).toBe(0);
  expect(theirs.values.get('redis_up{}')).toBe(1);
  for (const [name, type] of theirs.types) {
    if (!ITS_OWN.test(name)) expect([name, ours.types.get(name)]).toEqual([name, type]);
  }
  for (const [name, value] of theirs.values) {
    if (ITS_OWN.test(name) || name.includes('cmd="client|') || name.includes('cmd="config|'))
      continue;
    expect([...ours.values.keys()]).toContain(name);
    if (STEADY.test(name)) expect([name, ours.values.get(name)]).toEqual([name, value]);
  }
  return theirs;
}

async function serve(options = {}): Promise<RespdServer> {
  // Keep a busy machine from adding slow log entries between the two scrapes.
  return opened.server({
    'http-port': await freePort(),
    'slowlog-log-slower-than': -1,
    ...options,
  });
}

describeWithProgram(EXPORTER, 'redis_exporter', () => {
  it('scrapes respd without errors, and its metrics match /metrics', async () => {
    const server = await serve();
    const redis = opened.redis(server);
    await redis.set('a', '1', 'EX', 1000);
    await redis.get('a');
    await redis.get('nothing');
    await redis.lpush('list', 'x');
    await redis.zadd('zset', 1, 'm');
    await redis.call('LPUSH', 'a', 'x').catch(() => {});
    await expectSameMetrics(server);
  });

  it('has the same labels as /metrics for a replica and its master', async () => {
    const master = await serve({ 'repl-diskless-sync-delay': 0 });
    const replica = await serve({ replicaof: `127.0.0.1 ${master.port}` });
    await expect.poll(() => master.call('INFO', 'replication')).toContain('state=online');
    await expect.poll(() => replica.call('INFO', 'replication')).toContain('link_status:up');
    const { values } = await expectSameMetrics(replica);
    const labels = `master_host="127.0.0.1",master_port="${master.port}"`;
    expect(values.get(`redis_slave_info{${labels},read_only="1"}`)).toBe(1);
    expect(values.get(`redis_master_link_up{${labels}}`)).toBe(1);
    await expectSameMetrics(master);
  });
});
