/**
 * The RDB loaders of all module types. The list is separate from index.ts so that the check tools can
 * read module values without bundling the commands.
 */

import type { ModuleLoad, ModuleLoaders } from '../keyspace/module/module-value.js';
import { onDemand } from '../platform/on-demand.js';
import { loadJson } from './json/load.js';
import { loadSuggestions } from './search/storage/suggestions.js';
import { loadBloomFilter } from './sketches/bloom-filter.js';
import { loadCountMin } from './sketches/count-min.js';
import { loadCuckooFilter } from './sketches/cuckoo-filter.js';
import { loadTDigest } from './sketches/t-digest.js';
import { loadTopK } from './sketches/top-k.js';
import { loadSeries } from './timeseries/load.js';
import { loadVectorSet } from './vectorset/load.js';

export const moduleLoaders: ModuleLoaders = new Map<string, () => ModuleLoad>([
  ['vectorset', () => onDemand(loadVectorSet)],
  ['trietype0', () => onDemand(loadSuggestions)],
  ['ReJSON-RL', () => onDemand(loadJson)],
  ['MBbloom--', () => onDemand(loadBloomFilter)],
  ['MBbloomCF', () => onDemand(loadCuckooFilter)],
  ['CMSk-TYPE', () => onDemand(loadCountMin)],
  ['TopK-TYPE', () => onDemand(loadTopK)],
  ['TDIS-TYPE', () => onDemand(loadTDigest)],
  ['TSDB-TYPE', () => onDemand(loadSeries)],
]);
