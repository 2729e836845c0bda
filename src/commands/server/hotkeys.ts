/**
 * HOTKEYS: tracks which keys use the most CPU time and traffic (see
 * server/observability/hot-keys.ts).
 */
import { SLOT_COUNT } from '../../keyspace/key-slot.js';
import { ArgCursor } from '../../resp/arg-cursor.js';
import { BAD_SLOT, SYNTAX_ERROR } from '../../resp/errors.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { ReplyWriter } from '../../resp/reply-writer.js';
import type { Call } from '../../server/api/call.js';
import { toRanges } from '../../server/api/cluster/slot-moves.js';
import { isOfShard, type SlotRoutes } from '../../server/api/cluster/slot-routes.js';
import type { CommandSpec } from '../../server/api/command.js';
import type { HotKeysReport } from '../../server/api/hot-keys.js';
import { helpCommand } from './help.js';

const DEFAULT_COUNT = 10;
const COUNT_MAX = 64;
const DURATION_MAX_SECONDS = 1_000_000;
const RATIO_MAX = 0x7fffffff;
const METRICS_MAX = 2;

const IN_PROGRESS = new ReplyError('ERR hotkey tracking session already in progress');
const STOP_FIRST = new ReplyError('ERR hotkey tracking session in progress, stop tracking first');
const NO_METRICS = new ReplyError('ERR METRICS parameter is required');
const BAD_METRICS = new ReplyError(`ERR METRICS count must be > 0 and <= ${METRICS_MAX}`);
const TWICE_CPU = new ReplyError('ERR METRICS CPU defined more than once!');
const TWICE_NET = new ReplyError('ERR METRICS NET defined more than once!');
const TOO_FEW_METRICS = new ReplyError(
  'ERR METRICS count does not match number of metric types provided',
);
const UNKNOWN_METRICS = new ReplyError('ERR METRICS no valid metrics passed. Supported: CPU|NET');
const BAD_COUNT = new ReplyError(`ERR COUNT must be between 1 and ${COUNT_MAX}`);
const BAD_DURATION = new ReplyError(`ERR DURATION must be between 1 and ${DURATION_MAX_SECONDS}`);
const BAD_RATIO = new ReplyError('ERR SAMPLE ratio must be positive');
const TWICE_SLOTS = new ReplyError('ERR SLOTS parameter already specified');
const BAD_SLOT_COUNT = new ReplyError(`ERR SLOTS count must be between 1 and ${SLOT_COUNT}`);
const TOO_FEW_SLOTS = new ReplyError('ERR not enough slot numbers provided');
const DUPLICATE_SLOT = new ReplyError('ERR duplicate slot number');
const NO_CLUSTER = new ReplyError('ERR SLOTS parameter cannot be used in non-cluster mode');

const COMMON = {
  since: '8.6.0',
  group: 'server',
  complexity: 'O(1)',
  arity: 2,
  flags: ['admin', 'noscript'],
  tips: ['request_policy:special'],
} as const satisfies Partial<CommandSpec>;

const start: CommandSpec = {
  ...COMMON,
  name: 'start',
  summary: 'Starts tracking which keys use the most CPU time or network traffic.',
  arity: -2,
  args:
    '(METRICS count:int [CPU] [NET]) [COUNT k:int] [DURATION seconds:int] [SAMPLE ratio:int] ' +
    '[SLOTS count:int slot:int...]',
  reply: 'OK',
  run({ args, reply, server }: Call) {
    const { hotKeys } = server;
    if (hotKeys.isActive) throw IN_PROGRESS;
    if (args.count < 4 || !args.is(2, 'METRICS')) throw NO_METRICS;
    const metrics = args.intWithin(3, 1, METRICS_MAX, BAD_METRICS, BAD_METRICS);
    const [byCpu, byNet] = [tokens('CPU', TWICE_CPU), tokens('NET', TWICE_NET)];
    if (args.count - 4 < metrics) throw TOO_FEW_METRICS;
    if (!byCpu && !byNet) throw UNKNOWN_METRICS;
    let [count, seconds, sampleRatio] = [DEFAULT_COUNT, 0, 1];
    let slots: Set<number> | undefined;
    const cursor = new ArgCursor(args, 4 + metrics);
    while (cursor.hasNext) {
      if (cursor.take('COUNT')) count = cursor.intWithin(1, COUNT_MAX, BAD_COUNT);
      else if (cursor.take('DURATION'))
        seconds = cursor.intWithin(1, DURATION_MAX_SECONDS, BAD_DURATION);
      else if (cursor.take('SAMPLE')) sampleRatio = cursor.intWithin(1, RATIO_MAX, BAD_RATIO);
      else if (cursor.take('SLOTS', 1)) {
        if (slots !== undefined) throw TWICE_SLOTS;
        slots = readSlots(cursor, server.routes);
      } else throw SYNTAX_ERROR;
    }
    hotKeys.start({ byCpu, byNet, count, durationMs: seconds * 1000, sampleRatio, slots });
    reply.ok();

    /** Whether the metric was given. Unknown metrics are ignored, for forward compatibility. */
    function tokens(name: string, twice: ReplyError): boolean {
      let found = false;
      for (let i = 4; i < 4 + metrics && i < args.count; i++) {
        if (!args.is(i, name)) continue;
        if (found) throw twice;
        found = true;
      }
      return found;
    }
  },
};

function readSlots(cursor: ArgCursor, routes: SlotRoutes | undefined): Set<number> {
  if (routes === undefined) throw NO_CLUSTER;
  const count = cursor.intWithin(1, SLOT_COUNT, BAD_SLOT_COUNT);
  const slots = new Set<number>();
  while (slots.size < count) {
    if (!cursor.hasNext) throw TOO_FEW_SLOTS;
    const slot = cursor.intWithin(0, SLOT_COUNT - 1, BAD_SLOT);
    if (!isOfShard(routes, slot)) throw new ReplyError(`ERR slot ${slot} not handled by this node`);
    if (slots.has(slot)) throw DUPLICATE_SLOT;
    slots.add(slot);
  }
  return slots;
}

const stop: CommandSpec = {
  ...COMMON,
  name: 'stop',
  summary: 'Stops hot key tracking and keeps the results.',
  reply: { oneOf: ['OK', 'null'] },
  run({ reply, server }: Call) {
    if (!server.hotKeys.isActive) {
      reply.nil();
      return;
    }
    server.hotKeys.stop();
    reply.ok();
  },
};

const reset: CommandSpec = {
  ...COMMON,
  name: 'reset',
  summary: 'Discards the results of hot key tracking.',
  reply: 'OK',
  run({ reply, server }: Call) {
    if (server.hotKeys.isActive) throw STOP_FIRST;
    server.hotKeys.reset();
    reply.ok();
  },
};

const get: CommandSpec = {
  ...COMMON,
  name: 'get',
  summary: 'Returns the keys that used the most CPU time or network traffic.',
  complexity: 'O(K) for K keys returned.',
  tips: ['nondeterministic_output', ...COMMON.tips, 'response_policy:special'],
  reply: { oneOf: [{ arrayOf: { mapOf: 'any' } }, 'null'] },
  run({ reply, server }: Call) {
    const report = server.hotKeys.report();
    if (report === undefined) {
      reply.nil();
      return;
    }
    const fields = fieldsOf(report);
    reply.array(1);
    reply.map(fields.length);
    for (const [name, value] of fields) {
      reply.bulkText(name);
      if (value === 'slots') {
        replySlots(reply, report.options.slots, server.routes);
        continue;
      }
      if (typeof value === 'number') {
        reply.int(Math.floor(value));
        continue;
      }
      reply.array(2 * value.length);
      for (const { name: key, sum } of value) {
        reply.bulk(key, 0, key.length);
        reply.int(Math.floor(sum));
      }
    }
  },
};

/** The tracked slots as ranges: the selected ones, or all that this server has. */
function replySlots(
  reply: ReplyWriter,
  selected: ReadonlySet<number> | undefined,
  routes: SlotRoutes | undefined,
): void {
  const isTracked = (slot: number) => selected?.has(slot) ?? (!routes || isOfShard(routes, slot));
  const ranges = toRanges([...Array(SLOT_COUNT).keys()].filter(isTracked));
  reply.array(ranges.length);
  for (const { from, to } of ranges) {
    reply.array(from === to ? 1 : 2);
    reply.int(from);
    if (from !== to) reply.int(to);
  }
}

type Field = readonly [name: string, value: number | 'slots' | HotKeysReport['byCpu']];

function fieldsOf(report: HotKeysReport): Field[] {
  const { options, sampled, selected } = report;
  const ofSlots = (ofSampled: Field, ofAll: Field): Field[] => {
    if (options.slots === undefined) return [];
    return options.sampleRatio > 1 ? [ofSampled, ofAll] : [ofAll];
  };
  const fields: Field[] = [
    ['tracking-active', report.isActive ? 1 : 0],
    ['sample-ratio', options.sampleRatio],
    ['selected-slots', 'slots'],
    ...ofSlots(
      ['sampled-commands-selected-slots-us', sampled.micros],
      ['all-commands-selected-slots-us', selected.micros],
    ),
    ['all-commands-all-slots-us', report.allMicros],
    ...ofSlots(
      ['net-bytes-sampled-commands-selected-slots', sampled.bytes],
      ['net-bytes-all-commands-selected-slots', selected.bytes],
    ),
    ['net-bytes-all-commands-all-slots', report.allBytes],
    ['collection-start-time-unix-ms', report.startMs],
    ['collection-duration-ms', report.durationMs],
  ];
  if (options.byCpu) {
    fields.push(['total-cpu-time-user-ms', report.cpuUserMs]);
    fields.push(['total-cpu-time-sys-ms', report.cpuSystemMs]);
  }
  if (options.byNet) fields.push(['total-net-bytes', report.netBytes]);
  if (options.byCpu) fields.push(['by-cpu-time-us', report.byCpu]);
  if (options.byNet) fields.push(['by-net-bytes', report.byNet]);
  return fields;
}

export const hotkeys: CommandSpec = {
  name: 'hotkeys',
  summary: 'Finds the keys that use the most CPU time or network traffic.',
  since: '8.6.0',
  group: 'server',
  complexity: 'See each subcommand.',
  arity: -2,
  flags: [],
  reply: 'any',
  subcommands: [
    get,
    reset,
    start,
    stop,
    helpCommand(
      'HOTKEYS',
      '8.6.0',
      [],
      [
        'GET',
        '    Return the results of the current or most recent tracking session.',
        'RESET',
        '    Discard the results.',
        'START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>]',
        '      [SLOTS <count> <slot> ...]',
        '    Start tracking the keys that use the most CPU time (CPU) or traffic (NET).',
        'STOP',
        '    Stop tracking and keep the results.',
      ],
    ),
  ],
};
