/** A stream's consumer groups and their consumers. */
import { ask, el, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { note, region } from '../parts.js';

/**
 * @typedef {import('./forms.js').Shown} Shown
 * @typedef {{ name: Shown, pending: number, idle: number }} Consumer
 * @typedef {object} GroupFields
 * @property {Shown} name
 * @property {number} pending
 * @property {number | null} lag
 * @property {number} consumers
 * @property {Consumer[]} members
 * @typedef {GroupFields & { 'last-delivered-id': string }} Group as XINFO reports it
 */

/** @param {import('./forms.js').Chosen} chosen */
export async function streamGroups({ db, failed, key }) {
  const { element, show } = region(failed);
  await show(async () => {
    /** @type {{ groups: Group[], isCut: boolean }} */
    const { groups, isCut } = await ask('stream-groups', { db, key });
    return [...groups.flatMap(group), isCut && note(`At most ${groups.length} groups are shown.`)];
  });
  return element;
}

/** @param {Group} group */
function group({ consumers, lag, 'last-delivered-id': last, members, name, pending }) {
  const rows = members.map((consumer) => [
    nameElement(consumer.name),
    String(consumer.pending),
    format.duration(consumer.idle / 1000),
  ]);
  const cut = consumers > rows.length ? ` Showing ${rows.length} of ${consumers} consumers.` : '';
  return [
    el('h3', {}, 'Consumer group ', nameElement(name)),
    el(
      'div',
      { class: 'note' },
      `Last delivered ID: ${last}. Pending: ${pending}. Lag: ${lag ?? 'unknown'}.${cut}`,
    ),
    table(
      [
        ['Consumer', ''],
        ['Pending', 'number'],
        ['Idle', 'number'],
      ],
      rows,
      'This group has no consumers.',
    ),
  ];
}
