/** The Pub/Sub tab's list of channels that have subscribers. */
import type { ActiveChannel } from '../../contract/live.js';
import { ask, bar, el, input, nameElement, table, type Viewer } from '../dom.js';
import { note, problemLines, region } from '../parts.js';

export function activeChannels({ failed }: Viewer, choose: (channel: ActiveChannel) => void) {
  const match = input({ placeholder: '*', autocapitalize: 'off' });
  const result = region(failed, { class: 'active-channels' });
  const load = () =>
    result.show(async () => listing(await ask('channels', { match: match.value }), choose));
  load();
  return el(
    'section',
    { class: 'panel' },
    el('h2', {}, 'Active channels'),
    bar(load, el('label', { class: 'wide' }, 'Matching', match), el('button', {}, 'Refresh')),
    result.element,
  );
}

function listing(
  {
    channels,
    hasMore,
    problems,
  }: { channels: ActiveChannel[]; hasMore: boolean; problems: string[] },
  choose: (channel: ActiveChannel) => void,
) {
  const rows = channels.map((channel) => [
    el(
      'button',
      { type: 'button', class: 'key', title: 'Subscribe', onclick: () => choose(channel) },
      nameElement(channel.name),
    ),
    channel.isShard ? 'Shard channel' : 'Channel',
    String(channel.subscribers),
  ]);
  const more = `Only the first ${rows.length} are listed. Enter a pattern to see others.`;
  return [
    ...problemLines(problems),
    hasMore && note(more),
    table(
      [
        ['Name', ''],
        ['Kind', ''],
        ['Subscribers', 'number'],
      ],
      rows,
      problems.length > 0
        ? ''
        : 'No channel has subscribers. Pattern subscriptions are not listed.',
    ),
  ];
}
