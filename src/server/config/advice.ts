/** Which `maxmemory` fits the memory of a machine or container. */
import { formatMemory, humanBytes } from '../../text/memory-units.js';
import type { MachineMemory } from './machine-memory.js';

const MB = 1024 ** 2;
/** The share of memory that data may take. The rest is for the program and its buffers. */
const DATA_SHARE = 0.75;

export function fittingMaxmemory(usableBytes: number): number {
  return Math.floor((usableBytes * DATA_SHARE) / MB) * MB;
}

export function adviceOfLimit(maxmemory: number, machine: MachineMemory): string | undefined {
  const { totalBytes, usableBytes } = machine;
  if (!Number.isFinite(usableBytes)) return undefined;
  const ofTotal = Number.isFinite(totalBytes) ? ` of the machine's ${humanBytes(totalBytes)}` : '';
  const fitting = formatMemory(fittingMaxmemory(usableBytes));
  const has =
    usableBytes < totalBytes
      ? `this container may use only ${humanBytes(usableBytes)}${ofTotal}`
      : `this machine has only ${humanBytes(totalBytes)}`;
  if (maxmemory >= usableBytes) {
    return (
      `maxmemory is ${humanBytes(maxmemory)}, but ${has}: the system would kill the server before ` +
      `anything is evicted. Set maxmemory to ${fitting} or less.`
    );
  }
  if (maxmemory > 0 || usableBytes === totalBytes) return undefined;
  return (
    `${has}, and maxmemory is not set: the system will kill the server if it runs out of memory. ` +
    `Set maxmemory to ${fitting} or less.`
  );
}
