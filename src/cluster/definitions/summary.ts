/** The message of an exchange (exchanges.ts). It is validated, because it is applied outside any command. */
import { decode } from '../fan-out/messages.js';
import type { Entry } from './ledger.js';

export interface Summary {
  readonly nodeId: string;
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
    typeof summary.isMaster === 'boolean' &&
    typeof summary.offset === 'number' &&
    Array.isArray(summary.entries) &&
    summary.entries.findIndex((entry) => !isEntry(entry)) < 0;
  return isValid ? summary : undefined;
}

/** The version and the digest must also fit into a line of nodes.conf. */
function isEntry(entry: Entry | undefined): boolean {
  if (typeof entry?.name !== 'string') return false;
  const { content, digest, idleMs = 0, repeats = [], version } = entry;
  return (
    Number.isSafeInteger(version) &&
    version >= 0 &&
    typeof digest === 'string' &&
    !/\s/.test(digest) &&
    Number.isFinite(idleMs) &&
    Array.isArray(repeats) &&
    (content === undefined || ArrayBuffer.isView(content))
  );
}
