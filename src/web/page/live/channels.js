/** The Pub/Sub tab's list of channels that have subscribers. */
import { ApiError, ask, bar, el, input, nameElement, table } from '../dom.js';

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
  const result = el('div', { class: 'active-channels' }, el('p', { class: 'empty' }, 'Loading…'));
  let requests = 0;
  const load = async () => {
    const request = ++requests;
    const content = await ask('channels', { match: match.value }).then(
      (answer) => listing(answer, choose),
      (error) => {
        if (error instanceof ApiError && error.status === 401) failed(error);
        return [el('p', { class: 'error' }, error.message)];
      },
    );
    if (request === requests) result.replaceChildren(...content);
  };
  load();
  return el(
    'section',
    { class: 'panel' },
    el('h2', {}, 'Active channels'),
    bar(load, el('label', { class: 'wide' }, 'Matching', match), el('button', {}, 'Refresh')),
    result,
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
    ...(hasMore ? [el('p', { class: 'note' }, more)] : []),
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
