/**
 * The detail panel of the selected key: metadata, one page of its value, and a stream's consumer
 * groups.
 */
import { ApiError, ask, bytesElement, el, NAME_SHOWN, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { MODULE_VIEWS } from '../modules/views.js';
import { keyChanges } from './key-changes.js';

/** @type {Record<string, string[]>} */
const COLUMNS = {
  list: ['Index', 'Member'],
  set: ['Member'],
  hash: ['Field', 'Value'],
  zset: ['Member', 'Score'],
  stream: ['ID', 'Fields'],
};

/**
 * @param {HTMLElement} detail
 * @param {import('./key-changes.js').Chosen} chosen
 */
export async function showValue(detail, chosen, cursor = '0') {
  const { db, failed, key, mayWrite } = chosen;
  try {
    const value = await ask('key', { db, key, cursor, long: 1 });
    const { groups = [], name, next, rows = [], type } = value;
    const text = type === 'string' || type === 'ReJSON-RL' ? rows[0][0] : undefined;
    const isCut = text !== undefined && bytesOf(text) < value.length;
    const columns = (COLUMNS[type] ?? []).map((title) => /** @type {const} */ ([title, '']));
    const module = Object.hasOwn(MODULE_VIEWS, type) && (await MODULE_VIEWS[type]?.(chosen));
    const parts = [
      el('h2', {}, nameElement(name)),
      (name.hex ?? name).length > NAME_SHOWN &&
        el('details', {}, el('summary', {}, 'The whole name'), el('pre', {}, bytesElement(name))),
      facts(value),
      ...groups.flatMap(group),
      groups.length > 0 && el('h3', {}, 'Entries'),
      ...(module || [
        text === undefined
          ? table(
              columns,
              rows.map((/** @type {any[]} */ row) => row.map(cell)),
              type in COLUMNS ? 'Nothing on this page.' : 'Values of this type are not shown here.',
            )
          : el('pre', { tabIndex: 0 }, bytesElement(format.json(text) ?? text)),
      ]),
      isCut && el('p', { class: 'note' }, `These are the first ${format.bytes(bytesOf(text))}.`),
      next &&
        el(
          'button',
          { type: 'button', onclick: () => showValue(detail, chosen, next) },
          'Next members',
        ),
      mayWrite &&
        keyChanges(chosen, type, isCut || type !== 'string' ? undefined : text, () =>
          showValue(detail, chosen),
        ),
    ];
    detail.replaceChildren(...parts.filter(Boolean));
  } catch (error) {
    if (error instanceof ApiError && error.status === 404)
      detail.replaceChildren(el('p', { class: 'empty' }, error.message));
    else failed(error);
  }
}

/** @param {any} value */
function facts({ bytes, encoding, length, ttlMs, type }) {
  const all = [
    ['Type', type],
    ['Encoding', encoding ?? '–'],
    [type === 'string' ? 'Bytes of value' : 'Length', String(length ?? '–')],
    ['Memory', bytes === null ? '–' : format.bytes(bytes)],
    ['Time to live', format.ttl(ttlMs)],
  ];
  return el(
    'dl',
    { class: 'facts' },
    ...all.map(([name, text]) => el('div', {}, el('dt', {}, name), el('dd', {}, text))),
  );
}

/** @param {string | { hex: string }} value */
function cell(value) {
  const json = format.json(value);
  return json === undefined ? bytesElement(value) : el('pre', {}, json);
}

/** @param {any} group a consumer group as XINFO reports it */
function group({ lag, 'last-delivered-id': last, members, name, pending }) {
  const rows = members.map((/** @type {any} */ consumer) => [
    nameElement(consumer.name),
    String(consumer.pending),
    format.duration(consumer.idle / 1000),
  ]);
  return [
    el('h3', {}, 'Group ', nameElement(name)),
    el(
      'div',
      { class: 'note' },
      `Has read up to ${last}. Pending: ${pending}. Not yet read: ${lag ?? 'unknown'}.`,
    ),
    table(
      [
        ['Consumer', ''],
        ['Pending', 'number'],
        ['Idle', 'number'],
      ],
      rows,
      'It has no consumers.',
    ),
  ];
}

/** @param {string | { hex: string }} text */
function bytesOf(text) {
  return typeof text === 'string' ? new TextEncoder().encode(text).length : text.hex.length / 2;
}
