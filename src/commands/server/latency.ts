/** LATENCY: latency spikes by event, and histograms of command execution times. */
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import type { Clock } from '../../server/api/clock.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { Command } from '../../server/api/command-table.js';
import { untilNul } from '../../text/c-string.js';
import { helpCommand } from './help.js';
import { diagnoseLatency } from './latency-doctor.js';
import { latencyGraph } from './latency-graph.js';

const COMMON = {
  since: '2.8.13',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  tips: ['nondeterministic_output', 'request_policy:all_nodes', 'response_policy:special'],
} as const satisfies Partial<CommandSpec>;

const doctor: CommandSpec = {
  ...COMMON,
  name: 'doctor',
  summary: 'Analyzes the recorded latency spikes and gives advice in plain text.',
  reply: 'verbatim',
  run({ reply, server }: Call) {
    const { values } = server.config;
    const settings = {
      thresholdMs: values['latency-monitor-threshold'],
      slowLogUsec: values['slowlog-log-slower-than'],
      hz: values.hz,
    };
    reply.verbatim(diagnoseLatency([...server.latency.all()], settings, nowSec(server.clock)));
  },
};

const graph: CommandSpec = {
  ...COMMON,
  name: 'graph',
  summary: "Draws an ASCII graph of an event's latency spikes.",
  arity: 3,
  args: 'event',
  reply: 'verbatim',
  run({ args, reply, server }: Call) {
    const event = untilNul(args.text(2));
    const series = server.latency.series(event);
    if (series === undefined) {
      throw new ReplyError(`ERR No samples available for event '${event}'`);
    }
    reply.verbatim(latencyGraph(series, nowSec(server.clock)));
  },
};

const histogram: CommandSpec = {
  ...COMMON,
  name: 'histogram',
  summary: 'Returns a cumulative histogram of execution times for each command.',
  since: '7.0.0',
  complexity: 'O(N) for N commands reported.',
  arity: -2,
  args: '[command]...',
  reply: { mapOf: { mapOf: 'any' } },
  run({ args, reply, server }: Call) {
    const asked: Command[] = [];
    if (args.count === 2) asked.push(...server.commands.all);
    for (let i = 2; i < args.count; i++) {
      const command = server.commands.byName(args.text(i));
      if (command !== undefined) asked.push(command);
    }
    const timed = asked.flatMap(withSubcommands).filter((command) => command.latency !== undefined);
    reply.map(timed.length);
    for (const command of timed) replyHistogram(reply, command);
  },
};

function withSubcommands(command: Command): Command[] {
  return [command, ...(command.subcommands?.values() ?? [])];
}

function replyHistogram(reply: ReplyWriter, { fullName, latency }: Command): void {
  reply.bulkText(fullName);
  reply.map(2);
  reply.bulkText('calls');
  reply.int(latency!.count);
  reply.bulkText('histogram_usec');
  const buckets = latency!.cumulative();
  reply.map(buckets.length);
  for (const { usec, count } of buckets) {
    reply.int(usec);
    reply.int(count);
  }
}

const history: CommandSpec = {
  ...COMMON,
  name: 'history',
  summary: "Returns an event's latency spikes, each as a Unix time and milliseconds.",
  arity: 3,
  args: 'event',
  reply: { arrayOf: { tuple: ['integer', 'integer'] } },
  run({ args, reply, server }: Call) {
    const samples = server.latency.series(untilNul(args.text(2)))?.samples() ?? [];
    reply.array(samples.length);
    for (const { timeSec, ms } of samples) {
      reply.array(2);
      reply.int(timeSec);
      reply.int(ms);
    }
  },
};

const latest: CommandSpec = {
  ...COMMON,
  name: 'latest',
  summary: 'Returns the latest and the worst latency spike of each event.',
  reply: { arrayOf: { tuple: ['bulk', 'integer', 'integer', 'integer'] } },
  run({ reply, server }: Call) {
    const all = [...server.latency.all()];
    reply.array(all.length);
    for (const series of all) {
      const last = series.samples().at(-1)!;
      reply.array(4);
      reply.bulkText(series.event);
      reply.int(last.timeSec);
      reply.int(last.ms);
      reply.int(series.maxMs);
    }
  },
};

const reset: CommandSpec = {
  ...COMMON,
  name: 'reset',
  summary: 'Discards the recorded spikes of the given events, or of all.',
  arity: -2,
  args: '[event]...',
  tips: ['request_policy:all_nodes', 'response_policy:agg_sum'],
  reply: 'integer',
  run({ args, reply, server }: Call) {
    const events: string[] = [];
    for (let i = 2; i < args.count; i++) events.push(untilNul(args.text(i)));
    reply.int(server.latency.reset(events));
  },
};

export const latency: CommandSpec = {
  name: 'latency',
  summary: 'Reports latency spikes and command execution times.',
  since: '2.8.13',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    doctor,
    graph,
    histogram,
    history,
    latest,
    reset,
    helpCommand(
      'LATENCY',
      '2.8.13',
      [],
      [
        'DOCTOR',
        '    Analyze the recorded latency spikes and give advice.',
        'GRAPH <event>',
        '    Draw the spikes of <event> as an ASCII graph.',
        'HISTOGRAM [<command> ...]',
        '    Return a cumulative histogram of execution times, in microseconds, for each',
        '    given command (default: all).',
        'HISTORY <event>',
        '    Return the spikes of <event>, each as a Unix time and milliseconds.',
        'LATEST',
        '    Return the latest and the worst spike of each event.',
        'RESET [<event> ...]',
        '    Discard the spikes of the given events (default: all).',
      ],
    ),
  ],
};

function nowSec({ monotonicMs }: Clock): number {
  return Math.floor(monotonicMs / 1000);
}
