/**
 * Pub/Sub (pubsub.c in Redis): delivers each message to the current subscribers and does not store
 * it.
 *
 * A message goes first to the subscribers of its channel, in subscription order, and then to the
 * subscribers of each matching pattern. A client subscribed to both receives it twice.
 *
 * The message is encoded once per protocol, however many subscribers there are (messages.ts).
 * Publishing costs one output append per subscriber and one match per pattern. A match is bounded
 * by pattern length times channel length (text/glob.ts).
 *
 * A subscriber has ClientFlag.Pubsub and a gate bit set, because RESP2 restricts its commands, and
 * because a message that it publishes to itself must follow the reply.
 */

import type { ReadonlySteadyMap } from '../../datastructs/steady-map.js';
import type { Args } from '../../resp/args.js';
import { globMatch } from '../../text/glob.js';
import { type ClientApi, ClientFlag, ClientGate } from '../api/client.js';
import type { PubsubApi, TopicKind } from '../api/pubsub.js';
import type { Client } from '../clients/client.js';
import type { MessageBuffer } from '../clients/message-buffer.js';
import { ClientSubscriptions, type Topic, TopicTable } from '../clients/subscriptions.js';
import { Message } from './messages.js';

const MESSAGE = Buffer.from('message');
const PATTERN_MESSAGE = Buffer.from('pmessage');
const SHARD_MESSAGE = Buffer.from('smessage');

export interface PubsubParts {
  readonly messages: MessageBuffer;
  /** Sends a push message, after the reply to the client's running command if any; see Pushes. */
  push(client: Client, buf: Buffer, start: number, end: number): void;
  /** Called when a shard channel's message has been sent. @param channel and `message` are argument indexes */
  onShardMessage(args: Args, channel: number, message: number, receivers: number): void;
}

export class Pubsub implements PubsubApi {
  /** The number of clients in subscriber mode. */
  clientCount = 0;
  private readonly channels = new TopicTable('channel');
  private readonly patterns = new TopicTable('pattern');
  private readonly shardChannels = new TopicTable('shard');
  /** The message being published. */
  private readonly message: Message;

  constructor(private readonly parts: PubsubParts) {
    this.message = new Message(parts.messages);
  }

  /** Memory of all channels and patterns. */
  get bytes(): number {
    return this.channels.bytes + this.patterns.bytes + this.shardChannels.bytes;
  }

  topics(kind: TopicKind): ReadonlySteadyMap<string, Topic> {
    return this.tableOf(kind).all;
  }

  // ---- subscribing

  subscribe(client: ClientApi, kind: TopicKind, name: Buffer): number {
    const fullClient = client as Client;
    const topic = this.tableOf(kind).open(name);
    if (fullClient.subscriptions === undefined) this.clientCount++;
    topic.subscribers.set(client, client);
    fullClient.subscriptions ??= new ClientSubscriptions();
    fullClient.subscriptions.add(topic);
    client.flags |= ClientFlag.Pubsub;
    client.gate |= ClientGate.Subscribed;
    return this.countOf(client, kind);
  }

  unsubscribe(client: ClientApi, kind: TopicKind, name: Buffer): number {
    const { subscriptions } = client as Client;
    const table = this.tableOf(kind);
    const topic = table.find(name, 0, name.length);
    if (subscriptions !== undefined && topic !== undefined && subscriptions.remove(topic)) {
      table.leave(topic, client);
      if (subscriptions.size === 0) this.leaveMode(client);
    }
    return this.countOf(client, kind);
  }

  countOf({ subscriptions }: ClientApi, kind: TopicKind): number {
    if (subscriptions === undefined) return 0;
    if (kind === 'shard') return subscriptions.shardChannels.size;
    return subscriptions.channels.size + subscriptions.patterns.size;
  }

  forget(client: ClientApi): void {
    const { subscriptions } = client as Client;
    if (subscriptions === undefined) return;
    for (const topic of subscriptions.all()) this.tableOf(topic.kind).leave(topic, client);
    this.leaveMode(client);
  }

  // ---- publishing

  /** Whether there are no channel or pattern subscribers at all. */
  get hasNoSubscribers(): boolean {
    return this.channels.all.size === 0 && this.patterns.all.size === 0;
  }

  publish(args: Args, channel: number, message: number): number {
    this.begin(args, channel, message);
    return this.sendAll();
  }

  publishShard(args: Args, channel: number, message: number): number {
    this.begin(args, channel, message);
    const receivers = this.sendTo(this.shardChannels, SHARD_MESSAGE);
    this.parts.onShardMessage(args, channel, message, receivers);
    return receivers;
  }

  /** Publishes a message from the server itself. @returns the same as `publish` */
  announce(channel: Buffer, content: Uint8Array): number {
    this.message.begin(channel, 0, channel.length, content, 0, content.length);
    return this.sendAll();
  }

  tell(client: ClientApi, message: Buffer): void {
    // A client that closes after its reply receives nothing more.
    if ((client.flags & ClientFlag.CloseAfterReply) !== 0) return;
    this.parts.push(client as Client, message, 0, message.length);
  }

  private begin(args: Args, channel: number, content: number): void {
    const { buf } = args;
    const { message } = this;
    message.begin(
      buf,
      args.off(channel),
      args.len(channel),
      buf,
      args.off(content),
      args.len(content),
    );
  }

  private sendAll(): number {
    let sent = this.sendTo(this.channels, MESSAGE);
    if (this.patterns.all.size === 0) return sent;
    const { channel, channelOff, channelLen } = this.message;
    for (const pattern of this.patterns.all.values()) {
      if (!globMatch(pattern.name, channel, channelOff, channelLen)) continue;
      sent += this.send(pattern, PATTERN_MESSAGE, pattern.name);
    }
    return sent;
  }

  private sendTo(table: TopicTable, word: Buffer): number {
    const { channel, channelOff, channelLen } = this.message;
    const topic = table.find(channel, channelOff, channelLen);
    return topic === undefined ? 0 : this.send(topic, word, undefined);
  }

  /** @returns the number of subscribers, including those that are being closed */
  private send({ subscribers }: Topic, word: Buffer, pattern: Buffer | undefined): number {
    const { message, parts } = this;
    message.as(word, pattern);
    for (const client of subscribers.values()) {
      if ((client.flags & ClientFlag.CloseAfterReply) !== 0) continue;
      const { buf, start, end } = message.in(client.resp);
      parts.push(client as Client, buf, start, end);
    }
    return subscribers.size;
  }

  private tableOf(kind: TopicKind): TopicTable {
    if (kind === 'channel') return this.channels;
    return kind === 'pattern' ? this.patterns : this.shardChannels;
  }

  /** Takes the client out of subscriber mode. */
  private leaveMode(client: ClientApi): void {
    this.clientCount--;
    client.subscriptions = undefined;
    client.flags &= ~ClientFlag.Pubsub;
    client.gate &= ~ClientGate.Subscribed;
  }
}
