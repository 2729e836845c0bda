/**
 * CONFIG GET and CONFIG SET know only the directives and values of the emulated server. Those that
 * only respd has configure the test and not the application, so they are unlisted but keep working.
 * CONFIG GET also shows whatever the user has set at startup.
 */
import type { CommandTable } from '../../server/command-table/command-table.js';
import { findDirective } from '../../server/config/directives/index.js';
import { isAmong, requirementOf, type Since } from '../../server/config/server-versions.js';
import type { EmulatedServer } from '../../server/config/types/emulated-server.js';
import { rewriteReplies } from './rewriting.js';

/** Matches any of some names, in which `*` is a wildcard. */
const anyOf = (names: string) =>
  new RegExp(`^(${names.replaceAll('*', '.*').replace(/\s+/g, '|')})$`, 'i');

const OWN = anyOf(`http-* rdb-version rdb-stream-backlen rdb-repair-streams backup*
  keep-previous-files replica-refuse-empty-master value-compression* hit-ratio-estimation
  json-max-write-steps json-replay-dialect cluster-one-host cluster-query-*
  requirepass-file masterauth-file tls-*-pass-file synchronous-*`);
/** The first match counts. Otherwise a directive's own `since` does. */
const ADDED: readonly [Since, RegExp][] = [
  ['redis 7.2', anyOf('locale-collate set-max-listpack-* cluster-ping-interval *-nodename')],
  [
    'redis 7.0',
    anyOf(`bind-source-addr socket-mark-id shutdown-* loading-process-* appenddirname
      aof-timestamp-enabled aof-disable-auto-gc repl-diskless-sync-max-replicas enable-*
      propagation-error-behavior replica-ignore-disk-write-errors maxmemory-clients *-listpack-*
      busy-reply-threshold lua-enable-deprecated-api latency-tracking* cluster-config-file
      cluster-port cluster-allow-pubsubshard-when-down cluster-link-sendbuf-limit
      cluster-announce-hostname cluster-preferred-endpoint-type`),
  ],
  ['redis 7.4, valkey 8.0', anyOf('hide-user-data-from-log *-cpulist max-new-*')],
  ['redis 8.2, valkey 8.0', anyOf('cluster-slot-stats-enabled prefetch-batch-*')],
  ['redis 8.6, valkey 9.0', anyOf('tls-auth-clients-user')],
  ['redis 8.0', anyOf('repl-rdb-channel vset-*')],
  ['redis 8.4', anyOf('lazyexpire-nested-* cluster-slot-migration-*')],
  ['redis 8.6', anyOf('stream-idmp-*')],
  [
    'valkey 8.0',
    anyOf('unixsocketgroup availability-zone primary* *-insecure-api cluster-announce-client-ip*'),
  ],
  ['valkey 8.1', anyOf('log-format rdb-version-check import-mode commandlog-*')],
  ['valkey 9.0', anyOf('cluster-databases cluster-manual-* cluster-announce-client-*')],
  ['valkey 9.1', anyOf('tls-auto-reload-interval')],
];
/** By the prefix of their directives. */
const MODULES = new Map([
  ['search', 'search'],
  ['ts', 'timeseries'],
  ['bf', 'bloom'],
  ['cf', 'bloom'],
]);
const POLICIES =
  'argument(s) must be one of the following: volatile-lru, volatile-lfu, volatile-random, ' +
  'volatile-ttl, allkeys-lru, allkeys-lfu, allkeys-random, noeviction';
const EVENTS = "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
const VALUES: readonly [Since, name: string, RegExp, reason: string][] = [
  ['redis 8.6', 'maxmemory-policy', /-lrm$/i, POLICIES],
  ['redis 7.0', 'notify-keyspace-events', /n/, EVENTS],
  ['redis 8.2', 'notify-keyspace-events', /[oc]/, EVENTS],
  ['redis 8.8', 'notify-keyspace-events', /[aSTIV]/, EVENTS],
];
const FAILED = /^ERR CONFIG SET failed \(possibly related to argument '.*?'\) - (.*)/;

export function emulateDirectives(
  table: CommandTable,
  server: EmulatedServer,
  warn: (feature: string, need: string) => void,
): void {
  const named = (name: string) => table.everything.filter(({ fullName }) => fullName === name);
  for (const command of named('config|get'))
    rewriteReplies(command, ({ args, server: { config } }, run) => {
      const { items = [], type } = run()!;
      const { given } = config;
      const isShown = (name: string) => {
        if (OWN.test(name)) return args.indexOf(name.toUpperCase(), 2) > 0;
        return !needOf(name, server) || given.includes(findDirective(name)!.primary);
      };
      return { type, items: items.filter((_, i) => isShown(items[i - (i % 2)]!.text!)) };
    });
  for (const command of named('config|set'))
    rewriteReplies(command, ({ args }, run) => {
      let refusal: string | undefined;
      for (let i = 2; i + 1 < args.count; i += 2)
        refusal ??= refusalOf(args.text(i), args.text(i + 1), server, warn);
      const reply = refusal === undefined ? run() : { type: '-', text: refusal };
      if (reply?.type !== '-' || isAmong(server, 'redis 7.0')) return reply;
      return { type: '-', text: redis6Error(reply.text!, args.text(2), args.text(3)) };
    });
}

/** @returns a sentence on what the directive needs, or undefined if the server has it */
function needOf(name: string, server: EmulatedServer): string | undefined {
  const known = findDirective(name);
  if (known === undefined) return undefined;
  const module = MODULES.get(known.name.split('-')[0]!);
  if (module !== undefined && !server.modules.includes(module))
    return `It needs the ${module} module.`;
  const since = module === undefined ? (known.listedSince ?? '1.0') : '8.0';
  const feature: Since = ADDED.find(([, names]) => names.test(name))?.[0] ?? `redis ${since}`;
  return isAmong(server, feature) ? undefined : requirementOf(feature);
}

function refusalOf(
  name: string,
  value: string,
  server: EmulatedServer,
  warn: (feature: string, need: string) => void,
): string | undefined {
  const need = needOf(name, server);
  if (need !== undefined) {
    warn(name.toLowerCase(), need);
    return `ERR Unknown option or number of arguments for CONFIG SET - '${name}'`;
  }
  for (const [feature, directive, pattern, reason] of VALUES) {
    const [part] = (directive === name.toLowerCase() && pattern.exec(value)) || [];
    if (part === undefined || isAmong(server, feature)) continue;
    warn(`${directive} with '${part}'`, requirementOf(feature));
    return `ERR CONFIG SET failed (possibly related to argument '${name}') - ${reason}`;
  }
  return undefined;
}

function redis6Error(error: string, name: string, value: string): string {
  const reason = FAILED.exec(error)?.[1];
  if (error.startsWith('ERR Unknown option') || reason === "can't set immutable config")
    return `ERR Unsupported CONFIG parameter: ${name}`;
  if (reason === undefined) return error;
  const detail = reason.startsWith('Invalid event') ? '' : ` - ${reason.replace('(s)', '')}`;
  return `ERR Invalid argument '${value}' for CONFIG SET '${name}'${detail}`;
}
