/** A stream's consumer groups and their consumers. */
import type { ConsumerGroup } from '../../contract/values.js';
import { ask, el, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { LIVE, note, region } from '../parts.js';
import type { Chosen } from './forms.js';

export async function streamGroups({ db, failed, key }: Chosen) {
  const { element, show } = region(failed, LIVE);
  await show(async () => {
    const { groups, isCut } = await ask('stream-groups', { db, key });
    return [...groups.flatMap(group), isCut && note(`At most ${groups.length} groups are shown.`)];
  });
  return element;
}

function group({
  consumers,
  lag,
  'last-delivered-id': last,
  members,
  name,
  pending,
}: ConsumerGroup) {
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
