/**
 * The size limits of the compact encodings: `*-max-listpack-*` and related directives, cached as
 * plain fields because every write reads them. CONFIG SET updates them (app/keyspace-config.ts). A
 * stored value keeps its encoding until it is next modified.
 */
import { PACKED_THRESHOLD } from '../datastructs/quicklist/limits.js';

export class EncodingLimits {
  /** Maximum number of hash fields, and maximum bytes of a field or value. */
  hashMaxListpackEntries = 512;
  hashMaxListpackValue = 64;
  /** Maximum elements per list node; -1 to -5 mean 4, 8, 16, 32 and 64 KiB. */
  listMaxListpackSize = -2;
  /** Nodes at each end of a list that stay uncompressed; 0 disables compression. */
  listCompressDepth = 0;
  /**
   * A list element of at least this many bytes gets its own plain node (DEBUG
   * QUICKLIST-PACKED-THRESHOLD).
   */
  listPackedThreshold = PACKED_THRESHOLD;
  setMaxIntsetEntries = 512;
  setMaxListpackEntries = 128;
  setMaxListpackValue = 64;
  zsetMaxListpackEntries = 128;
  zsetMaxListpackValue = 64;
  /** Maximum bytes and entries per stream node; 0 means no limit. */
  streamNodeMaxBytes = 4096;
  streamNodeMaxEntries = 100;
  /** XADD IDMP: seconds for which message IDs are kept, and how many are kept per producer. */
  streamIdmpDuration = 100;
  streamIdmpMaxSize = 100;
}
