/**
 * The server-side cache of resumable TLS sessions, by session ID.
 *
 * Most clients use a session ticket instead: they store the encrypted session themselves, which
 * costs the server no memory. This cache serves clients that send an ID and request no ticket. Only
 * TLS 1.2 and older do that, so TLS 1.3 sessions are not stored.
 *
 * Invariant: at most `maxSessions` entries (0 for no limit), none older than `timeoutMs`. The
 * oldest is evicted first.
 */
import type { Clock } from '../../api/clock.js';

interface Session {
  readonly bytes: Buffer;
  readonly endsMs: number;
}

/**
 * A session is ASN.1: SEQUENCE { INTEGER 1, INTEGER version, … }, with a two-byte version. For TLS
 * 1.3, these bytes follow the sequence's length (1 to 3 bytes).
 */
const TLS13_MARK = Buffer.from([2, 1, 1, 2, 2, 3, 4]);
const MARK_END_MAX = 12;

export class SessionCache {
  private readonly sessions = new Map<string, Session>();

  constructor(
    private readonly clock: Clock,
    private readonly maxSessions: number,
    private readonly timeoutMs: number,
  ) {}

  get size(): number {
    return this.sessions.size;
  }

  add(id: Buffer, bytes: Buffer): void {
    if (bytes.subarray(0, MARK_END_MAX).includes(TLS13_MARK)) return;
    const now = this.clock.monotonicNow();
    this.sessions.set(id.toString('latin1'), { bytes, endsMs: now + this.timeoutMs });
    for (const [oldest, { endsMs }] of this.sessions) {
      const isTooMany = this.maxSessions > 0 && this.sessions.size > this.maxSessions;
      if (endsMs > now && !isTooMany) break;
      this.sessions.delete(oldest);
    }
  }

  find(id: Buffer): Buffer | undefined {
    const session = this.sessions.get(id.toString('latin1'));
    return session !== undefined && session.endsMs > this.clock.monotonicNow()
      ? session.bytes
      : undefined;
  }
}
