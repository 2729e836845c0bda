/** Which `maxmemory` fits a machine or container, by the formula of docs/memory.md. */
import { formatMemory, humanBytes } from '../../text/memory-units.js';
import type { Problem } from '../../text/problem.js';
import type { MachineMemory } from './machine-memory.js';

const MB = 1024 ** 2;
const BYTES_PER_DATA_BYTE = 1.15;
const PROGRAM_BYTES = 150 * MB;
const SNAPSHOT_WORKER_BYTES = 30 * MB;
/** The most that data may take. The rest is a margin for what `maxmemory` excludes. */
const DATA_SHARE = 0.75;
/** For containers that are too small for the formula. 0 would mean no limit. */
const LEAST_BYTES = 16 * MB;

export function fittingMaxmemory(usableBytes: number): number {
  const byFormula = (usableBytes - PROGRAM_BYTES - SNAPSHOT_WORKER_BYTES) / BYTES_PER_DATA_BYTE;
  return Math.max(Math.floor(Math.min(byFormula, usableBytes * DATA_SHARE) / MB) * MB, LEAST_BYTES);
}

/** @param isRespd false for a server to which the formula does not apply */
export function adviceOfLimit(
  maxmemory: number,
  { totalBytes, usableBytes }: MachineMemory,
  isRespd = true,
): Problem | undefined {
  if (!Number.isFinite(usableBytes)) return undefined;
  const ofTotal = Number.isFinite(totalBytes) ? ` of the machine's ${humanBytes(totalBytes)}` : '';
  const cure = `Set maxmemory to ${formatMemory(fittingMaxmemory(usableBytes))} or less.`;
  const has =
    usableBytes < totalBytes
      ? `this container may use only ${humanBytes(usableBytes)}${ofTotal}`
      : `this machine has only ${humanBytes(totalBytes)}`;
  const tooMuch = `maxmemory is ${humanBytes(maxmemory)}, but ${has}`;
  if (maxmemory >= usableBytes)
    return [`${tooMuch}: the system would kill the server before anything is evicted.`, cure];
  const neededBytes = Math.ceil(maxmemory * BYTES_PER_DATA_BYTE + PROGRAM_BYTES);
  if (isRespd && maxmemory > LEAST_BYTES && neededBytes > usableBytes)
    return [`${tooMuch}: a full server can need ${humanBytes(neededBytes)}.`, cure];
  if (maxmemory > 0 || usableBytes === totalBytes) return undefined;
  return [
    `${has}, and maxmemory is not set: the system will kill the server if it runs out of memory.`,
    cure,
  ];
}
