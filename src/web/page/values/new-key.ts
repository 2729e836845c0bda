/** The "New key" button and its dialog. */
import { act, el, input, type Viewer } from '../dom.js';
import { select } from '../parts.js';
import { typeName } from '../types.js';
import { elementFields } from './element-fields.js';
import { button, form, labelled, ttlField } from './forms.js';

const TYPES = ['string', 'hash', 'list', 'set', 'zset', 'stream', 'ReJSON-RL'];

/** @param onCreated called with the key in base64url */
export function newKeyButton(
  viewer: Viewer,
  getDb: () => string,
  onCreated: (key: string) => void,
) {
  const open = () => showDialog(viewer, getDb(), onCreated);
  return button('New key', open);
}

function showDialog({ failed, signal }: Viewer, db: string, onCreated: (key: string) => void) {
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
    const { key } = await act('new-key', {
      db,
      name: name.value,
      type: type.value,
      ttlSeconds: ttl.value || undefined,
      ...fields.read(),
    });
    dialog.close();
    onCreated(key);
  };
  const all = [labelled('Name', name), labelled('Type', type), labelled('TTL (seconds)', ttl)];
  const dialog = el(
    'dialog',
    { class: 'new-key', 'aria-label': 'New key', onclose: () => dialog.remove() },
    el('h2', {}, `New key in database ${db}`),
    form(failed, 'Create', create, [...all, holder], [button('Cancel', () => dialog.close())]),
  ) as HTMLDialogElement;
  signal.addEventListener('abort', () => dialog.close());
  document.body.append(dialog);
  dialog.showModal();
}
