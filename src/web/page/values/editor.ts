/**
 * The form that edits one value. It loads the stored bytes whole, and sends their version with the
 * new value, so it never saves a preview and never overwrites another client's change.
 */
import type { Shown } from '../../contract/common.js';
import type { Ref } from '../../contract/values.js';
import { act, ask, el, input } from '../dom.js';
import * as format from '../format.js';
import { note } from '../parts.js';
import { endDraft } from './drafts.js';
import { button, checkbox, type Editing, form, labelled, textArea } from './forms.js';
import { bytesOf, hexOf } from './hex.js';

const ROWS_MAX = 16;

/** @param latestRef the reference to the same place, if its page has been loaded again since */
export async function editor(
  editing: Editing,
  ref: Ref,
  onCancel: () => void,
  latestRef = (): Ref | undefined => undefined,
) {
  const { db, failed, key } = editing;
  const read = (at: Ref) => ask('content', { db, key, ref: JSON.stringify(at), raw: 1 });
  const { part, version } = await read(ref);
  const score = ref.type === 'zset' ? input({ value: ref.score, required: true }) : undefined;
  const cancel = button('Cancel', onCancel);
  const tooLong = version === undefined && note('A value over 256 KiB cannot be edited here.');
  if (tooLong && !score) return el('div', {}, tooLong, cancel);
  const value = tooLong ? undefined : valueField(ref, part);
  const save = async () => {
    // The reference of a list's element covers its whole page, which another edit may have changed.
    const latest = latestRef();
    const isSame = latest !== undefined && (await read(latest)).version === version;
    const change = { value: value?.read(), score: score?.value };
    await act('edit-value', { db, key, ref: isSame ? latest : ref, version, ...change });
    editing.onChanged();
  };
  const fields = [...(value?.elements ?? [tooLong]), score && labelled('Score', score)];
  const element = form(failed, 'Save', save, fields, [cancel]);
  cancel.addEventListener('click', () => endDraft(element));
  element.classList.add('editor');
  return element;
}

/** A field for text or, for binary values, hex digits. */
function valueField({ type }: Ref, stored: Shown): { elements: (Node | false)[]; read(): Shown } {
  const isJson = type === 'json';
  // A textarea would turn carriage returns into line feeds.
  const isText = typeof stored === 'string' && !stored.includes('\r');
  const text = isText ? (isJson && format.json(stored)) || stored : hexOf(bytesOf(stored));
  const lines = Math.max(text.split('\n').length, Math.ceil(text.length / 80), 2);
  const area = textArea(text, Math.min(lines, ROWS_MAX));
  let isHex = !isText;
  const hex = checkbox('Hex', isHex, (checked) => {
    const converted = checked ? hexOf(bytesOf(area.value)) : textOf(area.value);
    if (converted !== undefined) [area.value, isHex] = [converted, checked];
    (hex.firstChild as HTMLInputElement).checked = isHex;
    hint.hidden = converted !== undefined;
  });
  const hint = note('Only UTF-8 without carriage returns can be edited as text.');
  hint.hidden = isText;
  const label = isJson ? 'JSON' : type.endsWith('set') ? 'Member' : 'Value';
  return {
    elements: [labelled(label, area), hint, !isJson && hex],
    read: () => (isHex ? { hex: area.value.replace(/\s/g, '') } : area.value),
  };
}

/** @returns undefined if a textarea cannot hold the bytes */
function textOf(hex: string): string | undefined {
  try {
    const text = decodeURIComponent(hex.replace(/\s/g, '').replace(/..?/g, '%$&'));
    return text.includes('\r') ? undefined : text;
  } catch {
    return undefined;
  }
}
