/**
 * XINFO STREAM fields that Redis 8 reports, and respd omits, for a stream that uses neither IDMP
 * nor XNACK.
 */
export const UNUSED_STREAM_FACTS: Readonly<Record<string, number>> = {
  'idmp-duration': 100,
  'idmp-maxsize': 100,
  'pids-tracked': 0,
  'iids-tracked': 0,
  'iids-added': 0,
  'iids-duplicates': 0,
  'nacked-count': 0,
};
