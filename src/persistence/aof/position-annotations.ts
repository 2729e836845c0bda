/**
 * Where the log's data are in a history that replicas share, as annotations: so that a restart costs nobody
 * a full synchronization.
 *
 *     #HISTORY:<id>\r\n              once in a file, and when it is another
 *     *3\r\n$3\r\nSET\r\n …          the commands of a turn
 *     #AT:<offset>:<database>\r\n    the data contain so many bytes of the stream now
 *
 * The place counts only at the end of the log: no command may stand behind it. PINGs are in the stream and
 * in no log, so an offset can't be reckoned from commands. Redis skips these lines from 7.0 on.
 */

/** A place in a history. */
export interface AofPosition {
  readonly id: string;
  /** Bytes of the stream that the data have behind them. */
  readonly offset: number;
  /** The database that the stream's next command is for. */
  readonly db: number;
}

const NOWHERE = -1;

export class PlaceWriter {
  private id = '';
  private offset = NOWHERE;
  private sequence = NOWHERE;

  /** Another file begins. */
  reset(): void {
    this.id = '';
    this.offset = NOWHERE;
  }

  /**
   * @param sequence how many commands there were so far
   * @returns the lines that say so; '': the file ends with them already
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

export class PlaceReader {
  private id = '';
  private db = 0;
  private offset = NOWHERE;
  /** Where the last place stands in the file that is read. */
  private readAt = NOWHERE;

  /** The place of all that was read so far, if it is said. */
  get place(): AofPosition | undefined {
    const { db, id, offset } = this;
    return offset === NOWHERE || id === '' ? undefined : { db, id, offset };
  }

  /** Takes an annotation. @param at where it stands in the file */
  take(line: string, at: number): void {
    const history = HISTORY.exec(line);
    if (history !== null) {
      this.id = history[1]!;
      return;
    }
    const place = AT.exec(line);
    if (place === null) return;
    this.offset = Number(place[1]);
    this.db = Number(place[2]);
    this.readAt = at;
  }

  /** A file was read. @param lastCommandAt where its last command begins; negative: it has none */
  endFile(lastCommandAt: number): void {
    if (lastCommandAt > this.readAt) this.offset = NOWHERE;
    this.readAt = NOWHERE;
  }
}
