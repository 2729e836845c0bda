/**
 * Records the replication ID and offset in the AOF, as annotations, so that a restart does not
 * force a full sync. Redis 7.0 and later skip these lines.
 *
 *     #HISTORY:<id>\r\n              once per file, and when the replication ID changes
 *     *3\r\n$3\r\nSET\r\n …          the commands of one turn
 *     #AT:<offset>:<database>\r\n    the replication offset after them
 *
 * A position is valid only if no command follows it in the AOF. The offset cannot be computed from
 * the commands, because the replication stream also contains PINGs.
 */

/** A replication position: ID, offset and selected database. */
export interface AofPosition {
  readonly id: string;
  /** The replication offset. */
  readonly offset: number;
  /** The selected database of the replication stream. */
  readonly db: number;
}

const NOWHERE = -1;

export class PositionWriter {
  private id = '';
  private offset = NOWHERE;
  private sequence = NOWHERE;

  /** Called when a new file starts. */
  reset(): void {
    this.id = '';
    this.offset = NOWHERE;
  }

  /**
   * @param sequence the number of commands propagated so far
   * @returns the annotation lines, or '' if the file already ends with this position
   */
  note({ db, id, offset }: AofPosition, sequence: number): string {
    const isSame = id === this.id;
    if (isSame && offset === this.offset && sequence === this.sequence) return '';
    this.sequence = sequence;
    const history = isSame ? '' : `#HISTORY:${id}\r\n`;
    this.id = id;
    this.offset = offset;
    return `${history}#AT:${offset}:${db}\r\n`;
  }
}

const HISTORY = /^#HISTORY:([0-9a-f]{40})\r\n$/;
const AT = /^#AT:(\d{1,16}):(\d{1,9})\r\n$/;

export class PositionReader {
  private id = '';
  private db = 0;
  private offset = NOWHERE;
  /** File offset of the last position annotation in the current file. */
  private readAt = NOWHERE;

  /** The position at the end of what has been read, if it is recorded. */
  get position(): AofPosition | undefined {
    const { db, id, offset } = this;
    return offset === NOWHERE || id === '' ? undefined : { db, id, offset };
  }

  /** Processes an annotation. @param at its file offset */
  take(line: string, at: number): void {
    const history = HISTORY.exec(line);
    if (history !== null) {
      this.id = history[1]!;
      return;
    }
    const position = AT.exec(line);
    if (position === null) return;
    this.offset = Number(position[1]);
    this.db = Number(position[2]);
    this.readAt = at;
  }

  /**
   * Called at the end of a file. @param lastCommandAt the offset of its last command, negative if
   * it has none
   */
  endFile(lastCommandAt: number): void {
    if (lastCommandAt > this.readAt) this.offset = NOWHERE;
    this.readAt = NOWHERE;
  }
}
