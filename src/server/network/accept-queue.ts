/**
 * The kernel's queue of connections that wait to be accepted. Who finds it full is not told, and tries
 * again after a second. Node.js accepts slower than Redis does, so the queue is as long as the system allows.
 *
 * Linux counts overflows, but for all programs together. After an overflow of ours, a whole queue of
 * connections is accepted without a rest: only then is the counter looked at.
 */
import { readFileSync } from 'node:fs';
import type { Log } from '../api/log.js';
import type { DirectiveValues } from '../config/directives/index.js';
import { LogThrottle } from '../log-throttle.js';

export const SOMAXCONN = '/proc/sys/net/core/somaxconn';
/** Each system cuts it down to its own limit. */
export const LONGEST_BACKLOG = 0x7fffffff;

/** How many connections the system lets wait. */
export function waitingConnections(read = readSystemFile): number {
  return Number(read(SOMAXCONN)) || Number.POSITIVE_INFINITY;
}

/** `tcp-backlog` is the least that is wanted. @returns Redis's warning, if the system allows less */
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
  /** Connections since the last rest, or the last look at the counter. */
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
      `More than ${this.limit} connections came at once, which is the system's limit: some clients ` +
      `had to wait a second or more. Raise ${SOMAXCONN}, and restart.`;
    if (this.overflows > before && this.throttle.allows(text)) this.log.warning(text);
  }

  /** No connection between two calls is a rest. */
  cron(): void {
    if (this.isResting) this.inARow = 0;
    this.isResting = true;
  }

  private readOverflows(): number {
    const [names = '', counts = ''] = this.read('/proc/net/netstat').match(/^TcpExt:.*/gm) ?? [];
    return Number(counts.split(' ')[names.split(' ').indexOf('ListenOverflows')] ?? 0);
  }
}

/** @returns '' where the system has no such file */
function readSystemFile(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}
