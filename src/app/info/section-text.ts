/**
 * Renders one section of INFO. Most values are unchanged since the last call, and most others keep
 * their length. So the section's bytes are kept, and such values are overwritten in place.
 */
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import type { InfoContext, InfoLines, InfoSection } from './context.js';

interface Line {
  readonly name: string;
  value: unknown;
  text: string;
  /** The position of `text` in the section's bytes. */
  start: number;
  end: number;
}

export class SectionText implements InfoLines {
  private readonly heading: string;
  private readonly lines: Line[] = [];
  /** The number of lines that this call has added so far. */
  private count = 0;
  /** Each is undefined while it is out of date. */
  private bytes: Buffer | undefined = undefined;
  private whole: string | undefined = undefined;

  constructor(private readonly section: InfoSection) {
    const { name, title = name[0]!.toUpperCase() + name.slice(1) } = section;
    this.heading = `# ${title}\r\n`;
  }

  render(context: InfoContext): string {
    this.count = 0;
    this.section.write(this, context);
    if (this.count < this.lines.length) {
      this.lines.length = this.count;
      this.bytes = this.whole = undefined;
    }
    this.bytes ??= this.encode();
    this.whole ??= this.bytes.toString();
    return this.whole;
  }

  add<Value extends string | number>(
    name: string,
    value: Value,
    format?: (value: Value) => string,
  ): void {
    const line = this.lines[this.count++];
    if (line === undefined || line.name !== name || line.value !== value)
      this.change(line, name, value, format === undefined ? `${value}` : format(value));
  }

  private change(line: Line | undefined, name: string, value: unknown, text: string): void {
    this.whole = undefined;
    if (line?.name !== name) {
      this.lines[this.count - 1] = { name, value, text, start: 0, end: 0 };
      this.bytes = undefined;
      return;
    }
    line.value = value;
    line.text = text;
    if (this.bytes !== undefined && !overwrite(this.bytes, line)) this.bytes = undefined;
  }

  private encode(): Buffer {
    let whole = this.heading;
    let at = whole.length;
    for (const line of this.lines) {
      whole += `${line.name}:${line.text}\r\n`;
      line.start = at + Buffer.byteLength(line.name) + 1;
      line.end = line.start + Buffer.byteLength(line.text);
      at = line.end + 2;
    }
    return ownBytes(Buffer.from(whole));
  }
}

/** @returns false unless the text is ASCII, and as long as the one that it replaces */
function overwrite(bytes: Buffer, { end, start, text }: Line): boolean {
  if (text.length !== end - start) return false;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f) return false;
    bytes[start + i] = code;
  }
  return true;
}

export function fixed2(n: number): string {
  return n.toFixed(2);
}
