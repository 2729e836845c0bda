/** One client's subscriptions by name (latin1), in subscription order. See pubsub.ts. */
import type { ReadonlySteadyMap } from '../../datastructs/steady-map.js';
export interface Subscriptions {
  readonly channels: ReadonlySteadyMap<string, Named>;
  readonly patterns: ReadonlySteadyMap<string, Named>;
  readonly shardChannels: ReadonlySteadyMap<string, Named>;
  /** Their memory, in bytes. */
  readonly bytes: number;
}

export interface Named {
  readonly name: Buffer;
}
