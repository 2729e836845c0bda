/**
 * Renders one section of INFO. Most lines are unchanged since the last call, so their text is
 * cached.
 */
import type { InfoContext, InfoLine, InfoSection } from './context.js';

export class SectionText {
  private readonly heading: string;
  /** The lines of the last call, the text of each, and the text of the section. */
  private readonly lines: InfoLine[] = [];
  private readonly texts: string[] = [];
  private whole: string | undefined = undefined;

  constructor(private readonly section: InfoSection) {
    const { name, title = name[0]!.toUpperCase() + name.slice(1) } = section;
    this.heading = `# ${title}\r\n`;
  }

  render(context: InfoContext): string {
    const { lines, texts } = this;
    let count = 0;
    for (const line of this.section.lines(context)) {
      const last = lines[count];
      if (last === undefined || last[0] !== line[0] || last[1] !== line[1]) {
        lines[count] = line;
        // `join` makes a flat string. `+` would make a rope that each reader has to traverse.
        texts[count] = [line[0], ':', line[1], '\r\n'].join('');
        this.whole = undefined;
      }
      count++;
    }
    if (count < lines.length) {
      lines.length = texts.length = count;
      this.whole = undefined;
    }
    this.whole ??= this.heading + texts.join('');
    return this.whole;
  }
}
