/**
 * Checks of slow commands, connections and dropped clients. A counter of INFO does not say when it
 * grew, so it alone gives no warning.
 */
import { type Check, durationText, EVERYWHERE, found, RESET_COUNT, warningIf } from '../check.js';
import { itemsOf, type Reading } from '../reading.js';
import { RAISE_REPLICA_LIMIT } from './full-syncs.js';

const RECENT_SECONDS = 15 * 60;
const SLOW_MS = 100;
/** The default of `slowlog-log-slower-than`. KEYS gets slower with each key, so it is named early. */
const SLOW_KEYS_MS = 10;
const HAS_SUBCOMMANDS = /^(ACL|CLIENT|CLUSTER|CONFIG|DEBUG|FUNCTION|MEMORY|SCRIPT|XINFO)$/;
/** respd serves other clients during these, and its slow log has the sum of their time slices. */
const RUNS_IN_SLICES =
  /^(FT\.(SEARCH|AGGREGATE|HYBRID|CURSOR|PROFILE)|TS\.\w*RANGE|JSON\.M?GET|VSIM|AROP|ARGREP|RESTORE)$/;
const BLOCKED_MS = 1000;
const NEAR_SHARE = 0.9;
/** More than a server needs for itself, besides one for each client. */
const OTHER_FILES = 1000;
/** By the classes of `client-output-buffer-limit`. */
const DROPPED = {
  replica: [
    'replicas',
    `A replica then needs a full sync. To prevent that, ${RAISE_REPLICA_LIMIT}`,
  ],
  pubsub: [
    'subscribers',
    'A subscriber loses messages. Make it read faster, or give it room for a burst with `CONFIG SET client-output-buffer-limit "pubsub SIZE SIZE 60"`. If no message may be lost, use a stream.',
  ],
  normal: [
    'ordinary clients',
    'An ordinary client must read its replies sooner, or ask for less at a time.',
  ],
} as const;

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
      const isNear = open >= NEAR_SHARE * maxclients;
      if (!isNear && !(rejected > 0)) return;
      const message = `Connections: ${open} of maxclients ${maxclients}. Rejected so far, for that limit or by protected mode: ${rejected}.`;
      const raise = moreClients(node, open, maxclients);
      // A Sentinel has no CONFIG command.
      const reset = node.role === 'sentinel' ? '' : ` ${RESET_COUNT}`;
      const cure = isNear
        ? `Look for leaked connections in \`CLIENT LIST\`. If all are needed, ${raise}`
        : `There is room now. If that was a peak of load that can return, ${raise}${reset}`;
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
      const isRecorded = node.recent('dropped_replica') !== undefined;
      const classes = Object.entries(DROPPED)
        .map(([kind, [noun, cure]]) => ({ kind, noun, cure, ...node.recent(`dropped_${kind}`) }))
        .filter(({ count }) => count !== 0);
      if (classes.length === 0) return;
      const counts = classes.map(
        ({ count, noun, secondsAgo = 0 }) =>
          `${noun}: ${count}, the latest ${durationText(secondsAgo)} ago`,
      );
      const message = isRecorded
        ? `Clients were disconnected for their output buffers in the last day (${counts.join('; ')}).`
        : `Clients or replicas that were disconnected at their output buffer limit: ${clients}. This server does not report which, or when.`;
      const cures = classes.map(({ cure }) => cure).join(' ');
      const keep = cures.includes('CONFIG SET') ? ` ${EVERYWHERE}` : '';
      const flags = isRecorded ? '' : ', with flags=S for a replica and flags=P for a subscriber';
      const cure = `The server log names them${flags}. ${cures}${keep} ${RESET_COUNT}`;
      yield found('notice', [message, cure], { clients });
    },
  },
];

/** A server refuses a `maxclients` for which it may not open enough files. */
function moreClients(node: Reading, open: number, maxclients: number): string {
  const wanted = 2 * maxclients;
  const raiseLimit = `raise the process's limit of open files to at least ${wanted + OTHER_FILES} (LimitNOFILE under systemd, --ulimit nofile in Docker, otherwise ulimit -n), put \`maxclients ${wanted}\` into the configuration file`;
  if (node.role === 'sentinel') return `${raiseLimit}, and restart this Sentinel.`;
  const restart = `${raiseLimit}, send \`SHUTDOWN SAVE\`, and start the server again. Do that on the replicas first.`;
  const most = Number(node.limit('maxclients_limit')) || wanted;
  const allowed = Math.min(wanted, most);
  if (allowed <= maxclients || open >= NEAR_SHARE * allowed) return restart;
  return `send \`CONFIG SET maxclients ${allowed}\`. ${EVERYWHERE} If a server refuses that number, ${restart}`;
}
