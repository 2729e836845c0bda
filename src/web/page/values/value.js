/** The panel of the selected key: its name, metadata and actions, and the view of its type. */
import { ApiError, ask, bytesElement, el, NAME_SHOWN, nameElement } from '../dom.js';
import * as format from '../format.js';
import { MODULE_VIEWS } from '../modules/views.js';
import { facts, integer, note, region } from '../parts.js';
import { typeName } from '../types.js';
import { collectionView, ELEMENT_NOUNS } from './collection.js';
import { contentView } from './content.js';
import { jsonView } from './json.js';
import { keyActions } from './key-actions.js';
import { streamGroups } from './stream-groups.js';

/**
 * @typedef {object} Facts a reply of /api/key-facts, with null for what the user may not read
 * @property {import('./forms.js').Shown} name
 * @property {string} type
 * @property {number | null} ttlMs
 * @property {string | null} encoding
 * @property {number | null} bytes
 * @property {number | null} [length]
 * @property {string} [node]
 * @property {number} [slot]
 */

/**
 * @param {HTMLElement} detail
 * @param {import('./forms.js').Chosen} chosen
 */
export async function showValue(detail, chosen) {
  const { db, failed, key } = chosen;
  // A slow reply fills this element, which the next key's has replaced by then.
  const { element, show } = region(failed);
  detail.replaceChildren(element);
  /** @returns {Promise<Facts | undefined>} undefined if the key does not exist */
  const readFacts = () =>
    ask('key-facts', { db, key }).catch((error) => {
      if (!(error instanceof ApiError && error.status === 404)) throw error;
    });
  const load = async () => {
    const about = await readFacts();
    if (about === undefined) return [el('p', { class: 'empty' }, 'There is no such key.')];
    if (element.isConnected) chosen.onFacts(about);
    const list = region(failed);
    list.element.append(factsOf(about));
    const onChanged = () =>
      list.show(async () => {
        const now = await readFacts();
        // Deleting the last element deletes the key.
        if (now === undefined && element.isConnected) chosen.onGone();
        else if (now !== undefined && element.isConnected) chosen.onFacts(now);
        return now === undefined ? [] : [factsOf(now)];
      });
    const editing = { ...chosen, onChanged };
    const { name, type } = about;
    return [
      el('h2', {}, nameElement(name)),
      (typeof name === 'string' ? name : name.hex).length > NAME_SHOWN &&
        el('details', {}, el('summary', {}, 'Full name'), el('pre', {}, bytesElement(name))),
      list.element,
      keyActions(editing, name, () => show(load)),
      ...(await viewOf(editing, type)).map((part) => part ?? false),
    ];
  };
  await show(load);
}

/**
 * @param {import('./forms.js').Editing} editing
 * @param {string} type
 * @returns {Promise<(Node | false | undefined)[]>}
 */
async function viewOf(editing, type) {
  if (type === 'string') return [await stringView(editing)];
  if (type === 'ReJSON-RL') return jsonView(editing);
  if (Object.hasOwn(ELEMENT_NOUNS, type))
    return [
      ...(await collectionView(editing, type)),
      type === 'stream' && (await streamGroups(editing)),
    ];
  const module = Object.hasOwn(MODULE_VIEWS, type) && (await MODULE_VIEWS[type]?.(editing));
  return module || [note('The web UI has no view for this type.')];
}

/** @param {import('./forms.js').Editing} panel */
async function stringView(panel) {
  const { element, show } = region(panel.failed);
  const onChanged = () => {
    panel.onChanged();
    show(load);
  };
  /** @returns {Promise<Node[]>} */
  const load = async () => [await contentView({ ...panel, onChanged }, { type: 'string' }, true)];
  await show(load);
  return element;
}

/** @param {Facts} about */
function factsOf({ bytes, encoding, length, node, slot, ttlMs, type }) {
  const unit = type === 'string' ? ' B' : '';
  return facts(
    ['Type', typeName(type)],
    // A module type reports `raw`, which says nothing.
    (type === 'string' || encoding !== 'raw') && ['Encoding', encoding ?? '–'],
    length !== undefined && ['Length', length === null ? '–' : integer(length) + unit],
    ['Memory', bytes === null ? '–' : format.bytes(bytes)],
    ['TTL', ttlMs === null ? '–' : format.ttl(ttlMs)],
    node !== undefined && ['Node', node],
    slot !== undefined && ['Slot', String(slot)],
  );
}
