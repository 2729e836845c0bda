/** TS.INFO: the settings, rules and sizes of a series, and with DEBUG its chunks. */

import type { ReplyWriter } from '../../../resp/reply-writer.js';
import type { Call } from '../../../server/api/call.js';
import type { Chunk } from '../chunk.js';
import type { Rule } from '../rule.js';
import { later, type Time } from '../time.js';
import { afterKeyword } from './arguments.js';
import { existing, feedingRule, liveRules } from './lookup.js';
import { beginEntry, beginNamed, replyLabels, replyTime } from './reply.js';

export function info(call: Call): void {
  const { args, reply, server } = call;
  if (args.count > 3) throw args.arityError();
  const series = existing(call, call.read(1));
  const { timeline } = series;
  const { lastTime, retainedFrom, settings, shownChunks } = timeline;
  const debug = {
    keySelfName: () => reply.bulkText(series.name),
    Chunks: () => replyChunks(reply, shownChunks),
  };
  replyFacts(reply, {
    totalSamples: timeline.count(retainedFrom, lastTime),
    memoryUsage: series.totalBytes,
    firstTimestamp: timeline.sampleFrom(retainedFrom)?.time ?? 0,
    lastTimestamp: later(lastTime, 0),
    retentionTime: settings.retentionMs,
    chunkCount: shownChunks.length,
    chunkSize: settings.chunkBytes,
    chunkType: () => reply.status(settings.encoding),
    duplicatePolicy: () =>
      reply.status(settings.duplicatePolicy ?? server.config.values['ts-duplicate-policy']),
    labels: () => replyLabels(reply, series.labels),
    sourceKey: () => (feedingRule(call, series) ? reply.bulkText(series.source!) : reply.nil()),
    rules: () => replyRules(reply, liveRules(call, series)),
    ignoreMaxTimeDiff: settings.ignoreMs,
    ignoreMaxValDiff: () => reply.double(settings.ignoreDifference),
    ...(afterKeyword(args, 'DEBUG', 2) > 0 ? debug : {}),
  });
}

/** A map whose names are simple strings. */
function replyFacts(reply: ReplyWriter, facts: Record<string, Time | (() => void)>): void {
  reply.map(Object.keys(facts).length);
  for (const [name, fact] of Object.entries(facts)) {
    reply.status(name);
    if (typeof fact === 'function') fact();
    else replyTime(reply, fact);
  }
}

function replyRules(reply: ReplyWriter, rules: readonly Rule[]): void {
  beginNamed(reply, rules.length);
  for (const { destination, bucketMs, aggregator, alignMs } of rules) {
    beginEntry(reply, destination, 3);
    replyTime(reply, bucketMs);
    reply.status(aggregator.toUpperCase());
    replyTime(reply, alignMs);
  }
}

function replyChunks(reply: ReplyWriter, chunks: readonly Chunk[]): void {
  reply.array(chunks.length);
  for (const { count, firstTime, lastTime, sizeBytes } of chunks) {
    replyFacts(reply, {
      startTimestamp: count === 0 ? -1 : firstTime,
      endTimestamp: count === 0 ? -1 : lastTime,
      samples: count,
      size: sizeBytes,
      bytesPerSample: () => reply.double(count === 0 ? 0 : Math.fround(sizeBytes / count)),
    });
  }
}
