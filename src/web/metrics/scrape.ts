/**
 * The `/metrics` endpoint: data from INFO, CONFIG GET, SLOWLOG and LATENCY in the Prometheus text
 * format, under redis_exporter's names (names.ts).
 *
 * Each scrape computes all values from scratch, so no state is maintained between scrapes.
 */

import { type Link, optional, type Reply } from '../../server/network/link.js';
import { type InfoFields, infoField, infoParts, parseInfo } from '../../text/info-text.js';
import { Metrics, type Sample } from './metric-set.js';
import { COUNTERS, GAUGES, INSTANCE_LABELS } from './names.js';
import { addSentinel } from './sentinel.js';

/** The numeric values of INFO's status strings. */
const WORDS: Readonly<Record<string, number>> = { ok: 1, up: 1, err: 0, fail: 0, down: 0 };
/** A replica's INFO fields whose metrics are labeled with the master's address. */
const MASTER_LINK_FIELDS =
  /^(master_(link_status|last_io_seconds_ago|sync_in_progress)|slave_repl_offset)$/;
const CONFIG_GAUGES = ['maxclients', 'maxmemory', 'io-threads'];
/** The fields of a synchronous group, which INFO lacks while the mode is off. */
const GROUP_OFF: InfoFields = new Map([
  [
    'replication',
    new Map(
      Object.keys({ ...GAUGES, ...COUNTERS })
        .filter((field) => field.startsWith('group_'))
        .map((field) => [field, '0']),
    ),
  ],
]);

/**
 * @returns the response body and its content type
 * @throws CommandError if the link's user may not run INFO
 */
export async function scrape(link: Link): Promise<{ text: string; contentType: string }> {
  const info = parseInfo(await link.text('INFO', 'everything'));
  const metrics = new Metrics();
  metrics.gauge('up', 'Whether the server is up.', 1);
  addFields(metrics, info);
  addInstance(metrics, info);
  if (info.has('sentinel')) {
    await addSentinel(metrics, info, link);
    return metrics.render();
  }
  const databases = await addConfig(metrics, link);
  addKeyspace(metrics, info, databases);
  addHitRatios(metrics, info);
  addCommands(metrics, info);
  addReplication(metrics, info);
  addGroup(metrics, info);
  if (infoField(info, 'cluster_enabled') === '1') await addCluster(metrics, link);
  await addSlowLog(metrics, link);
  await addLatency(metrics, link);
  return metrics.render();
}

function addFields(metrics: Metrics, info: InfoFields): void {
  for (const fields of info.values()) {
    for (const [field, text] of fields) {
      const value = numberOf(text);
      if (Number.isNaN(value)) continue;
      const gauge = GAUGES[field];
      const counter = COUNTERS[field];
      const help = `INFO's ${field}`;
      const labels = MASTER_LINK_FIELDS.test(field) ? masterLabels(info) : {};
      if (gauge !== undefined) metrics.add('gauge', gauge, help, [[labels, value]]);
      else if (counter !== undefined) metrics.add('counter', counter, help, [[{}, value]]);
    }
  }
}

function masterLabels(info: InfoFields): Record<string, string> {
  return {
    master_host: infoField(info, 'master_host') ?? '',
    master_port: infoField(info, 'master_port') ?? '',
  };
}

function addInstance(metrics: Metrics, info: InfoFields): void {
  const labels: Record<string, string> = {};
  for (const name of INSTANCE_LABELS) labels[name] = infoField(info, name) ?? '';
  labels.redis_mode ||= infoField(info, 'server_mode') ?? '';
  metrics.add('gauge', 'instance_info', 'Version, role and identity of the server.', [[labels, 1]]);
  const state = infoField(info, 'aof_health');
  if (state !== undefined)
    metrics.add('gauge', 'aof_health', 'The state of the AOF, as a label.', [[{ state }, 1]]);
  const forkUsec = numberOf(infoField(info, 'latest_fork_usec') ?? '');
  metrics.gauge('latest_fork_seconds', 'Time of the last fork.', forkUsec / 1e6);
  const uptime = numberOf(infoField(info, 'uptime_in_seconds') ?? '');
  const now = numberOf(infoField(info, 'server_time_usec') ?? '') / 1e6;
  metrics.gauge('start_time_seconds', 'When the server was started, Unix time.', now - uptime);
}

/** @returns the number of databases; 0 if CONFIG GET is not permitted */
async function addConfig(metrics: Metrics, link: Link): Promise<number> {
  const reply = await optional(link.command('CONFIG', 'GET', ...CONFIG_GAUGES, 'databases'));
  if (!Array.isArray(reply)) return 0;
  let databases = 0;
  for (let i = 0; i + 1 < reply.length; i += 2) {
    const name = String(reply[i]);
    const value = numberOf(String(reply[i + 1]));
    if (name === 'databases') databases = value;
    else metrics.gauge(`config_${name.replace('-', '_')}`, `CONFIG GET ${name}`, value);
  }
  return databases;
}

function addKeyspace(metrics: Metrics, info: InfoFields, databases: number): void {
  const keys = new Map<string, number>();
  const expiring = new Map<string, number>();
  const ttl: Sample[] = [];
  for (let i = 0; i < databases; i++) {
    keys.set(`db${i}`, 0);
    expiring.set(`db${i}`, 0);
  }
  for (const [db, text] of info.get('keyspace') ?? []) {
    const parts = infoParts(text);
    keys.set(db, Number(parts['keys']));
    expiring.set(db, Number(parts['expires']));
    ttl.push([{ db }, Number(parts['avg_ttl']) / 1000]);
  }
  metrics.add('gauge', 'db_keys', 'Keys by database.', byDatabase(keys));
  metrics.add('gauge', 'db_keys_expiring', 'Keys with a TTL.', byDatabase(expiring));
  metrics.add('gauge', 'db_avg_ttl_seconds', 'Average remaining TTL.', ttl);
}

function byDatabase(values: ReadonlyMap<string, number>): Sample[] {
  return [...values].map(([db, value]) => [{ db }, value]);
}

function addHitRatios(metrics: Metrics, info: InfoFields): void {
  const ratios: Sample[] = [];
  for (const [field, text] of info.get('stats') ?? []) {
    if (!field.startsWith('hit_ratio_point')) continue;
    const { factor = '', ratio } = infoParts(text);
    ratios.push([{ factor }, Number(ratio)]);
  }
  metrics.add('gauge', 'estimated_hit_ratio', 'Under LRU, by multiple of maxmemory.', ratios);
  const isReliable = info.get('stats')?.get('hit_ratio_reliable');
  if (isReliable !== undefined)
    metrics.gauge(
      'estimated_hit_ratio_reliable',
      'Whether the estimate for maxmemory agrees with the counted hits.',
      Number(isReliable),
    );
}

function addCommands(metrics: Metrics, info: InfoFields): void {
  const calls: Sample[] = [];
  const seconds: Sample[] = [];
  const rejected: Sample[] = [];
  const failed: Sample[] = [];
  const latency: Sample[] = [];
  const percentiles = info.get('latencystats');
  for (const [field, text] of info.get('commandstats') ?? []) {
    const cmd = field.slice('cmdstat_'.length);
    const parts = infoParts(text);
    const usec = Number(parts['usec']);
    calls.push([{ cmd }, Number(parts['calls'])]);
    seconds.push([{ cmd }, usec / 1e6]);
    rejected.push([{ cmd }, Number(parts['rejected_calls'])]);
    failed.push([{ cmd }, Number(parts['failed_calls'])]);
    const known = percentiles?.get(`latency_percentiles_usec_${cmd}`);
    if (known === undefined) continue;
    for (const [name, value] of Object.entries(infoParts(known))) {
      latency.push([{ cmd, quantile: name.slice(1) }, Number(value)]);
    }
    latency.push([{ cmd }, usec, '_sum'], [{ cmd }, Number(parts['calls']), '_count']);
  }
  metrics.add('counter', 'commands_total', 'Calls by command.', calls);
  metrics.add('counter', 'commands_duration_seconds_total', 'Time spent by command.', seconds);
  metrics.add(
    'counter',
    'commands_rejected_calls_total',
    'Calls refused before they ran.',
    rejected,
  );
  metrics.add('counter', 'commands_failed_calls_total', 'Calls that ended in an error.', failed);
  metrics.add('summary', 'latency_percentiles_usec', 'Command latency.', latency);
  const errors: Sample[] = [];
  for (const [field, text] of info.get('errorstats') ?? []) {
    errors.push([{ err: field.slice('errorstat_'.length) }, Number(infoParts(text)['count'])]);
  }
  metrics.add('counter', 'errors_total', 'Error replies by error code.', errors);
}

function addReplication(metrics: Metrics, info: InfoFields): void {
  if (infoField(info, 'role') === 'slave') {
    const labels = { ...masterLabels(info), read_only: infoField(info, 'slave_read_only') ?? '' };
    metrics.add('gauge', 'slave_info', "The replica's master and mode.", [[labels, 1]]);
  }
  const offsets: Sample[] = [];
  const lags: Sample[] = [];
  for (const [field, text] of info.get('replication') ?? []) {
    if (!/^slave\d+$/.test(field)) continue;
    const { ip = '', port = '', state = '', offset, lag } = infoParts(text);
    const labels = { slave_ip: ip, slave_port: port, slave_state: state };
    offsets.push([labels, Number(offset)]);
    if (lag !== undefined) lags.push([labels, Number(lag)]);
  }
  metrics.add('gauge', 'connected_slave_offset_bytes', "A replica's replication offset.", offsets);
  metrics.add('gauge', 'connected_slave_lag_seconds', "Time since a replica's last ACK.", lags);
}

function addGroup(metrics: Metrics, info: InfoFields): void {
  const name = infoField(info, 'group_name');
  if (name === undefined) {
    // An alert on a value cannot fire while its metric is absent.
    addFields(metrics, GROUP_OFF);
    return;
  }
  const own = { name, seat: infoField(info, 'group_seat') ?? '' };
  metrics.add('gauge', 'group_info', "The member's synchronous group and seat.", [[own, 1]]);
  const states: Sample[] = [];
  const intact: Sample[] = [];
  for (const [field, text] of info.get('replication') ?? []) {
    const seat = /^group_member(\d)$/.exec(field)?.[1];
    if (seat === undefined) continue;
    const parts = infoParts(text);
    states.push([{ seat, state: parts['state'] ?? '' }, 1]);
    intact.push([{ seat }, Number(parts['intact'] ?? 0)]);
  }
  metrics.add('gauge', 'group_member_state', "Another member's state, as a label.", states);
  metrics.add('gauge', 'group_member_intact', 'Whether it has joined, and is intact.', intact);
}

async function addCluster(metrics: Metrics, link: Link): Promise<void> {
  const reply = await optional(link.command('CLUSTER', 'INFO'));
  for (const [field, text] of parseInfo(`# Cluster\r\n${reply ?? ''}`).get('cluster')!) {
    if (!field.startsWith('cluster_')) continue;
    const name = GAUGES[field] ?? field.replace('-', '_');
    metrics.gauge(name, `CLUSTER INFO's ${field}`, numberOf(text));
  }
}

async function addSlowLog(metrics: Metrics, link: Link): Promise<void> {
  const length = await optional(link.command('SLOWLOG', 'LEN'));
  const entries = await optional(link.command('SLOWLOG', 'GET', 1));
  if (typeof length === 'number')
    metrics.gauge('slowlog_length', 'Entries of the slow log.', length);
  if (!Array.isArray(entries)) return;
  const last = entries[0] as Reply[] | undefined;
  metrics.gauge('slowlog_last_id', 'ID of the newest slow log entry.', Number(last?.[0] ?? 0));
  const seconds = Number(last?.[2] ?? 0) / 1e6;
  metrics.gauge(
    'last_slow_execution_duration_seconds',
    'Duration of the newest slow log entry.',
    seconds,
  );
}

async function addLatency(metrics: Metrics, link: Link): Promise<void> {
  const events = await optional(link.command('LATENCY', 'LATEST'));
  if (!Array.isArray(events)) return;
  const last: Sample[] = [];
  const spikes: Sample[] = [];
  for (const event of events as Reply[][]) {
    const labels = { event_name: String(event[0]) };
    last.push([labels, Number(event[1])]);
    spikes.push([labels, Number(event[2]) / 1000]);
  }
  metrics.add('gauge', 'latency_spike_last', 'Unix time of the latest latency spike.', last);
  metrics.add(
    'gauge',
    'latency_spike_duration_seconds',
    'Duration of the latest latency spike.',
    spikes,
  );
}

/** A field's numeric value; NaN if it has none. */
function numberOf(text: string): number {
  return WORDS[text] ?? (text === '' ? Number.NaN : Number(text));
}
