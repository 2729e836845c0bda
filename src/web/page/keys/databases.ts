/** The databases that hold keys, as buttons that select one. */
import { ask, el } from '../dom.js';
import { type Content, integer } from '../parts.js';
import { button } from '../values/forms.js';

export async function databaseButtons(
  current: string,
  choose: (db: string) => void,
): Promise<Content> {
  // A user who may not run INFO can still browse, so a failure is only a remark.
  const { counts, problems } = await ask('databases').catch((error: Error) => ({
    counts: {},
    problems: [error.message],
  }));
  const isWhole = problems.length === 0;
  const buttons = Object.entries<number>(counts).map(([db, count]) =>
    button(`db${db} (${isWhole ? '' : '≥ '}${integer(count)})`, () => choose(db), {
      class: 'inline',
      'aria-pressed': db === current,
    }),
  );
  const remark = buttons.length > 0 ? 'and possibly others' : 'unknown';
  return [
    el('span', {}, 'Databases with keys:', isWhole && buttons.length === 0 && ' none'),
    ...buttons,
    !isWhole && el('span', { title: problems.join('\n') }, remark),
  ];
}
