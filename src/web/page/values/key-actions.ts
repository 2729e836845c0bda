/** The buttons that act on a whole key of any type: refresh, rename, TTL and delete. */
import type { Shown } from '../../contract/common.js';
import { act, el, input } from '../dom.js';
import {
  button,
  type Editing,
  errorLine,
  focusFirstField,
  form,
  labelled,
  ttlForm,
} from './forms.js';

const ZERO = '(integer) 0';

/** @param extras follow the buttons */
export function keyActions(editing: Editing, name: Shown, refresh: () => void, extras: Node[]) {
  const { db, failed, key, mayWrite } = editing;
  const below = el('div');
  const { attempt, element: error } = errorLine(failed);
  /** @param words the arguments after the key */
  const send = async (command: string, ...words: string[]) => {
    const reply = await act('command', { db, words: [command, { key }, ...words] });
    if (reply.isError) throw new Error(reply.text);
    return reply.text;
  };
  const expire = async (seconds: string | null) => {
    const reply = await (seconds === null ? send('PERSIST') : send('EXPIRE', seconds));
    // PERSIST also replies 0 for a key without a TTL.
    if (reply === ZERO && (seconds !== null || (await send('EXISTS')) === ZERO))
      throw new Error('This key has expired or was deleted. Nothing was changed.');
    below.replaceChildren();
    editing.onChanged();
  };
  const remove = async () => {
    if (!confirm('Delete this key?')) return;
    await send('UNLINK');
    editing.onGone();
  };
  const opener = (text: string, create: () => HTMLElement): HTMLElement => {
    const element = button(text, () => {
      const cancel = button('Cancel', () => {
        below.replaceChildren();
        element.focus();
      });
      const opened = create();
      opened.lastChild?.before(cancel);
      below.replaceChildren(opened);
      focusFirstField(below);
    });
    return element;
  };
  const changes = [
    opener('Rename key', () => renameForm(editing, name)),
    opener('Edit TTL', () => ttlForm(failed, 'TTL (seconds)', expire)),
    button('Delete key', () => attempt(remove), { class: 'error' }),
  ];
  const buttons = [button('Refresh', refresh), ...(mayWrite ? changes : [])];
  return el('div', {}, el('div', { class: 'bar' }, ...buttons, ...extras, error), below);
}

function renameForm(editing: Editing, name: Shown) {
  const { db, key } = editing;
  // An input cannot hold binary data or line breaks.
  const value = typeof name === 'string' && !/[\r\n]/.test(name) ? name : '';
  const field = input({ value, required: true, class: 'wide' });
  const rename = async () =>
    editing.onRenamed((await act('rename', { db, key, name: field.value })).key);
  return form(editing.failed, 'Rename', rename, [labelled('New name', field)]);
}
