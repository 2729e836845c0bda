/** The text of one section of INFO. Most lines say the same as the last time, and are not spelled again. */
import type { InfoContext, InfoLine, InfoSection } from './context.js';

export class SectionText {
  private readonly heading: string;
  /** The lines of the last time, the text of each, and of all. */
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
        // Joined, a string is in one piece; added up, it is a tree that each reader has to walk.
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
