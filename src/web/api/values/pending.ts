/** A consumer group's pending messages: a page of them, and acknowledging or claiming one. */
import type { ReplyOf } from '../../contract/routes.js';
import { HttpError } from '../../http.js';
import { shownShort } from '../../shown.js';
import { type ActionRequest, type ApiRequest, keyOf } from '../endpoint.js';
import { bytesOf, indexOf, invalid, keyIn } from './input.js';

const MESSAGES_PER_PAGE = 100;

type PendingReply = [id: Buffer, consumer: Buffer, idleMs: number, deliveries: number];

/** The cursor is the ID of the page's first message. */
export async function pending({
  connections,
  query,
}: ApiRequest<'pending'>): Promise<ReplyOf<'pending'>> {
  const key = keyOf(query);
  const range = [query.get('cursor') || '-', '+', MESSAGES_PER_PAGE + 1];
  const reply = await connections
    .at(key)
    .command('XPENDING', key, groupOf(query.get('group')), ...range);
  const all = (reply as PendingReply[]).map(([id, consumer, idleMs, deliveries]) => ({
    id: String(id),
    consumer: shownShort(consumer),
    idleMs,
    deliveries,
  }));
  return { messages: all.slice(0, MESSAGES_PER_PAGE), next: all[MESSAGES_PER_PAGE]?.id ?? '' };
}

export async function ackPending({
  body,
  connections,
}: ActionRequest<'ack-pending'>): Promise<ReplyOf<'ack-pending'>> {
  const key = keyIn(body);
  const args = [groupOf(body['group']), idOf(body['id'])];
  if ((await connections.at(key).command('XACK', key, ...args)) === 0)
    throw new HttpError(409, 'The message is no longer pending.');
  return {};
}

/** JUSTID leaves the delivery count alone, since no consumer has received the message. */
export async function claimPending({
  body,
  connections,
}: ActionRequest<'claim-pending'>): Promise<ReplyOf<'claim-pending'>> {
  const key = keyIn(body);
  const args = [
    groupOf(body['group']),
    bytesOf(body['consumer'], 'consumer'),
    indexOf(body['minIdleMs'], 'idle time'),
    idOf(body['id']),
  ];
  const claimed = (await connections.at(key).command('XCLAIM', key, ...args, 'JUSTID')) as Buffer[];
  if (claimed.length === 0)
    throw new HttpError(
      409,
      'Not claimed: the message was acknowledged, delivered again or deleted from the stream.',
    );
  return {};
}

function groupOf(value: unknown): Buffer {
  if (typeof value !== 'string') throw invalid('The group is missing.');
  return Buffer.from(value, 'base64url');
}

/** XCLAIM would take any other word for an option. */
function idOf(value: unknown): string {
  if (typeof value !== 'string' || !/^\d+-\d+$/.test(value)) throw invalid('The ID is invalid.');
  return value;
}
