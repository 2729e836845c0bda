/** A stream's consumer groups, with their consumers and pending messages. */
import type { ConsumerGroup } from '../../contract/values.js';
import { ask, el, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { type Content, LIVE, note, region } from '../parts.js';
import type { Chosen } from './forms.js';
import { pendingMessages } from './pending.js';

export async function streamGroups(chosen: Chosen) {
  const { db, failed, key } = chosen;
  const { element, show } = region(failed, LIVE);
  /** By group. They outlast a reload, so that they stay open and on their page. */
  let sections = new Map<string, HTMLElement>();
  const editing = { ...chosen, onChanged: () => show(load) };
  const load = async (): Promise<Content> => {
    const { groups, isCut } = await ask('stream-groups', { db, key });
    sections = new Map(
      groups.map(({ group }) => [group, sections.get(group) ?? pendingMessages(editing, group)]),
    );
    return [
      ...groups.flatMap((one): Content => [...summary(one), sections.get(one.group) ?? false]),
      isCut && note(`At most ${groups.length} groups are shown.`),
    ];
  };
  await show(load);
  return element;
}

function summary({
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
