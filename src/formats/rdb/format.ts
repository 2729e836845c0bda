/**
 * Constants of the RDB format.
 *
 *     "REDIS" version(4 digits) { aux | select-db | resize-db | [expire] [idle | freq] type key value }* EOF crc64
 *
 * A length has 6, 14, 32 or 64 bits, selected by the high bits of its first byte:
 *
 *     00llllll                 01llllll llllllll                 10000000 + 4 bytes
 *     10000001 + 8 bytes       11eeeeee: not a length, but a special string encoding
 *
 * Lengths are big-endian; all other numbers are little-endian. A string is one of:
 * - a length, followed by the bytes;
 * - an integer of 1, 2 or 4 bytes, which stands for its decimal digits;
 * - LZF: the compressed length, the original length, and the compressed bytes.
 *
 * Sources: Redis's rdb.h; https://rdb.fnordig.de/file_format.html; for version 12, Redis 7.4's
 * release notes and the files that it writes.
 */

/** The type byte of a key: its value's type and encoding. */
export const RdbType = {
  String: 0,
  List: 1,
  Set: 2,
  Zset: 3,
  Hash: 4,
  Zset2: 5,
  ModulePreGa: 6,
  Module2: 7,
  HashZipmap: 9,
  ListZiplist: 10,
  SetIntset: 11,
  ZsetZiplist: 12,
  HashZiplist: 13,
  ListQuicklist: 14,
  StreamListpacks: 15,
  HashListpack: 16,
  ZsetListpack: 17,
  ListQuicklist2: 18,
  StreamListpacks2: 19,
  SetListpack: 20,
  StreamListpacks3: 21,
  HashMetadataPreGa: 22,
  HashListpackExPreGa: 23,
  HashMetadata: 24,
  HashListpackEx: 25,
  StreamListpacks4: 26,
  StreamListpacks5: 27,
  Array: 28,
  /**
   * Hashes that use a field template, which is either inline (in DUMP payloads) or referenced by
   * number.
   */
  HashTemplateListpack: 29,
  HashTemplateListpackRef: 30,
  HashTemplate: 31,
  HashTemplateRef: 32,
  /** Sets with member TTLs: like HashListpackEx and HashMetadata, without the values. */
  SetListpackEx: 34,
  SetMetadata: 35,
  /** From this number on, Valkey's types differ from Redis's. */
  ValkeyHash: 22,
} as const;

export const RdbOpcode = {
  /** The next key is blessed. It has no operand, and exists only in Redis. */
  NoEvict: 241,
  HashTemplate: 242,
  /** In Valkey, this opcode marks a slot import instead. */
  KeyMeta: 243,
  SlotInfo: 244,
  Function2: 245,
  FunctionPreGa: 246,
  ModuleAux: 247,
  Idle: 248,
  Freq: 249,
  Aux: 250,
  ResizeDb: 251,
  ExpireTimeMs: 252,
  ExpireTime: 253,
  SelectDb: 254,
  Eof: 255,
} as const;

/** The AUX field that holds `ModuleValue.extraState` of the next key. */
export const EXTRA_STATE_AUX = 'respd-value-state';

/** Special string encodings: the low bits of an `11eeeeee` byte. */
export const RdbString = { Int8: 0, Int16: 1, Int32: 2, Lzf: 3 } as const;

export const LENGTH_14BIT = 0x40;
export const LENGTH_32BIT = 0x80;
export const LENGTH_64BIT = 0x81;
export const ENCODED = 0xc0;

/** As the operand of RdbOpcode.ExpireTimeMs: the key has no TTL. */
export const NO_EXPIRY = -1;

/** The container of a quicklist node: a single plain element, or a listpack. */
export const NodeContainer = { Plain: 1, Packed: 2 } as const;

/** The tags of the fields in a module's value. */
export const ModuleOpcode = { Eof: 0, Sint: 1, Uint: 2, Float: 3, Double: 4, String: 5 } as const;

/** RDB versions, and the releases that introduced them. */
export const RdbVersion = {
  First: 1,
  /** Files end with a checksum from here on. */
  Checksummed: 5,
  /** Redis 5.0 to 6.2: streams, LRU and LFU fields. */
  Streams: 9,
  /** Redis 7.0: listpacks instead of ziplists, functions. */
  Listpacks: 10,
  /** Redis 7.2: set listpacks, the active time of stream consumers. */
  SetListpacks: 11,
  /** Redis 7.4: hash field TTLs. */
  FieldExpiry: 12,
  /** Redis 8.6: IDMP state of streams. */
  Idempotency: 13,
  /** Redis 8.8: arrays, released stream entries (XNACK). */
  Arrays: 14,
  /** Redis 8.10: hash templates. respd only reads this version. */
  Templates: 15,
  /** Redis 8.12: set member TTLs, blessed keys. */
  MemberExpiry: 17,
  /** Valkey 9: version 11 plus Valkey's own hash field TTLs, and nothing of 12 and later. */
  Valkey: 80,
} as const;

export const RDB_VERSION_MIN = RdbVersion.Streams;
export const RDB_VERSION_MAX = RdbVersion.MemberExpiry;

/** The newest versions that respd reads: those of Redis 8.12 and Valkey 9.2. */
const NEWEST_READ = { redis: RDB_VERSION_MAX, valkey: 81 } as const;

/** Valkey leaves the versions from 12 to 79 to Redis. */
export function isValkeyVersion(version: number): boolean {
  return version >= RdbVersion.Valkey;
}

/** Whether reading this version needs `rdb-version-check relaxed`. */
export function isLaterVersion(version: number, isValkey = isValkeyVersion(version)): boolean {
  return version > (isValkey ? NEWEST_READ.valkey : NEWEST_READ.redis);
}

export const LATER_VERSION_ADVICE =
  `respd knows the RDB versions up to ${NEWEST_READ.redis} of Redis and ${NEWEST_READ.valkey} of ` +
  "Valkey. With 'rdb-version-check relaxed', it loads a later one unless it has an unknown type";

const RDB_MAGIC = 'REDIS';
const VALKEY_MAGIC = 'VALKEY';
export const RDB_HEADER_BYTES = 9;

/** `REDIS0011` or `VALKEY080`. */
export function rdbHeaderText(version: number): string {
  const magic = version === RdbVersion.Valkey ? VALKEY_MAGIC : RDB_MAGIC;
  return magic + String(version).padStart(RDB_HEADER_BYTES - magic.length, '0');
}

/** The RDB version that introduced each type that respd writes, if it is above RDB_VERSION_MIN. */
const TYPE_VERSIONS: Readonly<Record<number, number>> = {
  [RdbType.HashListpack]: RdbVersion.Listpacks,
  [RdbType.ZsetListpack]: RdbVersion.Listpacks,
  [RdbType.ListQuicklist2]: RdbVersion.Listpacks,
  [RdbType.StreamListpacks2]: RdbVersion.Listpacks,
  [RdbType.SetListpack]: RdbVersion.SetListpacks,
  [RdbType.StreamListpacks3]: RdbVersion.SetListpacks,
  [RdbType.HashMetadata]: RdbVersion.FieldExpiry,
  [RdbType.HashListpackEx]: RdbVersion.FieldExpiry,
  [RdbType.StreamListpacks4]: RdbVersion.Idempotency,
  [RdbType.StreamListpacks5]: RdbVersion.Arrays,
  [RdbType.Array]: RdbVersion.Arrays,
  [RdbType.SetListpackEx]: RdbVersion.MemberExpiry,
  [RdbType.SetMetadata]: RdbVersion.MemberExpiry,
  [RdbType.ValkeyHash]: RdbVersion.Valkey,
};

/** The oldest RDB version, from RDB_VERSION_MIN up, that has this type. */
export function versionOfType(type: number): number {
  return TYPE_VERSIONS[type] ?? RDB_VERSION_MIN;
}

export interface RdbHeader {
  /** The version's digits as they appear in the file. */
  readonly digits: string;
  readonly version: number;
  readonly isValkey: boolean;
  readonly isKnown: boolean;
  readonly isLater: boolean;
}

/** Parses `REDIS0011` or `VALKEY080`. @returns undefined for any other signature */
export function parseRdbHeader(bytes: Uint8Array): RdbHeader | undefined {
  const text = Buffer.from(bytes.subarray(0, RDB_HEADER_BYTES)).toString('latin1');
  const magic = [RDB_MAGIC, VALKEY_MAGIC].find((word) => text.startsWith(word));
  if (magic === undefined) return undefined;
  const digits = text.slice(magic.length);
  const version = Number.parseInt(digits, 10) || 0;
  const isValkey = magic === VALKEY_MAGIC;
  const isLater = isLaterVersion(version, isValkey);
  const isKnown = !isLater && version >= (isValkey ? RdbVersion.Valkey : RdbVersion.First);
  return { digits, version, isValkey, isKnown, isLater };
}

/** Why data with this header cannot be loaded. @param isRelaxed `rdb-version-check relaxed` */
export function versionRefusal(header: RdbHeader, isRelaxed: boolean): string | undefined {
  if (header.isKnown || (header.isLater && isRelaxed)) return undefined;
  const advice = header.isLater ? `. ${LATER_VERSION_ADVICE}` : '';
  return `unsupported RDB version ${header.digits}${advice}`;
}

/** Whether the bytes begin a file that Valkey has compressed as a whole (compressed-file.ts). */
export function isCompressedRdb(bytes: Uint8Array): boolean {
  return String.fromCharCode(...bytes.subarray(0, 3)) === 'VCS';
}

const MISSING_REDIS_TYPES: Readonly<Record<number, string>> = {
  33: 'a Roaring bitmap of Redis',
  36: 'a GCRA rate limiter of Redis',
};
const MISSING_VALKEY_TYPES: Readonly<Record<number, string>> = { 23: 'a path hash of Valkey' };

/** Names the feature behind a type that another server has and respd lacks. */
export function missingTypeText(
  type: number,
  { isValkey, version }: Pick<RdbHeader, 'isValkey' | 'version'>,
): string | undefined {
  // In an earlier version, such a byte is damage.
  if (version <= (isValkey ? RdbVersion.Valkey : RdbVersion.Templates)) return undefined;
  const feature = (isValkey ? MISSING_VALKEY_TYPES : MISSING_REDIS_TYPES)[type];
  return feature && `type ${type} is ${feature}, which respd does not support`;
}

/** Names of the types as redis-check-rdb prints them. */
export const TYPE_NAMES: readonly (string | undefined)[] = [
  'string',
  'list-linked',
  'set-hashtable',
  'zset-v1',
  'hash-hashtable',
  'zset-v2',
  'module-pre-release',
  'module-value',
  undefined,
  'hash-zipmap',
  'list-ziplist',
  'set-intset',
  'zset-ziplist',
  'hash-ziplist',
  'quicklist',
  'stream',
  'hash-listpack',
  'zset-listpack',
  'quicklist-v2',
  'stream-v2',
  'set-listpack',
  'stream-v3',
  'hash-metadata-pre-release',
  'hash-listpack-ex-pre-release',
  'hash-metadata',
  'hash-listpack-ex',
  'stream-v4',
  'stream-v5',
  'array',
  'hash-template-listpack',
  'hash-template-listpack-ref',
  'hash-template',
  'hash-template-ref',
  undefined,
  'set-listpack-ex',
  'set-metadata',
];

const MODULE_CHARACTERS = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';

/**
 * Decodes the name in a module type ID, which is nine 6-bit characters followed by a 10-bit
 * version.
 */
export function moduleName(id: bigint): string {
  let name = '';
  for (let shift = 58n; shift >= 10n; shift -= 6n) {
    name += MODULE_CHARACTERS[Number((id >> shift) & 63n)]!;
  }
  return name;
}

export function moduleVersion(id: bigint): number {
  return Number(id & 1023n);
}

export function moduleId(name: string, version: number): bigint {
  let id = 0n;
  for (const character of name) id = (id << 6n) | BigInt(MODULE_CHARACTERS.indexOf(character));
  return (id << 10n) | BigInt(version);
}
