/**
 * The ACL log: denied commands and failed logins. Similar denials at most a minute apart share one
 * entry with a count, so that a client that keeps retrying does not push out all other entries.
 */
import type { AclLogEntry, DenialContext, DenialReason } from '../api/acl.js';
import type { Clock } from '../api/clock.js';

/** Denials further apart than this are not grouped. */
const GROUPING_MS = 60_000;
/** The number of newest entries searched for a similar one. */
const SIMILAR_AMONG = 10;

/** One denied command or failed login. */
export interface Denial {
  readonly reason: DenialReason;
  readonly context: DenialContext;
  readonly object: string;
  readonly username: string;
  readonly clientInfo: string;
}

type Entry = { -readonly [Field in keyof AclLogEntry]: AclLogEntry[Field] };

export class AclLog {
  /** Newest first. */
  private entries: Entry[] = [];
  private nextId = 0;

  /** @param maxLength returns `acllog-max-len` */
  constructor(private readonly maxLength: () => number) {}

  all(): readonly AclLogEntry[] {
    return this.entries;
  }

  clear(): void {
    this.entries = [];
  }

  add(denial: Denial, clock: Pick<Clock, 'now' | 'monotonicNow'>): void {
    const { entries } = this;
    const dateMs = clock.now();
    const nowMs = clock.monotonicNow();
    const at = entries.findIndex(
      (entry, i) => i < SIMILAR_AMONG && isSimilar(entry, denial, nowMs),
    );
    const [found] = at < 0 ? [] : entries.splice(at, 1);
    if (found !== undefined) {
      found.count++;
      found.clientInfo = denial.clientInfo;
      found.updatedMs = dateMs;
      found.lastSeenMs = nowMs;
      entries.unshift(found);
      return;
    }
    entries.unshift({
      ...denial,
      count: 1,
      id: this.nextId++,
      createdMs: dateMs,
      updatedMs: dateMs,
      lastSeenMs: nowMs,
    });
    const limit = this.maxLength();
    if (entries.length > limit) entries.length = limit;
  }
}

function isSimilar(entry: Entry, denial: Denial, nowMs: number): boolean {
  return (
    entry.reason === denial.reason &&
    entry.context === denial.context &&
    nowMs - entry.lastSeenMs <= GROUPING_MS &&
    entry.object === denial.object &&
    entry.username === denial.username
  );
}
