/** The Pub/Sub tab's list of channels that have subscribers. */
import { ask, bar, el, input, nameElement, table } from '../dom.js';
import { note, region } from '../parts.js';

/**
 * @typedef {object} Channel
 * @property {string | { hex: string }} name
 * @property {string} quoted the name as it is typed into a subscription field
 * @property {boolean} isShard
 * @property {number} subscribers
 */

/**
 * @param {import('../dom.js').Viewer} viewer
 * @param {(channel: Channel) => void} choose
 */
export function activeChannels({ failed }, choose) {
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

/**
 * @param {{ channels: Channel[], hasMore: boolean, problems: string[] }} answer
 * @param {(channel: Channel) => void} choose
 */
function listing({ channels, hasMore, problems }, choose) {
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
    ...problems.map((problem) => el('p', { class: 'error' }, problem)),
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
