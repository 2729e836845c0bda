/**
 * A key's kind: its type and encoding as one small number, stored in the dict entry's `meta`.
 *
 *     meta   | access clock (24 bits) | incompressible | unused | volatile | kind (5 bits) |
 *
 * The access clock is Redis's LRU clock, or the LFU counter with its decrement time
 * (access-clock.ts). `volatile` means that the key has a TTL, and that its value starts with its
 * slot number in the database's ExpiryTable.
 */
export const Kind = {
  None: 0,
  /** A canonical 64-bit integer, stored as decimal digits. */
  StringInt: 1,
  /** At most 44 bytes, never changed in place (Redis's `embstr`). */
  StringEmbstr: 2,
  /** Any string, stored inline in the key's block. */
  StringRaw: 3,
  /** A `raw` string apart from its key. The value is the ID of a LargeString object. */
  StringLarge: 4,
  /** A `raw` string in compressed form (compression/compressed-strings.ts). */
  StringCompressed: 5,
  ListListpack: 6,
  ListQuicklist: 7,
  SetIntset: 8,
  SetListpack: 9,
  SetDict: 10,
  ZsetListpack: 11,
  ZsetSkiplist: 12,
  HashListpack: 13,
  HashDict: 14,
  Stream: 15,
  /** A listpack that reports `hashtable`, because Redis would convert it (wide-limits.ts). */
  HashWide: 16,
  /** A ModuleValue, which knows its type. */
  Module: 17,
  /** Like HashWide, for a set. */
  SetWide: 18,
  /** Like HashWide, for a sorted set. It reports `skiplist`. */
  ZsetWide: 19,
  // This kind and all later ones support TTLs of fields or members.
  HashListpackEx: 20,
  HashDictEx: 21,
  /** Like HashWide, with the layout of a HashListpackEx. */
  HashWideEx: 22,
  // A set that supports member TTLs is stored as such a hash, with empty values.
  SetListpackEx: 23,
  SetDictEx: 24,
  SetWideEx: 25,
} as const;

/** For each type, a bitmask of its kinds. Commands use these for their type checks. */
export const KindSet = {
  String:
    (1 << Kind.StringInt) |
    (1 << Kind.StringEmbstr) |
    (1 << Kind.StringRaw) |
    (1 << Kind.StringLarge) |
    (1 << Kind.StringCompressed),
  List: (1 << Kind.ListListpack) | (1 << Kind.ListQuicklist),
  Set:
    (1 << Kind.SetIntset) |
    (1 << Kind.SetListpack) |
    (1 << Kind.SetWide) |
    (1 << Kind.SetDict) |
    (1 << Kind.SetListpackEx) |
    (1 << Kind.SetDictEx) |
    (1 << Kind.SetWideEx),
  Zset: (1 << Kind.ZsetListpack) | (1 << Kind.ZsetWide) | (1 << Kind.ZsetSkiplist),
  Hash:
    (1 << Kind.HashListpack) |
    (1 << Kind.HashDict) |
    (1 << Kind.HashWide) |
    (1 << Kind.HashListpackEx) |
    (1 << Kind.HashDictEx) |
    (1 << Kind.HashWideEx),
  Stream: 1 << Kind.Stream,
  Module: 1 << Kind.Module,
} as const;

export const KIND_MASK = 0x1f;
export const VOLATILE = 0x20;
/** Marks on strings, for compression/sweep.ts. An access clears the first, and a new value clears both. */
export const UNUSED = 0x40;
export const INCOMPRESSIBLE = 0x80;
/** The access clock within `meta`. */
export const CLOCK_SHIFT = 8;
export const CLOCK_MASK = 0xffffff;
/** The part of `meta` that an access keeps. */
export const META_REST = 0xbf;

/** The replies of TYPE. 'module' is a placeholder for the value's own type name (type-of.ts). */
export type TypeName = 'string' | 'list' | 'set' | 'zset' | 'hash' | 'stream' | 'module';

const TYPES: readonly (TypeName | 'none')[] = [
  'none',
  'string',
  'string',
  'string',
  'string',
  'string',
  'list',
  'list',
  'set',
  'set',
  'set',
  'zset',
  'zset',
  'hash',
  'hash',
  'stream',
  'hash',
  'module',
  'set',
  'zset',
  'hash',
  'hash',
  'hash',
  'set',
  'set',
  'set',
];

const ENCODINGS: readonly string[] = [
  'none',
  'int',
  'embstr',
  'raw',
  'raw',
  'raw',
  'listpack',
  'quicklist',
  'intset',
  'listpack',
  'hashtable',
  'listpack',
  'skiplist',
  'listpack',
  'hashtable',
  'stream',
  'hashtable',
  'raw',
  'hashtable',
  'skiplist',
  'listpackex',
  'hashtable',
  'hashtable',
  'listpackex',
  'hashtable',
  'hashtable',
];

/** The reply of TYPE for a kind. */
export function typeName(kind: number): TypeName | 'none' {
  return TYPES[kind]!;
}

/** The reply of OBJECT ENCODING for a kind. */
export function encodingName(kind: number): string {
  return ENCODINGS[kind]!;
}

export function isString(kind: number): boolean {
  return kind <= Kind.StringCompressed;
}

/** Whether the value is the ID of an object in the database's ObjectTable. */
export function isObject(kind: number): boolean {
  return ((OBJECT_KINDS >>> kind) & 1) !== 0;
}

/** Whether the value is an object that may be a record instead (packing/packed-values.ts). */
export function isPackable(kind: number): boolean {
  return ((PACKABLE_KINDS >>> kind) & 1) !== 0;
}

/** Whether the value is an object that keeps its members in a Dict, in a field named `dict`. */
export function isHashed(kind: number): boolean {
  return ((HASHED_KINDS >>> kind) & 1) !== 0;
}

/** Whether the value is a listpack that reports another encoding (wide-limits.ts). */
export function isWide(kind: number): boolean {
  return ((WIDE_KINDS >>> kind) & 1) !== 0;
}

/** Whether the value is a set that supports member TTLs. */
export function isTimedSet(kind: number): boolean {
  return kind >= Kind.SetListpackEx;
}

const WIDE_KINDS =
  (1 << Kind.HashWide) |
  (1 << Kind.HashWideEx) |
  (1 << Kind.SetWide) |
  (1 << Kind.SetWideEx) |
  (1 << Kind.ZsetWide);
const HASHED_KINDS =
  (1 << Kind.SetDict) |
  (1 << Kind.SetDictEx) |
  (1 << Kind.ZsetSkiplist) |
  (1 << Kind.HashDict) |
  (1 << Kind.HashDictEx);
const PACKABLE_KINDS =
  KindSet.Stream |
  KindSet.Module |
  (1 << Kind.SetDict) |
  (1 << Kind.ZsetSkiplist) |
  (1 << Kind.HashDict);
const OBJECT_KINDS =
  (1 << Kind.StringLarge) |
  (1 << Kind.ListQuicklist) |
  (1 << Kind.SetDict) |
  (1 << Kind.SetDictEx) |
  (1 << Kind.ZsetSkiplist) |
  (1 << Kind.HashDict) |
  (1 << Kind.HashDictEx) |
  (1 << Kind.Stream) |
  (1 << Kind.Module);
