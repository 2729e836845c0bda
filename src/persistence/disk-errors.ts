/**
 * Refuses writes with MISCONF while they cannot be persisted: the last BGSAVE failed, or the AOF
 * cannot be written or fsynced. This makes the problem visible instead of losing data silently.
 * A replica without any AOF refuses nothing, so that it still acknowledges, and can be promoted.
 *
 * The persistence components call `update` when their state may have changed. While there is no
 * error, ServerGate.DiskFailing is clear and commands are not checked.
 * Source: `writeCommandsDeniedByDiskError` in Redis 7.2's server.c.
 */
import { type DiskGate, type Gate, ServerGate } from '../server/execution/gate.js';

export interface DiskErrorsParts {
  readonly gate: Gate;
  /**
   * Whether the last BGSAVE failed, there are save points, and `stop-writes-on-bgsave-error` is
   * set.
   */
  snapshotFailed(): boolean;
  /** The system error text if the AOF cannot be written. */
  appendFailure(): string | undefined;
  /** Why no AOF gets the writes, if that counts as an error. */
  whyUnlogged(): string | undefined;
  isReplica(): boolean;
}

const SNAPSHOT_FAILED =
  "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. " +
  'Commands that may modify the data set are disabled, because this instance is configured to report ' +
  'errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check ' +
  'the Redis logs for details about the RDB error.';

export class DiskErrors implements DiskGate {
  /** The error reply for writes, or undefined if they are allowed. */
  refusal: string | undefined = undefined;

  private memberFault: string | undefined = undefined;

  constructor(private readonly parts: DiskErrorsParts) {}

  update(): void {
    this.refusal = this.error(!this.parts.isReplica());
    this.parts.gate.set(ServerGate.DiskFailing, this.refusal !== undefined);
  }

  /** Why a durable member of a synchronous group cannot rely on its AOF, although no call has failed. */
  setMemberFault(why: string | undefined): void {
    if (why === this.memberFault) return;
    this.memberFault = why;
    this.update();
  }

  /** The error that a master would reply, for the health check. */
  get fault(): string | undefined {
    return this.error(true);
  }

  private error(isMaster: boolean): string | undefined {
    const { appendFailure, snapshotFailed, whyUnlogged } = this.parts;
    if (snapshotFailed()) return SNAPSHOT_FAILED;
    const why = appendFailure() ?? this.memberFault ?? (isMaster ? whyUnlogged() : undefined);
    return why === undefined ? undefined : `MISCONF Errors writing to the AOF file: ${why}`;
  }
}
