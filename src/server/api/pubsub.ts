/**
 * The Pub/Sub interface for commands: subscriptions and publishing.
 *
 * A client subscribes to channels, channel patterns or shard channels. Shard channels are a
 * separate namespace, and patterns never match them.
 *
 * Source: https://redis.io/docs/latest/develop/interact/pubsub/
 */

import type { ReadonlySteadyMap } from '../../datastructs/steady-map.js';
import type { Args } from '../../resp/args.js';
import type { ClientApi } from './client.js';
import type { Named } from './subscriptions.js';

/** The three kinds of subscription. */
export type TopicKind = 'channel' | 'pattern' | 'shard';

/** A channel, pattern or shard channel that has subscribers. */
export interface TopicApi extends Named {
  readonly kind: TopicKind;
  /** In subscription order. */
  readonly subscribers: ReadonlySteadyMap<ClientApi, ClientApi>;
}

export interface PubsubApi {
  /** Subscribes the client. @returns its new `countOf` for this kind */
  subscribe(client: ClientApi, kind: TopicKind, name: Buffer): number;
  /** Unsubscribes the client, if it was subscribed. @returns the same as `subscribe` */
  unsubscribe(client: ClientApi, kind: TopicKind, name: Buffer): number;
  /** The client's subscription count: shard channels, or channels and patterns together. */
  countOf(client: ClientApi, kind: TopicKind): number;
  /** Removes all of the client's subscriptions without notifying it. */
  forget(client: ClientApi): void;
  /**
   * Publishes a message.
   * @param channel the argument index of the channel
   * @param message the argument index of the message
   * @returns the number of deliveries
   */
  publish(args: Args, channel: number, message: number): number;
  publishShard(args: Args, channel: number, message: number): number;
  /** Sends the client a push message, after the reply to its running command. */
  tell(client: ClientApi, message: Buffer): void;
  /** All topics of this kind that have subscribers, by name (latin1). */
  topics(kind: TopicKind): ReadonlySteadyMap<string, TopicApi>;
}
