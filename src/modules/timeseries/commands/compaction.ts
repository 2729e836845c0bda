/** Carries changes of a series over to the destinations of its rules. Replicas do the same by themselves. */
import { atOnce } from '../../../datastructs/work.js';
import { EventClass } from '../../../keyspace/events.js';
import type { Call } from '../../../server/api/call.js';
import { Aggregate, bucketStart, needsOf } from '../aggregate.js';
import type { Rule } from '../rule.js';
import { type Series, seriesToChange } from '../series.js';
import type { Timeline } from '../timeline.js';
import { liveEntry } from './lookup.js';
import { Scan } from './scan.js';

/** The series has a new last sample. */
export function compactAppended(call: Call, source: Series, time: number, value: number): void {
  for (const rule of source.rules) {
    const { aggregator, bucketMs, open } = rule;
    rule.start ??= bucketStart(rule, time);
    const before = aggregator === 'twa' && open.count > 0 ? open.last : undefined;
    const closes = time >= rule.start + bucketMs;
    if (closes) {
      if (before !== undefined && !Number.isNaN(value))
        open.extend({ time, value }, rule.start + bucketMs);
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

/** One sample was inserted or changed, or all of a range were deleted. */
export function compactChanged(call: Call, source: Series, from: number, to: number): void {
  for (const rule of source.rules) recompute(call, source, rule, from, to);
}

function recompute(call: Call, source: Series, rule: Rule, from: number, to: number): void {
  const { timeline } = source;
  const { lastTime } = timeline;
  const first = bucketStart(rule, from);
  const last = bucketStart(rule, to);
  // The bucket of the last sample is open; after a deletion that may be one that was closed.
  const start = lastTime < 0 ? undefined : bucketStart(rule, lastTime);
  const wasOpen = rule.start ?? start ?? first;
  if (start === undefined) rule.open.clear();
  else if (last >= start) rule.open = aggregateOf(timeline, rule, start);
  if (start === undefined || last >= start) rule.start = start;
  const isReopened = start !== undefined && start < wasOpen;
  const destination = isReopened || first < wasOpen ? destinationOf(call, source, rule) : undefined;
  if (destination === undefined) return;
  const buckets = destination.timeline;
  buckets.delete(first + rule.bucketMs, last - 1);
  for (const edge of new Set([first, last]))
    if (edge < wasOpen) putBucket(buckets, rule, edge, aggregateOf(timeline, rule, edge));
  if (isReopened) buckets.delete(start, start + rule.bucketMs - 1);
  changed(call, destination);
}

function aggregateOf(timeline: Timeline, rule: Rule, start: number): Aggregate {
  const end = start + rule.bucketMs;
  const aggregate = new Aggregate(needsOf(rule.aggregator));
  const scan = new Scan(timeline, { from: start, to: end - 1, direction: 1 });
  for (const chunk of scan.chunks) {
    if (scan.takesAll(chunk) && aggregate.addSummary(chunk.summary)) continue;
    const samples = scan.read(chunk);
    aggregate.addRun(samples, 0, samples.length);
  }
  if (rule.aggregator === 'twa') {
    aggregate.extend(atOnce(scan.outside(-1).firstNumber()), start);
    aggregate.extend(atOnce(scan.outside(1).firstNumber()), end);
  }
  return aggregate;
}

function putBucket(
  timeline: Timeline,
  { aggregator }: Rule,
  start: number,
  bucket: Aggregate,
): void {
  const time = Math.max(start, 0);
  const value = bucket.result(aggregator);
  if (!bucket.has(aggregator)) timeline.delete(time, time);
  // Arithmetic makes NaNs with other bits than the one that is stored.
  else if (time >= timeline.retainedFrom)
    timeline.set(time, Number.isNaN(value) ? Number.NaN : value);
}

/** Ready to be changed. If it has gone, the rule ends. */
function destinationOf(call: Call, source: Series, rule: Rule): Series | undefined {
  const destination = seriesToChange(call.db, liveEntry(call, rule.destination));
  if (source.ruleFor(destination) === rule) return destination;
  source.rules = source.rules.filter((other) => other !== rule);
  return undefined;
}

/** @returns its key */
function changed({ db, keyspace }: Call, destination: Series): Buffer {
  const key = Buffer.from(destination.name, 'latin1');
  db.updateMemory(destination);
  db.waiters?.keyAdded(key, 0, key.length);
  if (keyspace.observed) keyspace.observers.keyChanged(db, key, 'command');
  return key;
}
