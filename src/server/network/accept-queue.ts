/**
 * Watches the kernel's accept queue (the listen backlog). A client that finds it full gets no error
 * and retries after a second. Node.js accepts more slowly than Redis, so the backlog is set to the
 * system's maximum.
 *
 * Linux counts overflows only system-wide. An overflow of this server's queue is followed by a full
 * queue of connections accepted back to back, so the counter is read only after such a burst.
 */

import { LogThrottle } from '../../platform/log-throttle.js';
import { readSystemFile } from '../../platform/system-file.js';
import type { Log } from '../api/log.js';
import type { DirectiveValues } from '../config/directives/index.js';

export const SOMAXCONN = '/proc/sys/net/core/somaxconn';

/** Each system clamps this to its own limit, but macOS can first cut it to a signed 16-bit number. */
export function longestBacklog(platform = process.platform): number {
  return platform === 'darwin' ? 0x7fff : 0x7fffffff;
}

/** The system's limit on the backlog. */
export function waitingConnections(read = readSystemFile): number {
  return Number(read(SOMAXCONN)) || Number.POSITIVE_INFINITY;
}

/** `tcp-backlog` is treated as a minimum. @returns Redis's warning if the system allows less */
export function backlogAdvice(values: DirectiveValues, most: number): string | undefined {
  const backlog = values['tcp-backlog'];
  if (most >= backlog) return undefined;
  return (
    `The TCP backlog setting of ${backlog} cannot be enforced because ${SOMAXCONN} is set to the ` +
    `lower value of ${most}.`
  );
}

export class AcceptQueueWatch {
  private readonly limit: number;
  private readonly throttle = new LogThrottle();
  private overflows: number;
  /** Connections accepted since the last idle period or the last read of the counter. */
  private inARow = 0;
  private isResting = true;

  constructor(
    private readonly log: Log,
    private readonly read = readSystemFile,
  ) {
    this.limit = waitingConnections(read);
    this.overflows = this.readOverflows();
  }

  accepted(): void {
    this.isResting = false;
    if (++this.inARow < this.limit) return;
    this.inARow = 0;
    const before = this.overflows;
    this.overflows = this.readOverflows();
    const text =
      `More than ${this.limit} connections arrived at once, which is the system's limit: some clients ` +
      `had to wait a second or more. Raise ${SOMAXCONN}, and restart.`;
    if (this.overflows > before && this.throttle.allows(text)) this.log.warning(text);
  }

  /** A cron interval without a new connection counts as an idle period. */
  cron(): void {
    if (this.isResting) this.inARow = 0;
    this.isResting = true;
  }

  private readOverflows(): number {
    const [names = '', counts = ''] = this.read('/proc/net/netstat').match(/^TcpExt:.*/gm) ?? [];
    return Number(counts.split(' ')[names.split(' ').indexOf('ListenOverflows')] ?? 0);
  }
}
