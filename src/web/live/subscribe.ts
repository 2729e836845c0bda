/**
 * The source of the Pub/Sub tab.
 *
 *     in a cluster               is taken from
 *     an ordinary message        this node, because the cluster bus brings it to every node
 *     a shard message            the master of the channel's slot
 *     a keyspace notification    each master, because it stays on its node; replicas repeat it
 */
import { keySlot } from '../../keyspace/key-slot.js';
import { splitArgs } from '../../text/quote.js';
import { HttpError } from '../http.js';
import { shown, shownShort } from '../shown.js';
import { bytesOf } from './node-feed.js';
import {
  filterTerms,
  type Node,
  SHOWN_BYTES,
  type Source,
  type SourceParts,
  type Subscription,
} from './source.js';

const MAX_SUBSCRIPTIONS = 100;
const NOTIFICATION = /^__(sub)?key[a-z]+@\d+__:/;
const NOTIFICATION_PREFIX_MAX = 40;
const NOTIFICATION_STARTS = ['__key', '__subkey'];
const MESSAGE_KINDS = ['message', 'pmessage', 'smessage'];

export function subscribeSource({
  body,
  connections,
  queue,
  server,
}: SourceParts<'subscribe'>): Source {
  const view = server.cluster?.state.view;
  const ordinary = [
    ...subscriptions('SUBSCRIBE', body['channels']),
    ...subscriptions('PSUBSCRIBE', body['patterns']),
  ];
  const sharded = subscriptions('SSUBSCRIBE', body['shardChannels']);
  const count = ordinary.length + sharded.length;
  if (count === 0 || count > MAX_SUBSCRIPTIONS)
    throw new HttpError(400, `Enter 1 to ${MAX_SUBSCRIPTIONS} channels or patterns.`);
  const notifications = ordinary.filter(mayMatchNotifications);
  const terms = filterTerms(body).map((term) => term.toLowerCase());
  const ownerOf = (channel: Buffer) =>
    view?.slots.ownerOf(keySlot(channel, 0, channel.length)) ?? view?.myself;
  const isTakenFrom = (node: Node, channel: Buffer, isShard: boolean) => {
    if (node === undefined) return true;
    if (isShard) return node === ownerOf(channel);
    const isNotification = NOTIFICATION.test(
      channel.toString('latin1', 0, NOTIFICATION_PREFIX_MAX),
    );
    return isNotification ? node.isMaster : node === view!.myself;
  };
  return {
    plan() {
      const plan = new Map<Node, readonly Subscription[]>();
      if (view !== undefined && notifications.length > 0) {
        const masters = new Set(connections.masters().map(({ id }) => id));
        for (const node of view.all) if (masters.has(node.id)) plan.set(node, notifications);
      }
      plan.set(view?.myself, ordinary);
      for (const subscription of sharded) {
        const owner = ownerOf(subscription[1]!);
        plan.set(owner, [...(plan.get(owner) ?? []), subscription]);
      }
      return plan;
    },
    open: async (node) => (reply) => {
      const items = 'items' in reply ? reply.items.map(bytesOf) : [];
      const kind = String(items[0]);
      if (!MESSAGE_KINDS.includes(kind)) return false;
      const [channel, message] = items.slice(-2) as [Buffer, Buffer];
      const isShard = kind === 'smessage';
      if (!isTakenFrom(node, channel, isShard) || !contains(terms, channel, message)) return true;
      const isCut = message.length > SHOWN_BYTES;
      queue.offer(() => ({
        time: server.clock.unixMicros() / 1000,
        channel: shownShort(channel),
        pattern: kind === 'pmessage' ? shownShort(items[1]!) : undefined,
        isShard,
        message: shown(message.subarray(0, SHOWN_BYTES), isCut),
        length: isCut ? message.length : undefined,
      }));
      return true;
    },
  };
}

function subscriptions(command: string, line: unknown): Subscription[] {
  const names = splitArgs(Buffer.from(String(line ?? '')));
  if (names === undefined) throw new HttpError(400, 'Unbalanced quotes in a channel or pattern.');
  return names.map((name) => [command, Buffer.from(name)]);
}

/** A pattern is judged by the characters before its first wildcard. */
function mayMatchNotifications([command, name]: Subscription): boolean {
  const text = name!.toString('latin1');
  if (command === 'SUBSCRIBE') return NOTIFICATION.test(text);
  const prefix = text.split(/[*?[\\]/, 1)[0]!;
  return NOTIFICATION_STARTS.some((start) => start.startsWith(prefix) || prefix.startsWith(start));
}

function contains(terms: readonly string[], channel: Buffer, message: Buffer): boolean {
  if (terms.length === 0) return true;
  const text = `${channel} ${message}`.toLowerCase();
  return terms.every((term) => text.includes(term));
}
