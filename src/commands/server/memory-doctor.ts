/** MEMORY DOCTOR: a plain-text report on memory problems, with advice. */
import type { HitRatioCurve } from '../../keyspace/hit-ratio.js';
import type { MemoryReport } from '../../server/api/server.js';
import { humanBytes } from '../../text/memory-units.js';
import type { Problem } from '../../text/problem.js';

const MB = 1024 * 1024;
/** Below this usage, the ratios are not meaningful. */
const ENOUGH_BYTES = 5 * MB;
const PEAK_RATIO = 1.5;
const RESIDENT_RATIO = 1.4;
/** Approximate memory of Node.js itself, which does not count as excess. */
const NODE_BYTES = 150 * MB;
const FREE_BLOCKS_RATIO = 1.1;
/** The smallest excess that is reported. */
const MUCH_BYTES = 10 * MB;
const BIG_CLIENT_BYTES = 200 * 1024;
const MANY_SCRIPTS = 1000;

/** @returns a human-readable report that ends with a newline */
export function diagnose(report: MemoryReport, clients: number): string {
  const { usedBytes } = report;
  if (usedBytes < ENOUGH_BYTES) {
    return (
      `Only ${humanBytes(usedBytes)} are in use: too little to tell whether there is a problem. ` +
      'Run MEMORY DOCTOR again when the server holds more data.\n'
    );
  }
  const found = symptoms(report, clients);
  if (found.length === 0) return 'No problem with memory was found.\n';
  return `Problems found:\n\n${found.map((s) => ` * ${s}\n\n`).join('')}`;
}

/** @returns the paragraph that follows the report while `hit-ratio-estimation` is on */
export function describeCurve({ check, points, status }: HitRatioCurve): string {
  if (status !== 'ok')
    return `No estimate of the hit ratio yet: the sample has ${status.replaceAll('-', ' ')}.\n`;
  const lines = points.map(
    ({ bytes, factor, ratio }) =>
      ` * ${humanBytes(bytes)} (${factor}x): ${(ratio * 100).toFixed(1)}%\n`,
  );
  const doubt =
    check?.isReliable === false
      ? `\nThis estimate is unreliable: at its own size, the server has counted ${(check.countedRatio * 100).toFixed(1)}%. Under a policy other than allkeys-lru, that may be the cause.\n`
      : '';
  return `Estimated hit ratio under allkeys-lru, by maxmemory:\n\n${lines.join('')}${doubt}`;
}

function symptoms(report: MemoryReport, clients: number): string[] {
  const { usedBytes, peakBytes, residentBytes, activeBytes, allocatedBytes, clientBytes } = report;
  const found: string[] = [];
  if (peakBytes / usedBytes > PEAK_RATIO) {
    found.push(
      `Past peak: memory usage peaked at ${humanBytes(peakBytes)} and is now ${humanBytes(usedBytes)}. ` +
        'Any memory that the process has kept is reused when the dataset grows again.',
    );
  }
  const dataResidentBytes = residentBytes - NODE_BYTES;
  if (
    dataResidentBytes / usedBytes > RESIDENT_RATIO &&
    dataResidentBytes - usedBytes > MUCH_BYTES
  ) {
    found.push(
      `Resident size: the RSS is ${humanBytes(residentBytes)} for ` +
        `${humanBytes(usedBytes)} of data. The excess over Node.js's own needs comes from a past peak, ` +
        'fragmentation, or garbage left by scripts. `MEMORY PURGE` releases empty pages.',
    );
  }
  for (const each of [
    fragmentation(activeBytes, allocatedBytes),
    clientBuffers(clientBytes, clients),
  ])
    if (each !== undefined) found.push(each.join(' '));
  if (report.replicaBytes > MUCH_BYTES) {
    found.push(
      `Replica buffers: ${humanBytes(report.replicaBytes)} are queued for replicas that lag behind the ` +
        "writes. INFO replication shows each replica's offset.",
    );
  }
  if (report.scripts > MANY_SCRIPTS) {
    found.push(
      `Scripts: ${report.scripts} are cached. Instead of generating a script per call, pass keys and ` +
        'values as KEYS and ARGV, load it once and run it with EVALSHA. SCRIPT FLUSH empties the cache.',
    );
  }
  return found;
}

export function fragmentation(activeBytes: number, allocatedBytes: number): Problem | undefined {
  const freeBytes = activeBytes - allocatedBytes;
  if (!(activeBytes / allocatedBytes > FREE_BLOCKS_RATIO && freeBytes > MUCH_BYTES))
    return undefined;
  return [
    `Fragmentation: ${humanBytes(freeBytes)} are held in pages that are only partly used.`,
    // By default, less than 100 MB are not defragmented.
    'To compact them, send `CONFIG SET active-defrag-ignore-bytes 10mb` and `CONFIG SET activedefrag yes`.',
  ];
}

/** @param largestBytes the largest buffer, which the mean of many clients would hide */
export function clientBuffers(
  bytes: number,
  clients: number,
  largestBytes = 0,
): Problem | undefined {
  if (!(bytes / Math.max(clients, 1) > BIG_CLIENT_BYTES || largestBytes > MUCH_BYTES))
    return undefined;
  return [
    `Client buffers: ${humanBytes(bytes)} for ${clients} clients.`,
    'In `CLIENT LIST`, a large omem shows a client that does not read its replies, and a large qbuf one that sends a huge request. Correct that program, or disconnect it with `CLIENT KILL ID CLIENT-ID`.',
  ];
}
