/** Readable names for the replies of TYPE. */

export const TYPE_NAMES: Record<string, string> = {
  string: 'String',
  hash: 'Hash',
  list: 'List',
  set: 'Set',
  zset: 'Sorted set',
  stream: 'Stream',
  'ReJSON-RL': 'JSON',
  array: 'Array',
  'TSDB-TYPE': 'Time series',
  vectorset: 'Vector set',
  'MBbloom--': 'Bloom filter',
  MBbloomCF: 'Cuckoo filter',
  'CMSk-TYPE': 'Count-min sketch',
  'TopK-TYPE': 'Top-k',
  'TDIS-TYPE': 't-digest',
};

/** @param type a reply of TYPE */
export function typeName(type: string) {
  return Object.hasOwn(TYPE_NAMES, type) ? String(TYPE_NAMES[type]) : type;
}
