/**
 * SENTINEL CONFIG, FLUSHCONFIG, DEBUG and SIMULATE-FAILURE: subcommands for the Sentinel's own
 * settings.
 */
import { replyFields } from '../../commands/reply-fields.js';
import { ReplyError } from '../../resp/reply-error.js';
import type { Call } from '../../server/api/call.js';
import type { CommandSpec } from '../../server/api/command.js';
import { globMatchText } from '../../text/glob.js';
import { isIn, parseCount, parseValue, showValue, type Value } from '../state/settings.js';
import { CRASH_POINTS } from '../state/view.js';
import { answerWhenSaved, COMMON, checkPrintable, sentinelOf, wordsFrom } from './subcommand.js';

const GET_OR_SET = new ReplyError(
  'ERR Only SENTINEL CONFIG GET <param> [<param> <param> ...]/ SET <param> <value> [<param> <value> ...] are supported.',
);
const UNKNOWN_FAILURE = new ReplyError('ERR Unknown failure simulation specified');

const config: CommandSpec = {
  ...COMMON,
  name: 'config',
  summary: "Reads or changes this Sentinel's own settings.",
  since: '6.2.0',
  arity: -4,
  args: '(action: SET (data: parameter value)...|GET parameter...)',
  reply: { oneOf: ['OK', { mapOf: 'bulk' }] },
  run(call: Call) {
    const { args } = call;
    if (args.is(2, 'GET')) getSettings(call);
    else if (args.is(2, 'SET') && args.count >= 5) setSettings(call);
    else throw GET_OR_SET;
  },
};

/**
 * The settings that SENTINEL CONFIG exposes. `deny-scripts-reconfig` and `sentinel-pass-file` can
 * be set only in the config file.
 */
function openSettings(call: Call): Record<string, Value> {
  const {
    'deny-scripts-reconfig': _,
    'sentinel-pass-file': _file,
    ...settings
  } = sentinelOf(call).state.view.settings;
  return { ...settings, loglevel: call.server.config.values.loglevel };
}

function getSettings(call: Call): void {
  const all = Object.entries(openSettings(call));
  const found = wordsFrom(call, 3).flatMap((pattern) =>
    all.filter(([name]) => globMatchText(pattern, name, true)),
  );
  replyFields(
    call.reply,
    Object.fromEntries(found.map(([name, value]) => [name, showValue(value)])),
  );
}

/** Validates all settings before applying any. */
function setSettings(call: Call): void {
  const { args, server } = call;
  const present = openSettings(call);
  const changes: Record<string, Value> = {};
  for (let i = 3; i < args.count; i += 2) {
    const word = args.text(i);
    const name = word.toLowerCase();
    if (!isIn(present, name))
      throw new ReplyError(`ERR Invalid argument '${word}' to SENTINEL CONFIG SET`);
    if (name in changes)
      throw new ReplyError(`ERR Duplicate argument '${word}' to SENTINEL CONFIG SET`);
    if (i + 1 === args.count) throw new ReplyError(`ERR Missing argument '${word}' value`);
    const text = args.text(i + 1);
    if (name === 'announce-ip') checkPrintable(call, `'${word}'`, text);
    const value = parseValue(name, present[name]!, text);
    if (value === undefined || (name === 'loglevel' && !server.config.accepts(name, [text]))) {
      throw new ReplyError(`ERR Invalid value '${text}' to SENTINEL CONFIG SET '${word}'`);
    }
    changes[name] = value;
  }
  const { loglevel, ...settings } = changes;
  if (loglevel !== undefined) void server.config.set([['loglevel', String(loglevel)]], call.client);
  sentinelOf(call).state.admin.configure(settings);
  answerWhenSaved(call);
}

const flushconfig: CommandSpec = {
  ...COMMON,
  name: 'flushconfig',
  summary: 'Writes the configuration file.',
  arity: 2,
  reply: 'OK',
  run: (call: Call) => answerWhenSaved(call),
};

const debug: CommandSpec = {
  ...COMMON,
  name: 'debug',
  summary: 'For tests: lists or changes periods and timeouts.',
  since: '7.0.0',
  arity: -2,
  args: '[data: parameter value]...',
  reply: { oneOf: ['OK', { mapOf: 'bulk' }] },
  run(call: Call) {
    const { args, reply } = call;
    const { periods } = sentinelOf(call).state.view;
    for (let i = 2; i < args.count; i += 2) {
      const word = args.text(i);
      const name = word.toLowerCase();
      if (!isIn(periods, name) || i + 1 === args.count) {
        throw new ReplyError(
          `ERR Unknown option or number of arguments for SENTINEL DEBUG '${word}'`,
        );
      }
      const ms = parseCount(args.text(i + 1));
      if (!ms)
        throw new ReplyError(
          `ERR Invalid argument '${args.text(i + 1)}' for SENTINEL DEBUG '${word}'`,
        );
      periods[name] = ms;
    }
    if (args.count > 2) reply.ok();
    else
      replyFields(
        reply,
        Object.fromEntries(
          Object.entries(periods).map(([name, ms]) => [name.toUpperCase(), String(ms)]),
        ),
      );
  },
};

const simulateFailure: CommandSpec = {
  ...COMMON,
  name: 'simulate-failure',
  summary: 'For tests: makes this Sentinel crash at a chosen step of a failover.',
  since: '3.2.0',
  arity: -3,
  args: 'mode...',
  reply: { oneOf: ['OK', { arrayOf: 'bulk' }] },
  run(call: Call) {
    const { crashPoints } = sentinelOf(call).state.view;
    crashPoints.clear();
    for (const word of wordsFrom(call, 2).map((each) => each.toLowerCase())) {
      if (word === 'help') {
        call.reply.bulkTexts(CRASH_POINTS);
        return;
      }
      const point = CRASH_POINTS.find((each) => each === word);
      if (point === undefined) throw UNKNOWN_FAILURE;
      crashPoints.add(point);
      call.server.log.warning(`Failure simulation: ${point}`);
    }
    call.reply.ok();
  },
};

export const configSubcommands: readonly CommandSpec[] = [
  config,
  debug,
  flushconfig,
  simulateFailure,
];
