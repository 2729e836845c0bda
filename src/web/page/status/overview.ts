/** The Overview tab: this server's INFO and the charts of its last minutes, polled every second. */
import type { HistorySample, Info, Overview } from '../../contract/status.js';
import { ask, el, table, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { cluster } from './cluster.js';
import { clusterKeys } from './cluster-keys.js';
import { historyCharts } from './history-charts.js';
import { hitRatioCurve } from './hit-ratio.js';
import { poll } from './poll.js';
import { group, replication } from './replication.js';

const REFRESH_MS = 1000;
const HISTORY_LENGTH = 600;
/** The figures that a Sentinel's INFO lacks. */
const NOT_ON_SENTINEL = ['Memory', 'Keys', 'Hit rate'];

let history: HistorySample[] = [];

export function showOverview(main: HTMLElement, viewer: Viewer) {
  history = [];
  const charts = historyCharts(viewer.mode === 'sentinel');
  const curve = hitRatioCurve();
  const load = () => ask('overview', { since: history.at(-1)?.time ?? 0 });
  let total: HTMLElement | undefined;
  poll(main, viewer, { what: 'the overview', everyMs: REFRESH_MS, load }, (answer) => {
    history = [...history, ...answer.history].slice(-HISTORY_LENGTH);
    const { info, nodes } = answer;
    if (viewer.mode === 'cluster') total ??= clusterKeys(viewer);
    main.replaceChildren(
      summary(info, viewer),
      ...[
        group(info),
        figures(answer, viewer, total),
        cluster(nodes),
        replication(info),
        charts(history),
        curve(info),
        commands(info),
        keyspace(info),
      ].filter((part) => part !== null),
    );
  });
}

function summary({ server = {} }: Info, { mode }: Viewer) {
  const uptime = format.duration(Number(server.uptime_in_seconds ?? 0));
  const scope =
    mode === 'cluster' ? ' Unless labelled otherwise, the statistics are for this node only.' : '';
  return el(
    'p',
    { class: 'note scope' },
    `Port ${server.tcp_port ?? '–'}, uptime ${uptime}.${scope}`,
  );
}

/** @param total the figure for the cluster's keys */
function figures({ info, ownClients }: Overview, { mode }: Viewer, total?: HTMLElement) {
  const { clients = {}, memory = {}, stats = {} } = info;
  const now = history.at(-1);
  const keys = Object.values(info.keyspace ?? {}).reduce(
    (sum, text) => sum + Number(/keys=(\d+)/.exec(String(text))?.[1] ?? 0),
    0,
  );
  const hits = Number(stats.keyspace_hits ?? 0);
  const lookups = hits + Number(stats.keyspace_misses ?? 0);
  const limit = Number(memory.maxmemory ?? 0);
  const all: [string, string, string][] = [
    [
      'Commands per second',
      now ? format.count(now.commandsPerSecond) : '–',
      `${format.count(Number(stats.total_commands_processed ?? 0))} total`,
    ],
    [
      'Mean latency',
      now ? format.usec(now.usecPerCommand) : '–',
      now ? `${format.percent(now.cpu)} of a core` : '',
    ],
    [
      'Memory',
      format.bytes(Number(memory.used_memory ?? 0)),
      limit > 0
        ? `of ${format.bytes(limit)}`
        : `peak ${format.bytes(Number(memory.used_memory_peak ?? 0))}`,
    ],
    [
      mode === 'cluster' ? 'Keys on this node' : 'Keys',
      format.count(keys),
      `${format.count(Number(stats.expired_keys ?? 0))} expired, ${format.count(Number(stats.evicted_keys ?? 0))} evicted`,
    ],
    [
      'Hit rate',
      format.percent(lookups > 0 ? hits / lookups : null),
      `${format.count(lookups)} lookups`,
    ],
    [
      'Clients',
      String(Number(clients.connected_clients) - ownClients),
      `${clients.blocked_clients ?? 0} blocked`,
    ],
  ];
  return el(
    'dl',
    { class: 'figures' },
    ...all
      .filter(([name]) => mode !== 'sentinel' || !NOT_ON_SENTINEL.includes(name))
      .map(([name, value, more]) =>
        el('div', {}, el('dt', {}, name), el('dd', {}, value, el('small', {}, more))),
      ),
    total,
  );
}

function commands(info: Info) {
  const rows = Object.entries(info.commandstats ?? {})
    .map(([name, text]) => {
      const part = (key: string) =>
        Number(new RegExp(`${key}=([\\d.]+)`).exec(String(text))?.[1] ?? 0);
      return {
        name: name.replace('cmdstat_', ''),
        calls: part('calls'),
        usec: part('usec'),
        each: part('usec_per_call'),
        failed: part('failed_calls') + part('rejected_calls'),
      };
    })
    .sort((a, b) => b.usec - a.usec)
    .slice(0, 12)
    .map(({ name, calls, usec, each, failed }) => [
      name,
      format.count(calls),
      format.usec(usec),
      format.usec(each),
      String(failed),
    ]);
  return el(
    'section',
    { class: 'panel below' },
    el('h2', {}, 'Commands by time'),
    table(
      [
        ['Command', ''],
        ['Calls', 'number'],
        ['Time', 'number'],
        ['Per call', 'number'],
        ['Errors', 'number'],
      ],
      rows,
      'No commands have run yet.',
    ),
  );
}

function keyspace(info: Info) {
  if ((info.server?.redis_mode ?? info.server?.server_mode) === 'sentinel') return null;
  const rows = Object.entries(info.keyspace ?? {}).map(([name, text]) => {
    const part = (key: string) => new RegExp(`${key}=(\\d+)`).exec(String(text))?.[1] ?? '0';
    return [name, part('keys'), part('expires')];
  });
  return el(
    'section',
    { class: 'panel below' },
    el('h2', {}, 'Databases'),
    table(
      [
        ['Database', ''],
        ['Keys', 'number'],
        ['With TTL', 'number'],
      ],
      rows,
      'There are no keys.',
    ),
  );
}
