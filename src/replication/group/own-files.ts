/**
 * Rules 10 and 11: how far an intact member may acknowledge, and when its files get the mark that lets it trust
 * them after a restart. For a master, releasing output is acknowledging.
 *
 *     the member          acknowledges          has a mark
 *     is durable          what it has fsynced   from before its first acknowledgment
 *     is not durable      what it has applied   from a clean shutdown to its next acknowledgment
 */
import type { Mark } from '../../formats/group-file.js';
import type { GroupRecord } from '../../formats/group-record.js';
import { elects } from '../../server/config/types/group.js';
import type { MemberParts } from './parts.js';
import type { OwnState } from './state/own-state.js';
import { isAhead, type Position } from './state/position.js';

/** The limit of a member that may acknowledge nothing. */
export const NO_OFFSET = -1;

const REPLACED = "The AOF's files have been deleted or replaced. BGREWRITEAOF writes them again";

export class OwnFiles {
  /** What the files must reach before they get a mark: all that was acknowledged, or that made the member intact. */
  private owed: Position | undefined = undefined;
  private cronUs: number;
  /** Whether `appendonly` has been off, and the AOF has not been complete since. */
  private hadNoAof = false;

  constructor(
    private readonly parts: Pick<MemberParts, 'clock' | 'config' | 'persistence'>,
    private readonly own: OwnState,
  ) {
    this.cronUs = parts.clock.micros();
  }

  /** Whether it acknowledges only what it has fsynced. One that turns its AOF on serves as before until that is complete. */
  get isDurable(): boolean {
    const { config, persistence } = this.parts;
    const { state, writer } = persistence.appendOnly.file;
    return config.values.appendonly && writer.overlapsFsync && (state === 'on' || !this.hadNoAof);
  }

  /** The greatest offset that it may acknowledge in its term. All changes so far must have been propagated. */
  limit(): number {
    const { own } = this;
    const position = own.position!;
    if (!this.isDurable) {
      this.owed = position;
      return own.setMark(undefined) ? position.offset : NO_OFFSET;
    }
    const isMarked = own.mark?.file === 'aof' && own.mark.position.term === position.term;
    if (!isMarked) this.owed ??= position;
    const fsynced = this.fsynced(position);
    if (fsynced === undefined) return NO_OFFSET;
    // During an fsync, `reach` falls back to the last record. The PINGs that followed it still count.
    if (!isAhead(this.owed, fsynced.reach)) this.owed = fsynced.reach;
    else if (!isMarked) return NO_OFFSET;
    return own.setMark(isMarked ? own.mark : fsynced.mark) ? this.owed!.offset : NO_OFFSET;
  }

  /** The member is no longer intact. */
  forget(): void {
    this.owed = undefined;
  }

  /** At a shutdown, after the last acknowledgment: marks the file that has all of them, if one does. */
  finish(): void {
    const { own } = this;
    const { appendOnly, finalSave } = this.parts.persistence;
    appendOnly.file.sync();
    if (!own.isIntact) return;
    const position = own.position!;
    const files = [this.fsynced(position), markOf('rdb', finalSave.savedGroup)];
    const file = files.find((each) => each && !isAhead(this.owed ?? position, each.reach));
    if (file !== undefined) own.setMark(file.mark);
  }

  /** Called on each run of the cron. A member whose AOF cannot be relied on fails its PING, so that it is replaced. */
  cron(): void {
    const { clock, config, persistence } = this.parts;
    const { file, supervisor } = persistence.appendOnly;
    const timeout = elects(config.values) ? 'synchronous-failover-timeout' : 'synchronous-timeout';
    // If this server has been busy or frozen, the fsync's result may be waiting to be read.
    const isHung = file.writer.syncBeganUs < this.cronUs - config.values[timeout] * 1000;
    this.cronUs = clock.micros();
    this.hadNoAof = !config.values.appendonly || (this.hadNoAof && file.state !== 'on');
    const hung = isHung ? `An fsync has not finished within ${timeout}` : undefined;
    const fault = hung ?? (supervisor.state === 'replaced' ? REPLACED : undefined);
    persistence.diskErrors.setMemberFault(this.isDurable ? fault : undefined);
  }

  /** How far the fsynced part of the AOF reaches in the present term. PINGs and messages need no fsync. */
  private fsynced(position: Position): Reach | undefined {
    const { appendOnly } = this.parts.persistence;
    const { appended, syncedGroup } = appendOnly.file.writer;
    if (syncedGroup?.record.position?.term !== position.term || !appendOnly.isCurrent)
      return undefined;
    if (!appendOnly.file.mayWrite) return undefined;
    return markOf(
      'aof',
      syncedGroup.record,
      syncedGroup.appended === appended ? position : undefined,
    );
  }
}

/** The mark for a file, and the position up to which the file has all writes. */
interface Reach {
  readonly mark: Mark;
  readonly reach: Position;
}

function markOf(
  file: Mark['file'],
  record: GroupRecord | undefined,
  reach?: Position,
): Reach | undefined {
  const position = record?.position;
  return position && { mark: { file, position }, reach: reach ?? position };
}
