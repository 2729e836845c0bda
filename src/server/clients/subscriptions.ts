/**
 * Pub/Sub subscriptions, indexed in both directions. A topic is a channel, a pattern or a shard
 * channel.
 *
 *     TopicTable:            name ──> topic ──> its subscribers, in subscription order
 *     client.subscriptions:  name ──> the same topic objects
 *
 * A topic exists as long as it has a subscriber. Both sides share the topic's copy of the name, so
 * each further subscriber costs two map entries. Subscribing and unsubscribing are
 * O(1), even for the 10,000th subscriber of a channel.
 */

import { sameBytes } from '../../datastructs/memory/move-bytes.js';
import { ownBytes } from '../../datastructs/memory/own-bytes.js';
import { type ReadonlySteadyMap, SteadyMap } from '../../datastructs/steady-map.js';
import type { AclUser, ClientApi } from '../api/client.js';
import type { TopicApi, TopicKind } from '../api/pubsub.js';
import type { Named, Subscriptions } from '../api/subscriptions.js';

/** The memory of a client's tables, and of one subscription on both sides, in bytes (measured). */
const TABLES_BYTES = 256;
const ENTRY_BYTES = 72;
const OWNER_BYTES = ENTRY_BYTES / 2;
/** The memory of a topic, its map and its table entry, excluding the name, in bytes (measured). */
const TOPIC_BYTES = 380;
const NONE: ReadonlySteadyMap<string, Topic> = new SteadyMap();

export class Topic implements TopicApi {
  readonly subscribers = new SteadyMap<ClientApi, ClientApi>();

  constructor(
    readonly kind: TopicKind,
    readonly name: Buffer,
    /** The name as latin1. */
    readonly key: string,
  ) {}
}

/**
 * The size of the cache of recently found topics, indexed by a hash of the name. A power of two.
 */
const RECENT = 256;

/** All topics of one kind that have subscribers. */
export class TopicTable {
  /** The memory of the topics, excluding what is charged to their subscribers. */
  bytes = 0;
  private readonly topics = new SteadyMap<string, Topic>();
  /** A lookup cache that avoids converting a frequently published name to a string. */
  private readonly recent = new Array<Topic | undefined>(RECENT).fill(undefined);

  constructor(private readonly kind: TopicKind) {}

  get all(): ReadonlySteadyMap<string, Topic> {
    return this.topics;
  }

  /** Finds the topic named buf[off..off+len). Allocates nothing on a cache hit. */
  find(buf: Buffer, off: number, len: number): Topic | undefined {
    if (this.topics.size === 0) return undefined;
    const at = recentPlace(buf, off, len);
    let topic = this.recent[at];
    if (
      topic !== undefined &&
      topic.name.length === len &&
      sameBytes(topic.name, 0, buf, off, len)
    ) {
      return topic;
    }
    topic = this.topics.get(buf.toString('latin1', off, off + len));
    if (topic !== undefined) this.recent[at] = topic;
    return topic;
  }

  /** Finds or creates the topic with this name. */
  open(name: Buffer): Topic {
    const key = name.toString('latin1');
    let topic = this.topics.get(key);
    if (topic === undefined) {
      topic = new Topic(this.kind, ownBytes(name), key);
      this.topics.set(key, topic);
      this.bytes += TOPIC_BYTES + name.length;
    }
    return topic;
  }

  /** Removes a subscriber, and the topic if that was the last one. */
  leave(topic: Topic, client: ClientApi): void {
    topic.subscribers.delete(client);
    if (topic.subscribers.size > 0) return;
    if (this.topics.delete(topic.key)) this.bytes -= TOPIC_BYTES + topic.name.length;
    const at = recentPlace(topic.name, 0, topic.name.length);
    if (this.recent[at] === topic) this.recent[at] = undefined;
  }
}

/** One client's subscriptions. Most clients use only one kind, so each map is created lazily. */
export class ClientSubscriptions implements Subscriptions<AclUser> {
  bytes = TABLES_BYTES;
  private ofChannels: SteadyMap<string, Topic> | undefined = undefined;
  private ofPatterns: SteadyMap<string, Topic> | undefined = undefined;
  private ofShard: SteadyMap<string, Topic> | undefined = undefined;
  /** The users who made the subscriptions from before the client's last change of user. */
  private owners: SteadyMap<Named, AclUser> | undefined = undefined;

  get channels(): ReadonlySteadyMap<string, Topic> {
    return this.ofChannels ?? NONE;
  }

  get patterns(): ReadonlySteadyMap<string, Topic> {
    return this.ofPatterns ?? NONE;
  }

  get shardChannels(): ReadonlySteadyMap<string, Topic> {
    return this.ofShard ?? NONE;
  }

  get size(): number {
    return this.channels.size + this.patterns.size + this.shardChannels.size;
  }

  *all(): Iterable<Topic> {
    yield* this.channels.values();
    yield* this.patterns.values();
    yield* this.shardChannels.values();
  }

  add(topic: Topic): void {
    const map = this.mapOf(topic.kind);
    if (map.has(topic.key)) return;
    map.set(topic.key, topic);
    this.bytes += bytesOf(topic);
  }

  /** @returns whether the client was subscribed */
  remove(topic: Topic): boolean {
    if (!this.mapOf(topic.kind).delete(topic.key)) return false;
    this.bytes -= bytesOf(topic);
    if (this.owners?.delete(topic)) this.bytes -= OWNER_BYTES;
    return true;
  }

  keepOwner(user: AclUser): void {
    this.owners ??= new SteadyMap();
    if (this.owners.size === this.size) return;
    this.bytes += OWNER_BYTES * (this.size - this.owners.size);
    for (const topic of this.all()) if (!this.owners.has(topic)) this.owners.set(topic, user);
  }

  earlierOwner(topic: Named): AclUser | undefined {
    return this.owners?.get(topic);
  }

  private mapOf(kind: TopicKind): SteadyMap<string, Topic> {
    switch (kind) {
      case 'channel':
        this.ofChannels ??= new SteadyMap();
        return this.ofChannels;
      case 'pattern':
        this.ofPatterns ??= new SteadyMap();
        return this.ofPatterns;
      case 'shard':
        this.ofShard ??= new SteadyMap();
        return this.ofShard;
    }
  }
}

/** The cache index for a name, hashed from its last bytes, where most names differ. */
function recentPlace(name: Buffer, off: number, len: number): number {
  let hash = len;
  for (let i = Math.max(0, len - 6); i < len; i++) hash = (hash * 31 + name[off + i]!) | 0;
  return (hash ^ (hash >>> 8)) & (RECENT - 1);
}

/**
 * The memory charged to a client for one subscription. Every subscriber is charged for the name, so
 * that a client with long names does not look small because it shares them.
 */
function bytesOf(topic: Topic): number {
  return ENTRY_BYTES + topic.name.length;
}
