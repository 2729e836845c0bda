/** The buttons that act on a whole key of any type: refresh, rename, TTL and delete. */
import { el, input, run } from '../dom.js';
import { act, button, errorLine, focusFirstField, form, labelled, ttlForm } from './forms.js';

/**
 * @param {import('./forms.js').Editing} editing
 * @param {import('./forms.js').Shown} name
 * @param {() => void} refresh
 */
export function keyActions(editing, name, refresh) {
  const { db, failed, key, mayWrite } = editing;
  const below = el('div');
  const { attempt, element: error } = errorLine(failed);
  /** @param {string[]} words the command, and its arguments after the key */
  const send = async (...[command, ...words]) => {
    const reply = await run({ db, words: [command, { key }, ...words] });
    if (reply.isError) throw new Error(reply.text);
  };
  /** @param {string | null} seconds */
  const expire = async (seconds) => {
    await (seconds === null ? send('PERSIST') : send('EXPIRE', seconds));
    below.replaceChildren();
    editing.onChanged();
  };
  const remove = async () => {
    if (!confirm('Delete this key?')) return;
    await send('UNLINK');
    editing.onGone();
  };
  /** @type {(text: string, create: () => HTMLElement) => HTMLElement} */
  const opener = (text, create) => {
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
  return el('div', {}, el('div', { class: 'bar' }, ...buttons, error), below);
}

/**
 * @param {import('./forms.js').Editing} editing
 * @param {import('./forms.js').Shown} name
 */
function renameForm(editing, name) {
  // An input cannot hold binary data or line breaks.
  const value = typeof name === 'string' && !/[\r\n]/.test(name) ? name : '';
  const field = input({ value, required: true, class: 'wide' });
  const rename = async () =>
    editing.onRenamed((await act(editing, 'rename', { name: field.value })).key);
  return form(editing.failed, 'Rename', rename, [labelled('New name', field)]);
}
