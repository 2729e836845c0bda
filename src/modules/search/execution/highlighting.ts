/**
 * The HIGHLIGHT and SUMMARIZE options of FT.SEARCH. Once a result is loaded, each of its TEXT properties is
 * replaced by an excerpt (../text/excerpts.ts).
 */
import type { Work } from '../../../datastructs/work.js';
import { ReplyError } from '../../../resp/reply-error.js';
import { TextField } from '../indexing/fields.js';
import type { WordTest } from '../query/matched-words.js';
import type { Plan } from '../query/plan.js';
import { excerpt, type Summary } from '../text/excerpts.js';
import { JsonMatches, textOf, type Value } from '../value.js';
import { noSuchProperty, type Request, type Wanted } from './request.js';

export class Highlighter {
  private highlight: { fields?: string[]; tags: string[] } | undefined = undefined;
  private summary: (Summary & { fields?: string[] }) | undefined = undefined;

  constructor(private readonly request: Request) {}

  /** Whether the command has either option. */
  get isActive(): boolean {
    return this.highlight !== undefined || this.summary !== undefined;
  }

  parseHighlight(): void {
    const { tokens } = this.request;
    this.highlight = { tags: ['<b>', '</b>'] };
    const { highlight } = this;
    tokens.options({
      FIELDS: () => (highlight.fields = tokens.texts()),
      TAGS: () => (highlight.tags = tokens.texts(2)),
    });
  }

  parseSummary(): void {
    const { tokens } = this.request;
    this.summary = { fragments: 3, words: 20, separator: '... ' };
    const { summary } = this;
    tokens.options({
      FIELDS: () => (summary.fields = tokens.texts()),
      FRAGS: () => (summary.fragments = tokens.integer(1)),
      LEN: () => (summary.words = tokens.integer(1)),
      SEPARATOR: () => (summary.separator = tokens.text()),
    });
  }

  /** @param wanted the properties of RETURN @throws ReplyError unless the options fit the index */
  check(wanted: readonly Wanted[] | undefined): void {
    const { index } = this.request;
    if (this.isActive && index.definition.options.has('NOHL')) {
      throw new ReplyError(
        'Cannot use highlight/summarize because NOOFFSETS was specified at index level',
      );
    }
    for (const name of [this.highlight, this.summary].flatMap((style) => style?.fields ?? [])) {
      const isKnown =
        index.fields.some(({ spec }) => spec.name === name || spec.path === name) ||
        wanted?.some((each) => each.name === name);
      if (!isKnown) throw noSuchProperty(name);
    }
  }

  *mark(
    { index, budget }: Plan,
    words: WordTest,
    content: Map<string, Value>,
    language: string,
  ): Work {
    for (const [name, value] of content) {
      const text = value instanceof JsonMatches ? value.text : textOf(value);
      if (
        !index.fields.some(
          (field) =>
            field instanceof TextField && [field.spec.name, field.spec.path].includes(name),
        )
      )
        continue;
      const applying = <T extends { fields?: string[] }>(style?: T) =>
        style?.fields?.includes(name) === false ? undefined : style;
      content.set(
        name,
        yield* excerpt(
          text,
          words,
          { tags: applying(this.highlight)?.tags, summary: applying(this.summary), language },
          budget,
        ),
      );
    }
  }
}
