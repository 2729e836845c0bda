/**
 * TS.CREATE, ALTER, CREATERULE and DELETERULE, and the implicit creation of a series by its first
 * sample.
 */

import { valueChanged } from '../../../commands/declare/lookup.js';
import { EventClass } from '../../../keyspace/event-classes.js';
import { keySlot } from '../../../keyspace/key-slot.js';
import { Kind } from '../../../keyspace/kinds.js';
import type { Args } from '../../../resp/args.js';
import { ReplyError } from '../../../resp/reply-error.js';
import type { Call } from '../../../server/api/call.js';
import {
  CHUNK_BYTES,
  type Compaction,
  DUPLICATE_POLICIES,
  type DuplicatePolicy,
  ENCODINGS,
  type Encoding,
  parseCompactions,
} from '../../../server/config/types/timeseries.js';
import type { Label } from '../label-index.js';
import { Rule } from '../rule.js';
import { Series } from '../series.js';
import type { Settings } from '../settings.js';
import { Timeline } from '../timeline.js';
import { checkDestination } from './access.js';
import { afterKeyword, doubleAt, failure, integerAt, wholeAt, wordAt } from './arguments.js';
import { existing, feedingRule, liveEntry, liveRules } from './lookup.js';
import { parseAggregators, parseBucket } from './range-options.js';

const BAD_CHUNK_SIZE = `CHUNK_SIZE value must be a multiple of 8 in the range [${CHUNK_BYTES.min} .. ${CHUNK_BYTES.max}]`;
const MAX_LABELS = 10_000;
const POLICY_KEYWORDS = DUPLICATE_POLICIES.map((policy) => policy.toUpperCase());

export function create(call: Call): void {
  const series = parseSeries(call, 2);
  if (call.write(1) !== 0) throw failure('key already exists');
  call.addObject(1, Kind.Module, series);
  propagateCreation(call, series);
  valueChanged(call, 1, series, 'ts.create');
  call.reply.ok();
}

export function alter(call: Call): void {
  const labels = parseLabels(call, 2);
  const changes = parseSettings(call.args, 2);
  const e = call.write(1);
  const series = existing(call, e);
  Object.assign(series.timeline.settings, changes);
  if (labels !== undefined) series.relabel(call.db, e, labels);
  valueChanged(call, 1, series, 'ts.alter');
  call.reply.ok();
}

/**
 * Creates the series at argument 1 for its first sample. The caller must propagate the sample with
 * `propagateAs`.
 */
export function createForSample(call: Call, firstOption: number): Series {
  const series = parseSeries(call, firstOption);
  const compactions = parseCompactions(call.server.config.values['ts-compaction-policy'])!;
  for (const compaction of compactions)
    checkDestination(call, defaultDestination(call.args.text(1), compaction));
  call.addObject(1, Kind.Module, series);
  propagateCreation(call, series);
  addDefaultRules(call, series, compactions);
  return series;
}

function defaultDestination(source: string, { aggregator, bucketMs, alignMs }: Compaction): string {
  return `${source}_${aggregator.toUpperCase()}_${bucketMs}${alignMs === 0 ? '' : `_${alignMs}`}`;
}

function addDefaultRules(call: Call, source: Series, compactions: readonly Compaction[]): void {
  const { args, db, server } = call;
  for (const compaction of compactions) {
    const { aggregator, bucketMs, retentionMs, alignMs } = compaction;
    const word = aggregator.toUpperCase();
    const name = defaultDestination(source.name, compaction);
    const key = Buffer.from(name, 'latin1');
    const isElsewhere =
      server.cluster !== undefined &&
      keySlot(key, 0, key.length) !== keySlot(args.buf, args.off(1), args.len(1));
    if (isElsewhere || liveEntry(call, name) !== 0) continue;
    const labels: Label[] = [
      ...source.labels,
      ['aggregation', word],
      ['time_bucket', `${bucketMs}`],
    ];
    const series = Series.of(new Timeline({ ...defaults(call), retentionMs }), labels);
    db.addObjectKey(key, 0, key.length, 0, Kind.Module, series);
    series.source = source.name;
    source.rules.push(new Rule(name, aggregator, bucketMs, alignMs));
    call.changedKey(db, key, EventClass.New, 'new');
    propagateCreation(call, series);
    call.propagateAs(
      'TS.CREATERULE',
      source.name,
      name,
      'AGGREGATION',
      word,
      `${bucketMs}`,
      `${alignMs}`,
    );
  }
}

/**
 * All settings are propagated explicitly, because a replica or an AOF replay may have other
 * defaults.
 */
function propagateCreation(call: Call, series: Series): void {
  if (!call.propagating) return;
  const { name, labels } = series;
  const { settings } = series.timeline;
  const options = [
    ['RETENTION', settings.retentionMs],
    ['ENCODING', settings.encoding],
    ['CHUNK_SIZE', settings.chunkBytes],
    ['DUPLICATE_POLICY', settings.duplicatePolicy],
    ['IGNORE', settings.ignoreMs, settings.ignoreDifference],
  ];
  call.propagateAs('TS.CREATE', name, ...options.flat().map(String), 'LABELS', ...labels.flat());
}

export function createRule(call: Call): void {
  const { args } = call;
  if (args.count > 7 || !args.is(3, 'AGGREGATION')) throw args.arityError();
  const bucketMs = parseBucket(args, 5);
  const [aggregator, ...more] = parseAggregators(args, 4);
  const alignMs = args.count === 6 ? 0 : wholeAt(args, 6, 0, "Couldn't parse alignTimestamp");
  if (more.length > 0) throw failure('CREATERULE requires exactly one aggregation type');
  if (args.same(1, 2)) throw failure('the source key and destination key should be different');
  const source = existing(call, call.write(1));
  if (feedingRule(call, source)) throw failure('the source key already has a source rule');
  const destination = existing(call, call.write(2));
  if (liveRules(call, destination).length > 0)
    throw failure('the destination key already has a dst rule');
  if (feedingRule(call, destination)) throw failure('the destination key already has a src rule');
  source.rules = [
    ...liveRules(call, source),
    new Rule(destination.name, aggregator!, bucketMs, alignMs),
  ];
  source.source = undefined;
  destination.rules = [];
  destination.source = source.name;
  valueChanged(call, 1, source, 'ts.createrule:src');
  valueChanged(call, 2, destination, 'ts.createrule:dest');
  call.reply.ok();
}

export function deleteRule(call: Call): void {
  const source = existing(call, call.write(1));
  const name = call.args.text(2);
  const rule = liveRules(call, source).find(({ destination }) => destination === name);
  if (rule === undefined) throw failure('compaction rule does not exist');
  const destination = existing(call, call.write(2));
  source.rules = source.rules.filter((other) => other !== rule);
  destination.source = undefined;
  source.store.offerPacking();
  valueChanged(call, 1, source, 'ts.deleterule:src');
  valueChanged(call, 2, destination, 'ts.deleterule:dest');
  call.reply.ok();
}

function defaults({ server }: Call): Settings {
  const { values } = server.config;
  return {
    encoding: values['ts-encoding'],
    retentionMs: values['ts-retention-policy'],
    chunkBytes: 8 * Math.ceil(values['ts-chunk-size-bytes'] / 8),
    duplicatePolicy: values['ts-duplicate-policy'],
    ignoreMs: values['ts-ignore-max-time-diff'],
    ignoreDifference: Number(values['ts-ignore-max-val-diff']),
  };
}

function parseSeries(call: Call, first: number): Series {
  const { args } = call;
  const labels = parseLabels(call, first) ?? [];
  const settings = Object.assign(defaults(call), parseSettings(args, first));
  Object.assign(settings, { encoding: parseEncoding(args, first) ?? settings.encoding });
  return Series.of(new Timeline(settings), labels);
}

function parseEncoding(args: Args, first: number): Encoding | undefined {
  const at = afterKeyword(args, 'ENCODING', first);
  if (at === args.count) throw args.arityError();
  if (at > 0) return wordAt(args, at, ENCODINGS, 'unknown ENCODING parameter');
  return ENCODINGS.find((word) => afterKeyword(args, word.toUpperCase(), first) > 0);
}

/** Only the settings that the command names. */
function parseSettings(args: Args, first: number): Partial<Settings> {
  const settings: Partial<Settings> = {};
  let at = afterKeyword(args, 'RETENTION', first);
  if (at > 0 && integerAt(args, at) < 0) throw new ReplyError("TSDB: Couldn't parse RETENTION");
  if (at > 0) settings.retentionMs = wholeAt(args, at, 0, "Couldn't parse RETENTION");
  at = afterKeyword(args, 'CHUNK_SIZE', first);
  if (at > 0) {
    const bytes = Number(
      wholeAt(args, at, CHUNK_BYTES.min, "Couldn't parse CHUNK_SIZE", BAD_CHUNK_SIZE),
    );
    if (bytes > CHUNK_BYTES.max || bytes % 8 !== 0) throw failure(BAD_CHUNK_SIZE);
    settings.chunkBytes = bytes;
  }
  const policy = parsePolicy(args, 'DUPLICATE_POLICY', first);
  if (policy !== undefined) settings.duplicatePolicy = policy;
  at = afterKeyword(args, 'IGNORE', first);
  if (at > 0) {
    const [wrong, negative] = ["Couldn't parse IGNORE", 'IGNORE arguments cannot be negative'];
    settings.ignoreDifference = doubleAt(args, at + 1, wrong);
    settings.ignoreMs = wholeAt(args, at, 0, wrong, negative);
    if (settings.ignoreDifference < 0) throw failure(negative);
  }
  return settings;
}

export function parsePolicy(args: Args, word: string, first: number): DuplicatePolicy | undefined {
  const at = afterKeyword(args, word, first);
  if (at === 0) return undefined;
  if (at === args.count) throw failure("Couldn't parse DUPLICATE_POLICY");
  // TS.ADD gets here for each sample with ON_DUPLICATE, so the argument is not made a string.
  for (let i = 0; i < POLICY_KEYWORDS.length; i++)
    if (args.is(at, POLICY_KEYWORDS[i]!)) return DUPLICATE_POLICIES[i];
  throw failure('Unknown DUPLICATE_POLICY');
}

function parseLabels({ args, isReplayed }: Call, first: number): Label[] | undefined {
  const at = afterKeyword(args, 'LABELS', first);
  if (at === 0) return undefined;
  // A replayed command must not be refused: the series of a default rule has two more labels than
  // its source.
  if (args.count - at > 2 * MAX_LABELS && !isReplayed)
    throw failure(`a series can have ${MAX_LABELS} labels at most`);
  const labels: Label[] = [];
  for (let i = at; i + 1 < args.count; i += 2) {
    const value = args.text(i + 1);
    if (args.len(i) === 0 || /^$|[(),]/.test(value)) throw failure("Couldn't parse LABELS");
    labels.push([args.text(i), value]);
  }
  return labels;
}
