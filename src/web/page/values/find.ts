/**
 * The search within a collection. The server searches in short steps, and this file joins them into
 * pages of matches. Each page says whether it covers the whole key.
 */
import type { RequestOf } from '../../contract/routes.js';
import type { ElementPage, ElementsReply } from '../../contract/values.js';
import { ask, bar, input } from '../dom.js';
import { integer, submitButton } from '../parts.js';
import { labelled } from './forms.js';

const MATCHES_PER_PAGE = 100;
const STEPS_PER_PAGE = 100;

/** @returns the search form, and `read`, which loads a page with the submitted search applied */
export function finder(onChange: () => void) {
  let submitted = '';
  const submit = () => {
    submitted = field.value;
    onChange();
  };
  const oninput = () => field.value === '' && submit();
  const field: HTMLInputElement = input({ type: 'search', class: 'wide', oninput });
  const element = bar(submit, labelled('Search in this key', field), submitButton('Search'));
  async function read(request: RequestOf<'elements'>): Promise<ElementsReply> {
    const find = submitted;
    if (find === '') return ask('elements', request);
    let page: ElementPage = { rows: [], next: request.cursor ?? '' };
    for (let steps = 1; ; steps++) {
      const step = await ask('elements', { ...request, find, cursor: page.next });
      if (step.rows === undefined) return step;
      page = { ...page, ...step, rows: [...page.rows, ...step.rows] };
      const hasRoom = page.rows.length < MATCHES_PER_PAGE && steps < STEPS_PER_PAGE;
      if (page.next !== '' && hasRoom && find === submitted && element.isConnected) continue;
      const note = `${summary(page, find, !request.cursor)} ${page.note ?? ''}`;
      return { ...page, length: step.length, note };
    }
  }
  return { element, read };
}

function summary({ next, rows }: ElementPage, find: string, isFirst: boolean): string {
  const matches = `${integer(rows.length)} ${rows.length === 1 ? 'match' : 'matches'} for "${find}"`;
  if (next !== '')
    return `Incomplete: ${matches} in this part of the key. Next continues the search.`;
  return `${matches} in ${isFirst ? 'the whole key' : 'the last part of the key'}.`;
}
