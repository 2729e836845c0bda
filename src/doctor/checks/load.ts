/**
 * Checks of slow commands, connections and full syncs. A counter of INFO does not say when it grew,
 * so it alone gives no warning.
 */
import {
  type Check,
  DAY_SECONDS,
  durationText,
  found,
  HOUR_SECONDS,
  KEEP_SETTING,
  RESET_COUNT,
  warningIf,
} from '../check.js';
import { itemsOf } from '../reading.js';

const RECENT_SECONDS = 15 * 60;
const SLOW_MS = 100;
/** The default of `slowlog-log-slower-than`. KEYS gets slower with each key, so it is named early. */
const SLOW_KEYS_MS = 10;
const HAS_SUBCOMMANDS = /^(ACL|CLIENT|CLUSTER|CONFIG|DEBUG|FUNCTION|MEMORY|SCRIPT|XINFO)$/;
/** respd serves other clients during these, and its slow log has the sum of their time slices. */
const RUNS_IN_SLICES =
  /^(FT\.(SEARCH|AGGREGATE|HYBRID|CURSOR|PROFILE)|TS\.\w*RANGE|JSON\.M?GET|VSIM|AROP|ARGREP|RESTORE)$/;
const BLOCKED_MS = 1000;
/** Full syncs beyond the first of each replica. */
const EXTRA_SYNCS = 3;

export const LOAD: readonly Check[] = [
  {
    id: 'slow-commands',
    on: 'server',
    *find(node) {
      const byName = new Map<string, number[]>();
      for (const [, time, usec, args] of itemsOf(node.reply('SLOWLOG GET 128')).map(itemsOf)) {
        const words = itemsOf(args)
          .slice(0, 2)
          .map((word) => String(word).toUpperCase());
        const name = HAS_SUBCOMMANDS.test(words[0] ?? '') ? words.join(' ') : String(words[0]);
        // The doctor must not find itself.
        if ([...node.replies.keys()].some((own) => `${own} `.startsWith(`${name} `))) continue;
        // Clients such as redis-cli send COMMAND as they connect, and only respd's first reply is slow.
        if (node.isRespd && (name === 'COMMAND' || RUNS_IN_SLICES.test(name))) continue;
        const ms = Math.round(Number(usec) / 1000);
        if (
          node.nowSeconds - Number(time) < RECENT_SECONDS &&
          ms >= (name === 'KEYS' ? SLOW_KEYS_MS : SLOW_MS)
        )
          byName.set(name, [...(byName.get(name) ?? []), ms]);
      }
      for (const [command, times] of byName) {
        const [count, longestMs] = [times.length, Math.max(...times)];
        const totalMs = times.reduce((sum, ms) => sum + ms);
        const often = count === 1 ? 'once' : `${count} times`;
        const message = `${command} has blocked the server ${often} in the last 15 minutes, for ${count > 1 ? 'up to ' : ''}${longestMs} ms.`;
        const change = command === 'KEYS' ? 'use SCAN instead' : 'do less work per call';
        const cure = `\`SLOWLOG GET\` shows the arguments and the client. Change that program to ${change}. Then \`SLOWLOG RESET\` clears this finding.`;
        const isProblem = totalMs >= (command === 'KEYS' ? SLOW_MS : BLOCKED_MS);
        yield found(warningIf(isProblem), [message, cure], { command, count, longestMs, totalMs });
      }
    },
  },
  {
    id: 'connections',
    on: 'any',
    *find(node) {
      const kinds = ['connected_clients', 'connected_slaves', 'cluster_connections'];
      const open = kinds.reduce((sum, name) => sum + (node.number(name) || 0), 0);
      const [maxclients, rejected] = [
        node.number('maxclients'),
        node.number('rejected_connections'),
      ];
      const isNear = open >= 0.9 * maxclients;
      if (!isNear && !(rejected > 0)) return;
      const message = `Connections: ${open} of maxclients ${maxclients}. Rejected so far, for that limit or by protected mode: ${rejected}.`;
      const raise =
        node.role === 'sentinel'
          ? 'raise maxclients in the configuration file, and restart this Sentinel.'
          : `send \`CONFIG SET maxclients ${2 * maxclients}\`. ${KEEP_SETTING}`;
      const cure = isNear
        ? `Look for leaked connections in \`CLIENT LIST\`. If all are needed, ${raise}`
        : `There is room now. If that was a peak of load that can return, ${raise} ${RESET_COUNT}`;
      yield found(warningIf(isNear), [message, cure], {
        open,
        maxclients,
        rejected,
      });
    },
  },
  {
    id: 'clients-dropped',
    on: 'server',
    *find(node) {
      const clients = node.number('client_output_buffer_limit_disconnections');
      if (!(clients > 0)) return;
      const message = `Clients or replicas that were disconnected at their output buffer limit: ${clients}. A subscriber loses messages when that happens.`;
      const cure = `The server log names them. Make a subscriber read faster, or give it room for a burst with \`CONFIG SET client-output-buffer-limit "pubsub SIZE SIZE 60"\`. ${KEEP_SETTING} If no message may be lost, use a stream. ${RESET_COUNT}`;
      yield found('notice', [message, cure], { clients });
    },
  },
  {
    id: 'full-syncs',
    on: 'master',
    *find(node) {
      const replicas = node.lines('replication', 'slave');
      const [syncs, refused] = [node.number('sync_full'), node.number('sync_partial_err')];
      const uptimeSeconds = node.number('uptime_in_seconds');
      const isOften = (count: number, perSeconds: number) =>
        count - replicas.length >=
        Math.max(EXTRA_SYNCS, replicas.length + 1, uptimeSeconds / perSeconds);
      // A backup with `--rdb` counts as a full sync too, but announces no port.
      const isSyncing = replicas.some(({ port, state }) => state !== 'online' && port !== '0');
      if (!isOften(isSyncing ? syncs : refused, DAY_SECONDS)) return;
      const message = `There have been ${syncs} full syncs in ${durationText(uptimeSeconds)}, ${refused} of them in place of a partial sync. Replicas: ${replicas.length}.`;
      const cure = `Replicas that were restarted or replaced need no cure. Otherwise send \`CONFIG SET repl-backlog-size SIZE\` and \`CONFIG SET client-output-buffer-limit "replica SIZE SIZE 60"\`, with sizes above the present settings, and above the amount that clients write during a full sync. ${KEEP_SETTING} ${RESET_COUNT}`;
      yield found(warningIf(isOften(isSyncing ? syncs : refused, HOUR_SECONDS)), [message, cure], {
        syncs,
        refused,
        uptimeSeconds,
      });
    },
  },
];
