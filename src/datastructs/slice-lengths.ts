/**
 * The length of each kind of time slice, in microseconds: how long background work may run before the
 * event loop serves clients again. Several slices can fall into one turn, and their sum is the latency
 * that a client sees. Scripts have their own limits, in server/scripting.
 */
export const SLICE_US = {
  /** Active expiry: a piece of the slow cycle, and the upper limit of the fast cycle. */
  activeExpire: 1000,
  /** Expiry of the keys that were written directly to a writable replica. */
  replicaExpire: 1000,
  /** Incremental rehashing, per cron tick. */
  rehash: 1000,
  /** Active defragmentation. It is short because it can share a turn with the cron. */
  defrag: 300,
  /** Freeing the blocks of deleted collections. */
  lazyFree: 200,
  /** Freeing the keys of a flush with loans, for one large request that waits. */
  flushForRequest: 1000,
  /** The same before one command, for all that was written since the last time. */
  flushForWriters: 10_000,
  /** Compaction under `maxmemory`, before one command. */
  compaction: 1000,
  /** Its shortest slice between turns. The longest is that of `defrag`. */
  compactionMin: 60,
  /** Compressing strings in the background. */
  compression: 500,
  /** The same before one command, while memory is over `maxmemory`. */
  compressionForWriter: 2000,

  /** A background snapshot runs about as long as the clients did since its last slice, within these bounds. */
  snapshotMin: 200,
  snapshotMax: 1000,
  /** Saving a large value early, for a client that waits to write to it. */
  snapshotForWriter: 1000,
  /** The save at shutdown. Only signals and timers are served between its slices. */
  finalSave: 10_000,
  /** Loading an RDB file or the AOF. */
  loading: 2000,

  /** Parsing a large RESTORE payload. */
  restore: 1000,
  /** Serializing the keys of a MIGRATE. */
  migrate: 1000,
  /** Sending the keys of a slot migration, and deleting those of slots that the node has lost. */
  slotMigration: 1000,

  /** A read command that is run by `longReads`. */
  longRead: 1500,
  /** Background indexing for search. */
  indexing: 1500,

  /** The minimum run time of a pipeline before it is interrupted: switching clients has a cost. */
  pipelineMin: 1000,
  /** All interrupted pipelines together, in one turn. */
  pipelines: 10_000,
  /** Writing pub/sub messages to sockets, in one turn. */
  messages: 5000,
} as const;
