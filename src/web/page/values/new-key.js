/** The "New key" button and its dialog. */
import { el, input } from '../dom.js';
import { select } from '../parts.js';
import { typeName } from '../types.js';
import { elementFields } from './element-fields.js';
import { act, button, form, labelled, ttlField } from './forms.js';

const TYPES = ['string', 'hash', 'list', 'set', 'zset', 'stream', 'ReJSON-RL'];

/**
 * @param {import('../dom.js').Viewer} viewer
 * @param {() => string} getDb
 * @param {(key: string) => void} onCreated called with the key in base64url
 */
export function newKeyButton(viewer, getDb, onCreated) {
  const open = () => showDialog(viewer, getDb(), onCreated);
  return button('New key', open);
}

/**
 * @param {import('../dom.js').Viewer} viewer
 * @param {string} db
 * @param {(key: string) => void} onCreated
 */
function showDialog({ failed, signal }, db, onCreated) {
  const name = input({ required: true, class: 'wide' });
  const ttl = ttlField();
  const holder = el('div', { class: 'bar element-fields' });
  let fields = elementFields('string');
  holder.append(...fields.elements);
  const type = select(TYPES.map((one) => [one, typeName(one)]));
  type.addEventListener('change', () => {
    fields = elementFields(type.value);
    holder.replaceChildren(...fields.elements);
  });
  const create = async () => {
    const body = { name: name.value, type: type.value, ttlSeconds: ttl.value || undefined };
    const { key } = await act({ db }, 'new-key', { ...body, ...fields.read() });
    dialog.close();
    onCreated(key);
  };
  const all = [labelled('Name', name), labelled('Type', type), labelled('TTL (seconds)', ttl)];
  const dialog = /** @type {HTMLDialogElement} */ (
    el(
      'dialog',
      { class: 'new-key', 'aria-label': 'New key', onclose: () => dialog.remove() },
      el('h2', {}, `New key in database ${db}`),
      form(failed, 'Create', create, [...all, holder], [button('Cancel', () => dialog.close())]),
    )
  );
  signal.addEventListener('abort', () => dialog.close());
  document.body.append(dialog);
  dialog.showModal();
}
