/** The handlers of all FT.* commands. This file is loaded when the first of them runs. */
import type { Handler } from '../../../commands/declare/declare.js';
import { ShardedAggregate } from '../cluster/aggregate.js';
import { byRole } from '../cluster/by-role.js';
import { deleteAnyCursor, readAnyCursor } from '../cluster/cursor.js';
import { ShardedHybrid } from '../cluster/hybrid.js';
import { ShardedProfile } from '../cluster/profile.js';
import { inRounds } from '../cluster/rounds.js';
import { scatterGather } from '../cluster/scatter-gather.js';
import { ShardedSearch } from '../cluster/search.js';
import { ShardedSpellcheck } from '../cluster/spellcheck.js';
import { searchOf } from '../engine/part.js';
import { indexAt, missingIndex } from '../execution/access.js';
import { flavorOf } from '../execution/flavor.js';
import { inSlices, send, Unordered } from '../execution/reply-tree.js';
import { SpellcheckCommand } from '../execution/spellcheck.js';
import { spelled } from '../text/words.js';
import { changeHandlers } from './changes.js';
import { describeConfig, getConfig, setConfig } from './config.js';
import { addDocument, deleteDocument } from './documents.js';
import { info } from './info.js';
import { explained, getDocuments, profile, QUERIES, querying } from './queries.js';
import { addSuggestion, countSuggestions, deleteSuggestion, suggest } from './suggest.js';
import { valkeyInfo } from './valkey-info.js';
import { dumpDictionary, tagValues } from './vocabulary.js';

const infoOfRedis = scatterGather(info);
const infoOfValkey = inSlices(valkeyInfo);

const handlers: Record<string, Handler> = {
  ...changeHandlers,
  'ft.aliaslist': (call) => send(call, new Unordered([...indexAt(call).definition.aliases])),
  'ft._list': (call) => {
    const names = [...searchOf(call).indexes.keys()];
    send(call, flavorOf(call).hasMaps ? new Unordered(names) : names);
  },
  'ft.info': (call) => {
    // Only Redis's FT.INFO asks the shards, as the web UI does under any emulation.
    const isOfValkey = flavorOf(call).valkeySeries && call.server.cluster?.fanOut.role !== 'shard';
    (isOfValkey ? infoOfValkey : infoOfRedis)(call);
  },
  'ft.add': addDocument,
  'ft.del': deleteDocument,
  'ft.mget': scatterGather(getDocuments),
  'ft.search': byRole(
    querying(QUERIES.SEARCH),
    inRounds((request) => new ShardedSearch(request)),
  ),
  'ft.aggregate': byRole(
    querying(QUERIES.AGGREGATE),
    inRounds((request) => new ShardedAggregate(request)),
  ),
  'ft.hybrid': byRole(
    querying(QUERIES.HYBRID),
    inRounds((request) => new ShardedHybrid(request)),
  ),
  'ft.profile': byRole(
    querying(profile),
    inRounds((request) => new ShardedProfile(request)),
  ),
  'ft.explain': (call) => send(call, explained(call).join('\n')),
  'ft.explaincli': (call) => send(call, explained(call)),
  'ft.cursor|read': readAnyCursor,
  'ft.cursor|del': deleteAnyCursor,
  'ft.tagvals': scatterGather(tagValues),
  'ft.spellcheck': byRole(
    querying((request) => new SpellcheckCommand(request).run(), missingIndex),
    inRounds((request) => new ShardedSpellcheck(request), missingIndex),
  ),
  'ft.dictdump': inSlices(dumpDictionary),
  'ft.syndump': (call) =>
    send(
      call,
      new Map(
        [...indexAt(call).definition.synonyms].map(([word, groups]) => [
          spelled(word),
          [...groups],
        ]),
      ),
    ),
  'ft.sugadd': addSuggestion,
  'ft.sugdel': deleteSuggestion,
  'ft.suglen': countSuggestions,
  'ft.sugget': inSlices(suggest),
  'ft.config|get': getConfig,
  'ft.config|help': describeConfig,
  'ft.config|set': setConfig,
};

/** Each handler is also registered with a `_` prefix, the name under which Redis replicates it. */
export const searchHandlers = Object.fromEntries(
  Object.entries(handlers).flatMap(([name, run]) => [
    [name, run],
    [`_${name}`, run],
  ]),
);
