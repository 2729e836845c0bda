/**
 * The size limits of a quicklist node: `list-max-listpack-size`, called *fill* here as in Redis.
 *
 *     fill   -1 … -5     at most 4, 8, 16, 32, 64 KiB of listpack
 *     fill   n >= 0      at most n elements (0: one), and 8 KiB
 *
 * An element that exceeds the limit by itself gets its own node.
 *
 * Source: https://redis.io/docs/latest/operate/oss_and_stack/management/config/ (redis.conf)
 */
const NODE_BYTES: readonly number[] = [4096, 8192, 16384, 32768, 65536];
/** The byte limit of a node when the fill is an element count. */
const COUNTED_NODE_BYTES = 8192;
const FILL_MIN = -5;
const FILL_MAX = 0x7fff;
const DEPTH_MAX = 0xffff;
/** The estimated listpack overhead of an element, in bytes. */
export const ELEMENT_OVERHEAD = 8;

/** An element of at least this length is stored in a plain node: raw bytes, without a listpack. */
export const PACKED_THRESHOLD = 1 << 30;

/** Settings that may change while lists exist. */
export interface QuicklistSettings {
  /** PACKED_THRESHOLD, unless DEBUG QUICKLIST-PACKED-THRESHOLD has changed it. */
  readonly listPackedThreshold: number;
}

export function clampFill(fill: number): number {
  return Math.max(FILL_MIN, Math.min(FILL_MAX, fill));
}

export function clampDepth(depth: number): number {
  return Math.max(0, Math.min(DEPTH_MAX, depth));
}

/** The maximum bytes per node; Infinity if the fill is an element count. */
export function maxNodeBytes(fill: number): number {
  return fill < 0 ? NODE_BYTES[Math.min(-fill, NODE_BYTES.length) - 1]! : Number.POSITIVE_INFINITY;
}

/** The maximum elements per node; Infinity if the fill is a size. */
export function maxNodeCount(fill: number): number {
  return fill < 0 ? Number.POSITIVE_INFINITY : Math.max(1, fill);
}

/** Whether a listpack of this size and element count exceeds the node limit. */
export function exceedsNode(fill: number, bytes: number, count: number): boolean {
  if (fill < 0) return bytes > NODE_BYTES[Math.min(-fill, NODE_BYTES.length) - 1]!;
  return bytes > COUNTED_NODE_BYTES || count > Math.max(1, fill);
}

/** The maximum bytes of a node with several elements, for either kind of fill. */
export function maxSharedBytes(fill: number): number {
  return fill < 0 ? maxNodeBytes(fill) : COUNTED_NODE_BYTES;
}
