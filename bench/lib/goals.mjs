/**
 * The performance goals that the benchmarks check. Each is an upper bound.
 *
 * Unless noted otherwise, a ratio is respd's figure divided by that of Redis 8.8 from conda-forge.
 */

export const GOALS = {
  /** The p99.9 may be this many milliseconds, or this multiple of Redis's. */
  tails: { ms: 5, ratio: 2 },
  /** `setRatio` compares a SET beside keys of a type with one beside strings. */
  manyKeys: { heapMb: 100, setRatio: 1.2 },
  /** Ratios of CPU time per request, at pipeline depths of 1, 16 and 64. */
  speed: {
    ping: [1.15, 0.9, 0.7],
    strings: [1.15, 0.65, 0.45],
    members: [1.15, 0.7, 0.5],
    pushAndPop: [1.15, 0.8, 0.65],
    sorted: [1, 0.75, 0.7],
    ranges: [1, 0.6, 0.4],
    others: [1.15, 0.8, 0.7],
  },
  /** The median of those ratios over all tests. */
  speedMedian: [1.15, 0.75, 0.55],
  /** Extra CPU time of an unpipelined GET over a Node.js server that sends a constant reply. */
  aboveBareUs: 0.5,
  /**
   * With `appendonly no`, a group's CPU time per SET relative to respd without a group, and to Redis with
   * WAIT 1. Then a lower bound: a durable group's SETs a second, relative to Redis with WAITAOF and to etcd.
   * Another: the throughput through another member, relative to that of the master's own clients.
   */
  group: { ofPlain: 1.25, ofWait: 1, minOfPeers: 2, minOfDirect: 0.5 },
  /** The time without service through a surviving member, in ms. That of a cut is beyond the timeout. */
  outageMs: { kill: 500, cut: 500, SIGTERM: 200 },
  /** CPU time to add, process and complete a BullMQ job. */
  jobRatio: 1,
  /** The peak RSS of a server's first 30,000 jobs, and the CPU time of the last 10,000 of them. */
  firstJobs: { memory: 2.5, warm: 1.2 },
  /** FT.SEARCH by tag and number, as a fraction of a scripted loop over the hashes. */
  searchOfLoop: 0.02,
  /** Full-text search relative to SQLite's FTS5, and the longest iteration while indexing. */
  fulltext: { build: 1.5, memory: 3, query: 0.5, turnMs: 20 },
  /**
   * Field access in a 1 KB document relative to a hash; resident bytes relative to the JSON text;
   * an update of a 10 MB document.
   */
  json: { ofHash: 2, ofText: 1.5, bigChangeUs: 200 },
  /** Commands on large values. */
  commands: { worstRatio: 1.3, medianRatio: 1 },
  /** With ten times as many of something: the ratio of CPU time, and of its growth factors. */
  growth: { ratio: 3, factor: 2 },
  /** CPU time of an error reply. */
  errorReplyRatio: 1.5,
  /** CPU time of an error that a script catches, or of a new script or library. */
  slowPathRatio: 3,
  /**
   * A connection burst: the longest wait to connect, the last first reply relative to the bare
   * server, and memory.
   */
  storm: { connectMs: 1000, ofBare: 1.2, idleConnectionBytes: 6 * 1024 },
  /** CPU time of commands on bitmaps of 1 MB and on dense HyperLogLogs, relative to Redis 8.8. */
  bytes: { bitmaps: 2, hyperLogLogs: 3 },
  /** CPU time of BF.ADD relative to respd's own SADD. */
  bloomOfSet: 1.5,
  /** TS.ADD relative to SADD, and TS.RANGE relative to an equivalent loop over a Float64Array. */
  series: { addRatio: 1.5, rangeRatio: 3 },
  /**
   * KNN with HNSW: CPU time as a fraction of an exact scan, and the fraction of neighbors missed.
   */
  knn: { ofScan: 0.05, missed: 0.05 },
  /**
   * CPU time of VADD and VSIM; how far recall may fall below Redis's, which is the sampling error; and the
   * CPU time of the graph of a search index.
   */
  vectors: { ratio: 1, recallGap: 0.003, indexSeconds: 15 },
  /** Resident bytes. */
  memory: { keysRatio: 0.75, membersRatio: 0.9, smallHashesRatio: 0.8, oneElementRatio: 1 },
  /** Ratios of CPU time with values of kilobytes to megabytes. See also `residentGoal`. */
  fullCache: { evicting: 1.2, large: 1.25, aof: 1.25, tls: 1.5, idle: 1 },
  /** A lower bound: the keys that fit in `maxmemory`, relative to Redis. */
  minKeys: 0.9,
  /** The longest event-loop turn under any workload. */
  turnMs: 5,
  /** The longest turn while a large value is freed. */
  freeingTurnMs: 1,
  /** Another client's PING while a writer waits for a snapshot to encode its large value. */
  firstWritePingMs: 20,
  /** The web UI's first answer in a large keyspace, and another client's PING during its scans. */
  webAnswerMs: 1000,
  webPingMs: 20,
  /** CPU time per request with `io-threads 2`, relative to a single thread. */
  threads: { mainThread: 0.35, mainThreadWithTls: 0.2, total: 1.3 },
  /** Time to the first PONG: for a process, and for each `createServer()` after the first. */
  start: { processMs: 150, createServerMs: 15 },
  /** Additional memory for a snapshot or a full sync, as a fraction of the memory used before. */
  snapshotExtraMemory: 0.1,
  /**
   * Misses of allkeys-adaptive relative to allkeys-lru: with compression at equal peak RSS, and as the
   * geometric mean over trace files. `worst` is any one file, relative to the better of LRU and LFU.
   */
  traces: { equalRss: 0.75, bySizes: { equal: 0.93, varying: 0.85 }, worst: 1.03 },
  loadRatio: 1.2,
  /** CPU time to load the files of `load-shapes`: the geometric mean, and the worst. */
  loadShapes: { mean: 1.2, worst: 1.5 },
  replayRatio: 1.2,
  setWithReplicaRatio: 0.8,
  failoverRatio: 1.05,
  upkeep: { expirySeconds: 2, defragTurnMs: 2, fragmentation: 1.2 },
  /** A cluster node relative to a standalone respd, and an idle node in a cluster of 100. */
  node: { cpuOfSingle: 1.05, extraKeyBytes: 8, idleCorePercent: 0.8, deadPeersCorePercent: 1 },
  /**
   * FT.SEARCH on three shards: the CPU time of all nodes relative to one server's, and the bytes between
   * nodes for a query with many hits relative to one with few.
   */
  clusterSearch: { cpuOfSingle: 1.5, bytesOfFewHits: 1.1 },
  /** Embedded use: starting a cluster, and 2,000 SETs through ioredis. */
  library: { clusterStartMs: 300, setsMs: 175, runToStart: 1.5 },
  /** The keys are lower bounds relative to Redis. The CPU times are relative to respd without compression. */
  compression: { keys: { json: 2.5, html: 4 }, hotGet: 1.05, zipf: 1.5 },
};

/** The most resident bytes of a full cache. @param {number} maxmemory in bytes */
export function residentGoal(maxmemory) {
  return 1.15 * maxmemory + 150 * 2 ** 20;
}

/** @param {number[]} goal one of `GOALS.speed` @param {number} depth */
export function goalAtDepth(goal, depth) {
  if (depth >= 64) return goal[2];
  return depth >= 16 ? goal[1] : goal[0];
}
