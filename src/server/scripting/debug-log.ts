/**
 * The output of a debugging session: buffered lines, sent together as an array of simple strings.
 *
 *     <redis> GET x                         a script's command, and its formatted reply:
 *     <reply> "text" | 5 | NULL | ["a",1]
 *
 * Long lines are truncated; the debugger's `maxlen` command changes the limit. Strings are latin1.
 */
import { quoteBytes } from '../../text/quote.js';

const MAX_LENGTH = 256;
/** The lowest limit for `maxlen`: shorter lines would be useless. */
const MIN_LENGTH = 60;
/** The number of a command's arguments that are shown. */
const MAX_ARGS = 10;
const HINT = "<hint> The above reply was trimmed. Use 'maxlen 0' to disable trimming.";

const ERROR = 45; // -

export class DebugLog {
  private lines: string[] = [];
  /** 0 disables truncation. */
  private maxLength = MAX_LENGTH;
  private isHinted = false;

  constructor(private readonly send: (bytes: Buffer) => void) {}

  add(line: string): void {
    this.lines.push(line);
  }

  /** Adds a line, truncated to `maxLength`. */
  addTruncated(line: string): void {
    if (this.maxLength === 0 || line.length <= this.maxLength) {
      this.add(line);
      return;
    }
    this.add(`${line.slice(0, this.maxLength)} ...`);
    if (this.isHinted) return;
    this.isHinted = true;
    this.add(HINT);
  }

  addCommand(words: readonly string[]): void {
    const shown = words.slice(0, MAX_ARGS).map((word) => ` ${word}`);
    const more = words.length > MAX_ARGS ? ` ... (${words.length - MAX_ARGS - 1} more)` : '';
    this.add(`<redis>${shown.join('')}${more}`);
  }

  addReply(reply: Buffer): void {
    if (reply[0] === ERROR) this.add(`<error> ${reply.toString('latin1').trimEnd()}`);
    this.addTruncated(`<reply> ${new ReplyText(reply).value()}`);
  }

  /** The `maxlen` command. @param length the new limit; undefined only reports the current one */
  limit(length: number | undefined): void {
    if (length !== undefined) {
      this.isHinted = true;
      this.maxLength = length === 0 ? 0 : Math.max(length, MIN_LENGTH);
    }
    this.add(
      this.maxLength === 0
        ? '<value> replies are unlimited.'
        : `<value> replies are truncated at ${this.maxLength} bytes.`,
    );
  }

  /** Sends the buffered lines, or an empty array if there are none. */
  flush(): void {
    const lines = this.lines.map((line) => `+${line.replace(/[\r\n]/g, ' ')}\r\n`);
    this.lines = [];
    this.send(Buffer.from(`*${lines.length}\r\n${lines.join('')}`, 'latin1'));
  }
}

/** Formats a RESP reply in human-readable form. */
class ReplyText {
  private at = 0;

  constructor(private readonly bytes: Buffer) {}

  value(): string {
    const kind = String.fromCharCode(this.bytes[this.at]!);
    switch (kind) {
      case ':':
        return this.line().slice(1);
      case '$':
        return this.bulk();
      case '+':
      case '-':
        return quoted(this.line());
      case '*':
        return this.list('[', ']', ',');
      case '~':
        return this.list('~(', ')', ',');
      case '%':
        return this.map();
      case '_':
        this.line();
        return '(null)';
      case '#':
        return this.line() === '#t' ? '#true' : '#false';
      case ',':
        return `(double) ${this.line().slice(1)}`;
      default:
        return '';
    }
  }

  private line(): string {
    const end = this.bytes.indexOf('\r\n', this.at);
    const line = this.bytes.toString('latin1', this.at, end);
    this.at = end + 2;
    return line;
  }

  private bulk(): string {
    const length = Number(this.line().slice(1));
    if (length < 0) return 'NULL';
    const { at } = this;
    this.at += length + 2;
    return quoteBytes(this.bytes.subarray(at, at + length));
  }

  private list(open: string, close: string, joint: string): string {
    const length = Number(this.line().slice(1));
    if (length < 0) return 'NULL';
    const items = Array.from({ length }, () => this.value());
    return `${open}${items.join(joint)}${close}`;
  }

  private map(): string {
    const length = Number(this.line().slice(1));
    const pairs = Array.from({ length }, () => `${this.value()} => ${this.value()}`);
    return `{${pairs.join(',')}}`;
  }
}

function quoted(text: string): string {
  return quoteBytes(Buffer.from(text, 'latin1'));
}
