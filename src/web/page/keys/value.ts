/** The panel of the selected key: its name, metadata and actions, and the view of its type. */
import type { KeyFacts } from '../../contract/values.js';
import { ApiError, ask, el, fullNameElement, NAME_SHOWN, nameElement } from '../dom.js';
import * as format from '../format.js';
import { MODULE_VIEWS } from '../modules/views.js';
import { facts, integer, note, region } from '../parts.js';
import { typeName } from '../types.js';
import { autoRefresh } from '../values/auto-refresh.js';
import { collectionView, ELEMENT_NOUNS } from '../values/collection.js';
import { contentView } from '../values/content.js';
import type { Chosen, Editing } from '../values/forms.js';
import { jsonView } from '../values/json.js';
import { keyActions } from '../values/key-actions.js';
import { streamGroups } from '../values/stream-groups.js';

export async function showValue(detail: HTMLElement, chosen: Chosen) {
  const { db, failed, key } = chosen;
  // A slow reply fills this element, which the next key's has replaced by then.
  const { element, show } = region(failed);
  detail.replaceChildren(element);
  /** @returns undefined if the key does not exist */
  const readFacts = (): Promise<KeyFacts | undefined> =>
    ask('key-facts', { db, key }).catch((error) => {
      if (!(error instanceof ApiError && error.status === 404)) throw error;
      return undefined;
    });
  const load = async () => {
    const about = await readFacts();
    if (about === undefined) return [el('p', { class: 'empty' }, 'There is no such key.')];
    const list = region(failed);
    const showFacts = (now: KeyFacts) => {
      if (element.isConnected) chosen.onFacts(now);
      list.element.replaceChildren(factsOf(now));
    };
    showFacts(about);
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
    const view = await viewOf(editing, type);
    const fullName = fullNameElement(name);
    return [
      el('h2', {}, nameElement(name)),
      (fullName.textContent ?? '').length > NAME_SHOWN &&
        el('details', {}, el('summary', {}, 'Full name'), el('pre', {}, fullName)),
      list.element,
      keyActions(editing, name, () => show(load), autoRefresh(chosen, element, type, showFacts)),
      ...view.map((part) => part ?? false),
    ];
  };
  await show(load);
}

async function viewOf(editing: Editing, type: string): Promise<(Node | false | undefined)[]> {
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

async function stringView(panel: Editing) {
  const { element, show } = region(panel.failed);
  const onChanged = () => {
    panel.onChanged();
    show(load);
  };
  const load = async (): Promise<Node[]> => [
    await contentView({ ...panel, onChanged }, { type: 'string' }, true),
  ];
  await show(load);
  return element;
}

function factsOf({ bytes, encoding, length, node, slot, ttlMs, type }: KeyFacts) {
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
