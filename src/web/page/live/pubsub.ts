/** The Pub/Sub tab: subscribes to channels, patterns and shard channels, and publishes messages. */
import type { ActiveChannel, SubscribeRequest } from '../../contract/live.js';
import { act, bar, bytesElement, el, fullNameElement, input, type Viewer } from '../dom.js';
import * as format from '../format.js';
import { activeChannels } from './channels.js';
import { type Kind, LiveView, withCutNote } from './live-view.js';

const KIND: Kind<'subscribe'> = {
  name: 'subscribe',
  noun: 'messages',
  hint: 'Press Start to subscribe.',
  columns: ['Channel', 'Message'],
  cells: ({ channel, isShard, length, message, pattern }) => [
    el(
      'span',
      {},
      fullNameElement(channel),
      isShard && el('small', { class: 'note' }, ' shard'),
      pattern !== undefined && el('small', { class: 'note' }, ' via ', fullNameElement(pattern)),
    ),
    withCutNote(bytesElement(message), length !== undefined && format.bytes(length)),
  ],
};

export function showPubSub(main: HTMLElement, viewer: Viewer) {
  // A Sentinel only publishes its own events.
  const isSentinel = viewer.mode === 'sentinel';
  const channels = input({ autocapitalize: 'off', placeholder: 'news "with space"' });
  const patterns = input({ autocapitalize: 'off', value: '*' });
  const shardChannels = input({ autocapitalize: 'off' });
  const view = new LiveView(
    viewer,
    KIND,
    (): SubscribeRequest => ({
      channels: channels.value,
      patterns: patterns.value,
      shardChannels: shardChannels.value,
    }),
  );
  const subscriptions = bar(
    () => view.start(),
    el('label', { class: 'wide' }, 'Channels', channels),
    el('label', { class: 'wide' }, 'Patterns', patterns),
    !isSentinel && el('label', { class: 'wide' }, 'Shard channels', shardChannels),
    el('button', {}, 'Subscribe'),
  );
  const choose = ({ isShard, quoted }: ActiveChannel) => {
    for (const field of [channels, patterns, shardChannels]) field.value = '';
    (isShard ? shardChannels : channels).value = quoted;
    view.start();
  };
  main.append(subscriptions, view.render());
  if (isSentinel) return;
  main.append(
    el('div', { class: 'panels below' }, publisher(viewer), activeChannels(viewer, choose)),
  );
}

function publisher({ failed, mayWrite, mode }: Viewer) {
  const panel = el('section', { class: 'panel' }, el('h2', {}, 'Publish'));
  if (!mayWrite) {
    const setting = el('code', {}, 'http-write yes');
    panel.append(
      el('p', { class: 'empty' }, 'The web UI is read-only. Set ', setting, ' to publish.'),
    );
    return panel;
  }
  const channel = input({ required: true, autocapitalize: 'off' });
  const message = el('textarea', { rows: 2 }) as HTMLTextAreaElement;
  const isShard = input({ type: 'checkbox' });
  const outcome = el('p', { 'aria-live': 'polite' });
  const publish = async () => {
    const words = [isShard.checked ? 'SPUBLISH' : 'PUBLISH', channel.value, message.value];
    const { isError, text } = await act('command', { words }).catch((error) => {
      if (error.status === 401) failed(error);
      return { isError: true, text: error.message };
    });
    const where = mode === 'cluster' ? ' on the publishing node' : '';
    outcome.className = isError ? 'error' : 'note';
    outcome.textContent = isError
      ? text
      : `Published. Receivers${where}: ${text.replace(/\D/g, '')}.`;
  };
  const form = bar(
    publish,
    el('label', { class: 'wide' }, 'To channel', channel),
    el('label', { class: 'wide whole-row' }, 'Message', message),
    el('button', {}, 'Publish'),
    el('label', { class: 'tick' }, isShard, 'Sharded (SPUBLISH)'),
  );
  form.classList.add('publish');
  panel.append(form, outcome);
  return panel;
}
