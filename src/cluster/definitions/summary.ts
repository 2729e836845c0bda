/** The message of an exchange (exchanges.ts). It is validated, because it is applied outside any command. */
import { decode } from '../fan-out/codec.js';
import { areEntries, type Entry, isToken } from './entry.js';

export interface Summary {
  readonly nodeId: string;
  /** The ID of the cluster that the versions belong to. */
  readonly clusterId: string;
  readonly isMaster: boolean;
  /** The replication offset. */
  readonly offset: number;
  readonly entries: readonly Entry[];
}

/** @returns undefined if the message is not a valid summary */
export function decodeSummary(message: unknown): Summary | undefined {
  const summary = decode(message) as Summary | undefined;
  const isValid =
    typeof summary?.nodeId === 'string' &&
    isToken(summary.clusterId) &&
    typeof summary.isMaster === 'boolean' &&
    typeof summary.offset === 'number' &&
    areEntries(summary.entries);
  return isValid ? summary : undefined;
}
