/** A consumer group's pending messages, which are loaded when their section is opened. */
import type { PendingMessage } from '../../contract/values.js';
import { act, ask, el, input, nameElement, table } from '../dom.js';
import * as format from '../format.js';
import { integer, note } from '../parts.js';
import { button, type Editing, form, labelled } from './forms.js';
import { pages } from './pages.js';
import { expand, linkButton } from './rows.js';

/** @param group base64url */
export function pendingMessages(panel: Editing, group: string) {
  const { db, failed, key, mayWrite } = panel;
  const onChanged = () => {
    panel.onChanged();
    view.reload();
  };
  const view = pages(failed, 'Pending messages', async (cursor) => {
    const { messages, next } = await ask('pending', { db, key, group, cursor });
    const rows = messages.map((message) => [
      el('code', {}, message.id),
      nameElement(message.consumer),
      `${integer(message.deliveries)}×, last ${format.duration(message.idleMs / 1000)} ago`,
      ...(mayWrite ? [actions({ ...panel, onChanged }, group, message)] : []),
    ]);
    const body = table(
      [
        ['ID', ''],
        ['Consumer', ''],
        ['Delivered', ''],
        ...(mayWrite ? [['Actions', 'number'] as const] : []),
      ],
      rows,
      cursor === '' ? 'No message is pending.' : 'This page is empty.',
    );
    body.classList.add('elements', 'pending');
    return { content: [body], next };
  });
  const details = el('details', {}, el('summary', {}, 'Pending messages'), view.element);
  details.addEventListener('toggle', () => details.hasAttribute('open') && view.showFirst());
  return details;
}

function actions(editing: Editing, group: string, { id, idleMs }: PendingMessage) {
  const message = { db: editing.db, key: editing.key, group, id };
  const action = (text: string, title: string, field: Node, run: () => Promise<unknown>) => {
    const submit = () => run().then(editing.onChanged);
    const opener = linkButton(text, () =>
      expand(editing, opener, async (close) => [
        form(editing.failed, title, submit, [field], [button('Cancel', close)]),
      ]),
    );
    return opener;
  };
  const consumer = input({ required: true });
  return el(
    'div',
    { class: 'row-actions', 'data-place': id },
    action('Ack', 'Acknowledge', note('The group will not deliver this message again.'), () =>
      act('ack-pending', message),
    ),
    action('Claim', 'Claim message', labelled('New consumer', consumer), () =>
      act('claim-pending', { ...message, consumer: consumer.value, minIdleMs: idleMs }),
    ),
  );
}
