/** The form fields for one new element, which both "New key" and "Add" need. */
import { el, input } from '../dom.js';
import { button, focusFirstField, labelled, textArea } from './forms.js';

/**
 * @param {string} type a reply of TYPE
 * @returns {{ elements: HTMLElement[], read(): Record<string, unknown> }}
 */
export function elementFields(type) {
  if (type === 'stream') return entryFields();
  const isJson = type === 'ReJSON-RL';
  const value = textArea(isJson ? '{}' : '', isJson || type === 'string' ? 4 : 1);
  const valueLabel = isJson ? 'JSON' : type.endsWith('set') ? 'Member' : 'Value';
  const elements = [labelled(valueLabel, value)];
  /** @type {Record<string, HTMLInputElement>} */
  const others = {};
  if (type === 'hash') {
    others['field'] = input({ required: true });
    elements.unshift(labelled('Field', others['field']));
  } else if (type === 'zset') {
    others['score'] = input({ required: true, size: 10 });
    elements.push(labelled('Score', others['score']));
  }
  const read = () => ({
    value: value.value,
    ...Object.fromEntries(Object.entries(others).map(([name, field]) => [name, field.value])),
  });
  return { elements, read };
}

/** The fields of a stream entry. A further pair that is left empty is ignored. */
function entryFields() {
  const list = el('div', { class: 'entry-fields' });
  /** @type {[HTMLInputElement, HTMLTextAreaElement][]} */
  const pairs = [];
  const addPair = () => {
    const [field, value] = [input({ required: pairs.length === 0 }), textArea()];
    pairs.push([field, value]);
    return list.appendChild(
      el('div', { class: 'bar' }, labelled('Field', field), labelled('Value', value)),
    );
  };
  addPair();
  const read = () => ({
    entry: pairs.flatMap(([{ value: field }, { value }]) => (field || value ? [field, value] : [])),
  });
  return { elements: [list, button('Another field', () => focusFirstField(addPair()))], read };
}
