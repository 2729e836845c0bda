/** The form fields for one new element, which both "New key" and "Add" need. */
import type { NewElement } from '../../contract/values.js';
import { el, input } from '../dom.js';
import { button, focusFirstField, labelled, textArea } from './forms.js';

/** @param type a reply of TYPE */
export function elementFields(type: string): { elements: HTMLElement[]; read(): NewElement } {
  if (type === 'stream') return entryFields();
  const isJson = type === 'ReJSON-RL';
  const value = textArea(isJson ? '{}' : '', isJson || type === 'string' ? 4 : 1);
  const valueLabel = isJson ? 'JSON' : type.endsWith('set') ? 'Member' : 'Value';
  const elements = [labelled(valueLabel, value)];
  const field = type === 'hash' ? input({ required: true }) : undefined;
  const score = type === 'zset' ? input({ required: true, size: 10 }) : undefined;
  if (field) elements.unshift(labelled('Field', field));
  if (score) elements.push(labelled('Score', score));
  const read = (): NewElement => ({ value: value.value, field: field?.value, score: score?.value });
  return { elements, read };
}

/** The fields of a stream entry. A further pair that is left empty is ignored. */
function entryFields() {
  const list = el('div', { class: 'entry-fields' });
  const pairs: [HTMLInputElement, HTMLTextAreaElement][] = [];
  const addPair = () => {
    const [field, value] = [input({ required: pairs.length === 0 }), textArea()];
    pairs.push([field, value]);
    return list.appendChild(
      el('div', { class: 'bar' }, labelled('Field', field), labelled('Value', value)),
    );
  };
  addPair();
  const read = (): NewElement => ({
    entry: pairs.flatMap(([{ value: field }, { value }]) => (field || value ? [field, value] : [])),
  });
  return { elements: [list, button('Another field', () => focusFirstField(addPair()))], read };
}
