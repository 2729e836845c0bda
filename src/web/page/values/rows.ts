/** The cells and buttons of a table of elements. Open and Edit expand a row below the element's. */
import type { Preview } from '../../contract/common.js';
import type { Ref, VersionedRequest } from '../../contract/values.js';
import { act, bytesElement, el } from '../dom.js';
import * as format from '../format.js';
import { nameText } from '../name-text.js';
import { region } from '../parts.js';
import { contentView } from './content.js';
import { withDates } from './dates.js';
import { editor } from './editor.js';
import { button, type Editing, errorLine, focusFirstField, ttlForm } from './forms.js';
import { decodeMsgpack } from './msgpack.js';
import { decodePickle, isPickle } from './pickle.js';

/** A pickle with a longer text is decoded only when it is opened. */
const CELL_MAX_CHARACTERS = 10_000;

/** By a row's buttons: its reference, if that includes a digest of the other rows. */
const refs = new WeakMap<Element, Ref>();

/** The start of a value, with a button that opens it if there is more to see. */
export function previewCell(editing: Editing, ref: Ref, preview: Preview) {
  const { compression, isCut, size, start } = preview;
  const msgpack = isCut ? undefined : decodeMsgpack(start ?? '');
  const isMsgpack = msgpack?.isLikely;
  const shown = isName(ref) && typeof start === 'string' ? nameText(start) : start;
  const text = previewText(shown, isCut, isMsgpack ? msgpack.text : format.json(shown));
  if (!isCut && typeof start === 'string') return text;
  if (!isMsgpack) text.classList.add('cut');
  if (!isCut && isPickle(start)) replaceWithPickle(text, start);
  const kind = compression ?? (isPickle(start) ? 'pickle' : isMsgpack && 'msgpack');
  const open = linkButton(`Open ${kind ? `${kind} ` : ''}(${format.bytes(size)})`, () =>
    expand(editing, open, async (close) => [
      await contentView(editing, ref, false),
      button('Close', close),
    ]),
  );
  return el('div', {}, start !== undefined && text, open);
}

/** Whether it is a field or a member, rather than a value. */
function isName(ref: Ref): boolean {
  if (ref.type === 'stream') return (ref.position ?? 0) % 2 === 0;
  return ref.type === 'hash' ? ref.part === 'name' : ref.type === 'set' || ref.type === 'zset';
}

/** @param decoded the indented text of a msgpack or JSON value, which is shown in place of its bytes */
function previewText(
  start: Preview['start'],
  isCut: boolean,
  decoded: string | undefined,
): HTMLElement {
  const text = decoded === undefined ? bytesElement(start ?? '') : el('pre', {}, decoded);
  const isWholeText = !isCut && (decoded !== undefined || typeof start === 'string');
  if (isWholeText) text.replaceChildren(...withDates(text.textContent ?? ''));
  if (start === '') text.append(el('span', { class: 'note' }, '(empty)'));
  return text;
}

/** The decoder is loaded on first use, so the bytes are shown until it has a result. */
function replaceWithPickle(bytes: HTMLElement, pickle: { hex: string }): void {
  decodePickle(pickle, CELL_MAX_CHARACTERS).then(({ text }) => {
    if (text !== undefined) bytes.replaceWith(el('pre', {}, ...withDates(text)));
  });
}

/**
 * The Edit and Delete buttons of a row.
 * @param noun what the row is, such as "field"
 */
export function rowActions(
  editing: Editing,
  { ref, version }: Pick<VersionedRequest, 'ref' | 'version'>,
  noun: string,
) {
  const { db, key } = editing;
  const expire = async (ttlSeconds: string | null) => {
    await act('expire-field', { db, key, ref, ttlSeconds });
    editing.onChanged();
  };
  const place = placeOf(ref);
  const edit = linkButton('Edit', () =>
    expand(editing, edit, async (close) => {
      const latestRef = () => {
        const actions = form.closest('tr')?.previousElementSibling?.querySelector('.row-actions');
        return actions && !edit.isConnected ? refs.get(actions) : undefined;
      };
      const form: HTMLElement = await editor(editing, ref, close, latestRef);
      return [form];
    }),
  );
  const ttl = linkButton('TTL', () =>
    expand(editing, ttl, async (close) => {
      const label = `${ref.type === 'set' ? 'Member' : 'Field'} TTL (seconds)`;
      const form = ttlForm(editing.failed, label, expire);
      form.lastChild?.before(button('Cancel', close));
      return [form];
    }),
  );
  const { attempt, element: error } = errorLine(editing.failed);
  const remove = linkButton('Delete', async () => {
    if (!confirm(`Delete this ${noun}?`)) return;
    await attempt(async () => {
      await act('delete-value', { db, key, ref, version });
      editing.onChanged();
    });
    if (error.textContent)
      expand(editing, remove, async (close) => [error, button('Close', close)]);
  });
  remove.classList.add('error');
  const canExpire = ref.type === 'hash' || ref.type === 'set';
  const buttons = [ref.type !== 'stream' && edit, canExpire && ttl, remove];
  const element = el('div', { class: 'row-actions', 'data-place': place }, ...buttons);
  if (ref.type === 'list' || ref.type === 'json') refs.set(element, ref);
  return element;
}

/** Identifies a row across loads of its table (drafts.ts). */
function placeOf(ref: Ref): string {
  return JSON.stringify({ ...ref, page: undefined, context: undefined, score: undefined });
}

export function linkButton(text: string, onclick: () => unknown) {
  return button(text, onclick, { class: 'inline' });
}

/** Shows content below the row of `opener`, in place of what was there. */
export async function expand(
  { failed }: Editing,
  opener: HTMLElement,
  load: (close: () => void) => Promise<Node[]>,
) {
  const row = opener.closest('tr');
  if (row === null) return;
  if (row.nextElementSibling?.classList.contains('expanded')) row.nextElementSibling.remove();
  const { element, show } = region(failed);
  const below = el('tr', { class: 'expanded' }, el('td', { colSpan: row.cells.length }, element));
  const place = opener.closest('.row-actions')?.getAttribute('data-place');
  if (place) below.dataset['place'] = place;
  row.after(below);
  await show(() =>
    load(() => {
      below.remove();
      opener.focus();
    }),
  );
  below.scrollIntoView({ block: 'nearest' });
  focusFirstField(below);
}
