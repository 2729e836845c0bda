/**
 * Compaction (downsampling): applies the changes of a series to the destinations of its rules.
 *
 *     source        ·  · ·   ·│ ·   · ·  ·│·  ·          one rule: avg over buckets of 60 s
 *     buckets       [ closed ]│[  closed ]│[ open …
 *     destination   ▪          ▪                         one sample for each closed bucket
 *
 * A rule keeps the running aggregate of its open bucket (rule.ts). An appended sample is added to
 * that in O(1). The first sample of a later bucket closes it, and its result is written to the
 * destination. LATEST shows the open bucket before that.
 *
 * An out-of-order write or a deletion cannot be applied to a running aggregate. The buckets that it
 * touches are computed again from the source's samples.
 *
 * Only the write to the source is propagated. Replicas and an AOF replay run the compaction
 * themselves.
 *
 * Source: https://redis.io/docs/latest/commands/ts.createrule/
 */
import { atOnce } from '../../../datastructs/work.js';
import { EventClass } from '../../../keyspace/event-classes.js';
import type { Call } from '../../../server/api/call.js';
import { Aggregate, bucketStart, needsOf } from '../aggregate.js';
import type { Rule } from '../rule.js';
import { type Series, seriesToChange } from '../series.js';
import { later, minus, plus, type Time } from '../time.js';
import type { Timeline } from '../timeline.js';
import { liveEntry } from './lookup.js';
import { Scan } from './scan.js';

/** Call this when a sample was appended to the series. */
export function compactAppended(call: Call, source: Series, time: Time, value: number): void {
  for (const rule of source.rules) {
    const { aggregator, bucketMs, open } = rule;
    rule.start ??= bucketStart(rule, time);
    const before = aggregator === 'twa' && open.count > 0 ? open.last : undefined;
    const end = plus(rule.start, bucketMs);
    const closes = time >= end;
    if (closes) {
      if (before !== undefined && !Number.isNaN(value)) open.extend({ time, value }, end);
      close(call, source, rule);
      rule.start = bucketStart(rule, time);
    }
    open.add(time, value);
    if (closes) open.extend(before, rule.start);
  }
}

function close(call: Call, source: Series, rule: Rule): void {
  const destination = destinationOf(call, source, rule);
  if (destination !== undefined && rule.open.has(rule.aggregator)) {
    putBucket(destination.timeline, rule, rule.start!, rule.open);
    const key = changed(call, destination);
    if (call.keyspace.observed)
      call.keyspace.observers.keyEvent(call.db, EventClass.Module, 'ts.add:dest', key);
  }
  rule.open.clear();
}

/** Call this when one sample was inserted or changed, or a range was deleted. */
export function compactChanged(call: Call, source: Series, from: Time, to: Time): void {
  for (const rule of source.rules) recompute(call, source, rule, from, to);
}

function recompute(call: Call, source: Series, rule: Rule, from: Time, to: Time): void {
  const { timeline } = source;
  const { lastTime } = timeline;
  const first = bucketStart(rule, from);
  const last = bucketStart(rule, to);
  // The bucket of the last sample is the open one. After a deletion, that may reopen a closed
  // bucket.
  const start = lastTime < 0 ? undefined : bucketStart(rule, lastTime);
  const wasOpen = rule.start ?? start ?? first;
  if (start === undefined) rule.open.clear();
  else if (last >= start) rule.open = aggregateOf(timeline, rule, start);
  if (start === undefined || last >= start) rule.start = start;
  const isReopened = start !== undefined && start < wasOpen;
  const destination = isReopened || first < wasOpen ? destinationOf(call, source, rule) : undefined;
  if (destination === undefined) return;
  const buckets = destination.timeline;
  buckets.delete(plus(first, rule.bucketMs), minus(last, 1));
  for (const edge of new Set([first, last]))
    if (edge < wasOpen) putBucket(buckets, rule, edge, aggregateOf(timeline, rule, edge));
  if (isReopened) buckets.delete(start, minus(plus(start, rule.bucketMs), 1));
  changed(call, destination);
}

function aggregateOf(timeline: Timeline, rule: Rule, start: Time): Aggregate {
  const end = plus(start, rule.bucketMs);
  const aggregate = new Aggregate(needsOf(rule.aggregator));
  const scan = new Scan(timeline, { from: start, to: minus(end, 1), direction: 1 });
  for (const chunk of scan.chunks) {
    if (scan.takesAll(chunk) && aggregate.addSummary(chunk.summary)) continue;
    const samples = scan.read(chunk);
    aggregate.addRun(chunk.epoch, samples, 0, samples.length);
  }
  if (rule.aggregator === 'twa') {
    aggregate.extend(atOnce(scan.outside(-1).firstNumber()), start);
    aggregate.extend(atOnce(scan.outside(1).firstNumber()), end);
  }
  return aggregate;
}

function putBucket(timeline: Timeline, { aggregator }: Rule, start: Time, bucket: Aggregate): void {
  const time = later(start, 0);
  const value = bucket.result(aggregator);
  if (!bucket.has(aggregator)) timeline.delete(time, time);
  // Arithmetic can produce NaNs with other bit patterns, so store the canonical one.
  else if (time >= timeline.retainedFrom)
    timeline.set(time, Number.isNaN(value) ? Number.NaN : value);
}

/** The rule's destination, prepared for a change. If it no longer exists, the rule is removed. */
function destinationOf(call: Call, source: Series, rule: Rule): Series | undefined {
  const destination = seriesToChange(call.db, liveEntry(call, rule.destination));
  if (source.ruleFor(destination) === rule) return destination;
  source.rules = source.rules.filter((other) => other !== rule);
  return undefined;
}

/** Signals a change of the destination. @returns its key */
function changed({ db, keyspace }: Call, destination: Series): Buffer {
  const key = Buffer.from(destination.name, 'latin1');
  db.content.updateMemory(destination);
  db.waiters?.keyAdded(key, 0, key.length);
  if (keyspace.observed) keyspace.observers.keyChanged(db, key, 'command');
  return key;
}
