/** What XINFO STREAM of Redis 8 tells of a stream without IDMP and XNACK, and respd leaves out. */
export const UNUSED_STREAM_FACTS: Readonly<Record<string, number>> = {
  'idmp-duration': 100,
  'idmp-maxsize': 100,
  'pids-tracked': 0,
  'iids-tracked': 0,
  'iids-added': 0,
  'iids-duplicates': 0,
  'nacked-count': 0,
};
