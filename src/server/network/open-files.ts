/**
 * The process's limit on open files, which bounds `maxclients` (adjustOpenFilesLimit in Redis).
 * Node.js already raises the limit as far as it may, so it only has to be read. Where that is
 * impossible (no /proc), any `maxclients` is accepted.
 */
import { softLimit } from '../../platform/resource-limits.js';
import type { Log } from '../api/log.js';

/**
 * Descriptors reserved for Node.js itself (about 25), listeners, data files, the server log and
 * HTTP.
 */
export const RESERVED_FILES = 64;
/** Of those, the number that no connection may use: a background save needs pipes to its worker. */
const SPARE_FILES = 16;

/** The soft limit on open files, or Infinity if it is unknown. */
export function openFileLimit(): number {
  return softLimit('open files') ?? Number.POSITIVE_INFINITY;
}

/** The highest `maxclients` that the limit allows. */
export function mostClients(): number {
  return openFileLimit() - RESERVED_FILES;
}

/** Redis's error if `maxclients` cannot be this high, otherwise undefined. */
export function maxClientsRefusal(maxClients: number): string | undefined {
  const most = mostClients();
  if (maxClients <= most) return undefined;
  return (
    'The operating system is not able to handle the specified number of clients, ' +
    `try with ${most}`
  );
}

/** Keeps connections from using the last file descriptors, whatever is using the others. */
export class SpareFiles {
  private hasWarned = false;

  constructor(
    private readonly log: Log,
    private readonly limit = openFileLimit(),
  ) {}

  /**
   * Whether a connection got one of the last descriptors and must be rejected. The system assigns
   * the lowest free number, so the number shows how many are in use.
   */
  isTouchedBy(descriptor: number): boolean {
    const isLast = descriptor >= this.limit - SPARE_FILES;
    if (isLast && !this.hasWarned) {
      this.log.warning(
        `Connections are refused: the limit of ${this.limit} open files is nearly reached. Raise it ` +
          "with 'ulimit -n', or lower maxclients.",
      );
    }
    // Warn again only after usage has dropped well below the limit.
    if (isLast || descriptor < this.limit - 2 * SPARE_FILES) this.hasWarned = isLast;
    return isLast;
  }
}
