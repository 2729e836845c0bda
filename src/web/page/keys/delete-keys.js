/**
 * The dialog for deleting by pattern. It counts the matching keys, asks for confirmation, and then
 * deletes at most that many, in slices.
 */
import { ask, el, nameElement, post } from '../dom.js';
import { decode, latin1Element } from '../names.js';
import { facts, keyCount } from '../parts.js';
import { typeName } from '../types.js';
import { Latest, Scan } from './scan.js';

/**
 * @typedef {import('./key-tree.js').Filter} Filter
 * @typedef {import('./scan.js').Owner} Owner
 * @typedef {object} Deleted
 * @property {number} deleted
 * @property {number} refused
 * @property {(string | { hex: string })[]} refusedNames
 * @property {boolean} isOverLimit
 * @property {string} [error]
 */

/** The names that are shown of the matching keys, and of the refused ones. */
const EXAMPLES = 8;

/**
 * @param {HTMLElement} main
 * @param {Filter} filter
 * @param {Owner} viewer
 * @param {() => void} onDeleted is called when the dialog closes, if a deletion was started
 */
export function deleteByPattern(main, filter, viewer, onDeleted) {
  const work = new Latest(viewer);
  const owner = work.next();
  const body = el('div');
  const confirm = el('button', { type: 'button', class: 'danger', hidden: true });
  const close = el('button', { type: 'button', autofocus: true }, 'Cancel');
  const dialog = /** @type {HTMLDialogElement} */ (
    el(
      'dialog',
      { class: 'delete-keys', 'aria-label': 'Delete by pattern' },
      el('h2', {}, 'Delete by pattern'),
      conditions(filter),
      body,
      el('div', { class: 'bar' }, close, confirm),
    )
  );
  /** @type {{ stop(): boolean } | undefined} */
  let deletion;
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

/** @param {Filter} filter */
function conditions({ db, match, prefix, type }) {
  return facts(
    ['Pattern', el('code', {}, match)],
    prefix !== '' && ['Prefix', latin1Element(decode(prefix))],
    type !== '' && ['Type', typeName(type)],
    ['Database', db],
  );
}

/**
 * @param {HTMLElement} body
 * @param {Filter} filter
 * @param {Owner} owner
 * @param {(count: number) => void} onCounted
 */
function countMatches(body, filter, owner, onCounted) {
  const examples = el('ul');
  let count = 0;
  const scan = new Scan(owner, {
    request: (cursor) => ask('tree', { ...filter, cursor, leaves: EXAMPLES, nested: EXAMPLES }),
    add(/** @type {import('./key-tree.js').TreeSlice} */ slice, isDone) {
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

/**
 * @param {HTMLElement} body
 * @param {Filter} filter
 * @param {Owner} owner
 * @param {number} confirmed
 */
function deleteMatches(body, filter, owner, confirmed) {
  const refusals = el('ul');
  let deleted = 0;
  let refused = 0;
  const scan = new Scan(owner, {
    request: (cursor) =>
      post('delete-keys', { ...filter, cursor, limit: confirmed - deleted - refused }),
    add(/** @type {import('./scan.js').Slice & Deleted} */ slice) {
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
