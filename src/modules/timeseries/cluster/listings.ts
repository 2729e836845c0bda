/** TS.MGET, TS.QUERYINDEX and TS.QUERYLABELS in a cluster. Each takes one round. */

import type { Split } from '../../../commands/declare/by-role.js';
import type { Work } from '../../../datastructs/work.js';
import {
  type Latest,
  labelTexts,
  latestOfEach,
  replyLatest,
  replyTexts,
} from '../commands/by-labels.js';
import { findSeries, readsAllKeys } from '../commands/filters.js';
import { parseGetMany, parseQueryIndex, parseQueryLabels } from '../commands/label-options.js';
import { STEP } from '../commands/steps.js';
import { mergeReports, type Reported, report } from './reported.js';

function* reportEach<Item>(
  found: Map<string, Item>,
  describe: (name: string, series: Item) => Reported,
): Work<Reported[]> {
  const items: Reported[] = [];
  for (const [name, series] of found) if (items.push(describe(name, series)) % STEP === 0) yield;
  return items;
}

export const splitGetMany: Split<null> = {
  *part(call, _, { isForeign }) {
    const query = parseGetMany(call.args);
    const found = yield* findSeries(call, query.filters, 'fails', isForeign);
    return yield* reportEach(yield* latestOfEach(call, found, query), (name, latest) => ({
      ...report(call, name, query.labelsOf(latest)),
      sample: latest.sample,
    }));
  },
  *coordinate(call, gather) {
    const query = parseGetMany(call.args);
    const answers = yield* gather((shards) => shards.ask<Reported & Latest>(null));
    const merged = yield* mergeReports(call, answers, 'fails');
    yield* replyLatest(call, query, merged);
  },
};

export const splitQueryIndex: Split<null> = {
  *part(call, _, { isForeign }) {
    const found = yield* findSeries(call, parseQueryIndex(call.args), 'is left out', isForeign);
    return yield* reportEach(found, (name) => report(call, name, []));
  },
  *coordinate(call, gather) {
    // A syntax error needs no round.
    parseQueryIndex(call.args);
    const answers = yield* gather((shards) => shards.ask<Reported>(null));
    yield* replyTexts(call, (yield* mergeReports(call, answers, 'is left out')).keys());
  },
};

/** A shard sends its distinct strings, unless the coordinator needs the keys for its ACL check. */
export const splitQueryLabels: Split<{ readonly byKey: boolean }> = {
  *part(call, { byKey }, { isForeign }) {
    const query = parseQueryLabels(call.args);
    const { filters, wanted } = query;
    const found = yield* findSeries(call, filters, 'is left out', isForeign);
    if (!byKey) return [...(yield* labelTexts(found.values(), query))];
    return yield* reportEach(found, (key, { labels }) =>
      report(
        call,
        key,
        labels.filter(([name]) => wanted === undefined || name === wanted),
      ),
    );
  },
  *coordinate(call, gather) {
    const query = parseQueryLabels(call.args);
    if (!readsAllKeys(call)) {
      const answers = yield* gather((shards) => shards.ask<Reported>({ byKey: true }));
      const merged = yield* mergeReports(call, answers, 'is left out');
      return yield* replyTexts(call, yield* labelTexts(merged.values(), query));
    }
    const texts = new Set<string>();
    for (const { items } of yield* gather((shards) => shards.ask<string>({ byKey: false }))) {
      for (const [i, text] of items.entries()) {
        texts.add(text);
        if (i % STEP === 0) yield;
      }
    }
    yield* replyTexts(call, texts);
  },
};
