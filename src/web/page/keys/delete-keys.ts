/**
 * The dialog for deleting by pattern. It counts the matching keys, asks for confirmation, and then
 * deletes at most that many, in slices.
 */
import { ask, el, nameElement, post } from '../dom.js';
import { decode, latin1Element } from '../names.js';
import { facts, keyCount } from '../parts.js';
import { typeName } from '../types.js';
import type { Filter } from './key-tree.js';
import { Latest, type Owner, Scan } from './scan.js';

/** The names that are shown of the matching keys, and of the refused ones. */
const EXAMPLES = 8;

/** @param onDeleted is called when the dialog closes, if a deletion was started */
export function deleteByPattern(
  main: HTMLElement,
  filter: Filter,
  viewer: Owner,
  onDeleted: () => void,
) {
  const work = new Latest(viewer);
  const owner = work.next();
  const body = el('div');
  const confirm = el('button', { type: 'button', class: 'danger', hidden: true });
  const close = el('button', { type: 'button', autofocus: true }, 'Cancel');
  const dialog = el(
    'dialog',
    { class: 'bulk', 'aria-label': 'Delete by pattern' },
    el('h2', {}, 'Delete by pattern'),
    conditions(filter),
    body,
    el('div', { class: 'bar' }, close, confirm),
  ) as HTMLDialogElement;
  let deletion: { stop(): boolean } | undefined;
  // A running deletion is stopped first, so that its result is seen.
  close.onclick = () => deletion?.stop() || dialog.close();
  dialog.oncancel = () => !deletion?.stop();
  dialog.addEventListener('close', () => {
    work.end();
    dialog.remove();
  });
  countMatches(body, filter, owner, (count) => {
    confirm.textContent = `Delete ${keyCount(count)}`;
    confirm.hidden = count === 0;
    confirm.onclick = () => {
      confirm.hidden = true;
      close.textContent = 'Close';
      close.focus();
      dialog.addEventListener('close', onDeleted);
      deletion = deleteMatches(body, filter, owner, count);
    };
  });
  main.append(dialog);
  dialog.showModal();
}

export function conditions({ db, match, prefix, type }: Filter) {
  return facts(
    ['Pattern', el('code', {}, match)],
    prefix !== '' && ['Prefix', latin1Element(decode(prefix))],
    type !== '' && ['Type', typeName(type)],
    ['Database', db],
  );
}

function countMatches(
  body: HTMLElement,
  filter: Filter,
  owner: Owner,
  onCounted: (count: number) => void,
) {
  const examples = el('ul');
  let count = 0;
  const scan = new Scan(owner, {
    request: (cursor) => ask('tree', { ...filter, cursor, leaves: EXAMPLES, nested: EXAMPLES }),
    add(slice, isDone) {
      count += slice.count;
      for (const { key } of slice.keys.slice(0, EXAMPLES - examples.childElementCount))
        examples.append(el('li', {}, latin1Element(decode(key))));
      if (isDone) onCounted(count);
    },
    summary(isDone) {
      if (!isDone) return `${keyCount(count)} so far.`;
      if (count === 0) return 'No key matches.';
      const list = count > EXAMPLES ? ', for example' : '';
      return `This cannot be undone. It deletes ${keyCount(count)}${list}:`;
    },
  });
  body.replaceChildren(scan.element, examples);
}

function deleteMatches(body: HTMLElement, filter: Filter, owner: Owner, confirmed: number) {
  const refusals = el('ul');
  let deleted = 0;
  let refused = 0;
  const scan = new Scan(owner, {
    request: (cursor) =>
      post('delete-keys', { ...filter, cursor, limit: confirmed - deleted - refused }),
    add(slice) {
      deleted += slice.deleted;
      refused += slice.refused;
      for (const name of slice.refusedNames.slice(0, EXAMPLES - refusals.childElementCount))
        refusals.append(el('li', {}, nameElement(name)));
      if (slice.error !== undefined) throw new Error(slice.error);
      if (slice.isOverLimit)
        throw new Error('More keys match now than were confirmed. The rest were not deleted.');
    },
    summary() {
      const list = refused > EXAMPLES ? ', for example' : '';
      const denied = refused > 0 ? ` ACL rules refused ${keyCount(refused)}${list}:` : '';
      return `Deleted ${keyCount(deleted)}.${denied}`;
    },
  });
  body.replaceChildren(scan.element, refusals);
  return scan;
}
