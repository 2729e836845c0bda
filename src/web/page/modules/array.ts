/** The view of an array: its used indexes and their values, a page at a time. */
import { ask, bar, el, input, table } from '../dom.js';
import { facts, integer, pagedRegion, submitButton } from '../parts.js';
import type { Editing } from '../values/forms.js';
import { previewCell } from '../values/rows.js';

export async function arrayView(chosen: Editing) {
  const { db, failed, key } = chosen;
  const summary = el('div');
  // A number field would round an index above 2^53.
  const start = input({ inputMode: 'numeric', pattern: '\\d{1,20}', placeholder: '0' });
  const pages = pagedRegion(failed, 'Elements');
  const list = (first: string) =>
    pages.show(async (cursor) => {
      const page = await ask('array', { db, key, cursor: cursor || first });
      summary.replaceChildren(
        facts(
          ['Elements', integer(page.count)],
          ['Length (highest index + 1)', integer(page.length)],
        ),
      );
      const rows = page.elements.map(({ index, value }) => [
        el('code', {}, index),
        previewCell(chosen, { type: 'array', index }, value),
      ]);
      const elements = table(
        [
          ['Index', ''],
          ['Value', ''],
        ],
        rows,
        'There are no elements from this index on.',
      );
      return { content: [elements], next: page.next };
    });
  await list('');
  return [
    summary,
    bar(() => list(start.value), el('label', {}, 'From index', start), submitButton('Go')),
    pages.element,
  ];
}
