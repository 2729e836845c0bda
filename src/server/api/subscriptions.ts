/** One client's subscriptions by name (latin1), in subscription order. See pubsub.ts. */
export interface Subscriptions {
  readonly channels: ReadonlyMap<string, Named>;
  readonly patterns: ReadonlyMap<string, Named>;
  readonly shardChannels: ReadonlyMap<string, Named>;
  /** Their memory, in bytes. */
  readonly bytes: number;
}

export interface Named {
  readonly name: Buffer;
}
