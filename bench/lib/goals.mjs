/**
 * What respd aims at: all limits of the benchmarks. Each is the most that a figure may be.
 * A ratio is respd's figure by that of redis-server 7.2, built with its own Makefile.
 */

export const GOALS = {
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
  /** A GET without pipelining, above a server on Node.js that answers with a constant. */
  aboveBareUs: 0.5,
  /** The time for a job of BullMQ: added, taken and completed. */
  jobRatio: 1,
  /** FT.SEARCH by tag and number, as a part of a loop over the hashes. */
  searchOfLoop: 0.02,
  /** JSON: a field of 1 KB beside that of a hash; resident bytes by those of the text; a change of 10 MB. */
  json: { ofHash: 2, ofText: 1.5, bigChangeUs: 200 },
  /** Commands that work on much data. */
  commands: { worstRatio: 1.3, medianRatio: 1 },
  /** Clients that connect at once: the wait for a connection, and the last first reply. */
  storm: { connectMs: 1000, ofBare: 1.2, idleConnectionBytes: 6 * 1024 },
  /** CPU time of BF.ADD by that of respd's own SADD. */
  bloomOfSet: 1.5,
  /** TS.ADD beside SADD, and TS.RANGE beside a loop over a Float64Array that gives the same answer. */
  series: { addRatio: 1.5, rangeRatio: 3 },
  /** The nearest vectors by the graph: CPU time as a part of the exact scan's, and the part that is not found. */
  knn: { ofScan: 0.05, missed: 0.05 },
  /** Resident bytes. */
  memory: { keysRatio: 0.75, membersRatio: 0.9, smallHashesRatio: 0.8 },
  /** A turn of the event loop, whatever the server does. */
  turnMs: 5,
  /** A turn while a big value is freed. */
  freeingTurnMs: 1,
  /** Another client's PING while a writer waits for a snapshot to encode its large value. */
  firstWritePingMs: 20,
  /** CPU time per request with `io-threads 2`, as a part of that with 1. */
  threads: { mainThread: 0.35, mainThreadWithTls: 0.2, total: 1.3 },
  /** Until the first PONG: of a process, and of each `createServer()` after the first. */
  start: { processMs: 150, createServerMs: 15 },
  /** Memory for a snapshot or a full sync, as a part of what was in use. */
  snapshotExtraMemory: 0.1,
  loadRatio: 1,
  replayRatio: 1.2,
  setWithReplicaRatio: 0.8,
  failoverRatio: 1.05,
  upkeep: { expirySeconds: 2, defragTurnMs: 2, fragmentation: 1.2 },
  /** A node of a cluster beside a single respd, and an idle node among a hundred. */
  node: { cpuOfSingle: 1.05, extraKeyBytes: 8, idleCorePercent: 2 },
  /** In a test: the start of a cluster, and 2,000 SETs through ioredis. */
  library: { clusterStartMs: 300, setsMs: 175 },
};

/** @param {number[]} goal one of `GOALS.speed` @param {number} depth */
export function goalAtDepth(goal, depth) {
  if (depth >= 64) return goal[2];
  return depth >= 16 ? goal[1] : goal[0];
}
