/** The requests, events and replies of the Monitor and Pub/Sub tabs. */
import type { Shown } from './common.js';

export interface StreamRequest {
  /** Terms that an event must all contain. */
  filter?: string;
}

/** Each field holds names, separated and quoted as in redis-cli. */
export interface SubscribeRequest extends StreamRequest {
  channels?: string;
  patterns?: string;
  shardChannels?: string;
}

export interface StreamState {
  /** The number of events dropped since the stream began. */
  dropped: number;
  isConnecting: boolean;
  /** A message for each node whose events are missing. */
  problems: string[];
  /** In the last batch: the reason that the server ended the stream. */
  end: string | undefined;
}

/** A remark between the events, such as on a gap. */
export interface StreamNote {
  note: string;
}

/** The data of one server-sent event. */
export interface Batch<Event> extends StreamState {
  events: (Event | StreamNote)[];
}

export interface MonitorEvent {
  /** In Unix ms. */
  time: number;
  db: string;
  client: string;
  /** Only in a cluster. */
  node: string | undefined;
  /** In MONITOR's quoting. */
  command: string;
  /** The length of the whole command, if it is truncated. */
  length: number | undefined;
}

export interface PubSubEvent {
  /** In Unix ms. */
  time: number;
  channel: Shown;
  pattern: Shown | undefined;
  isShard: boolean;
  message: Shown;
  /** The length of the whole message, if it is truncated. */
  length: number | undefined;
}

export interface ActiveChannel {
  name: Shown;
  /** The name as it is typed into a subscription field. */
  quoted: string;
  isShard: boolean;
  subscribers: number;
}

export interface ChannelListing {
  channels: ActiveChannel[];
  hasMore: boolean;
  problems: string[];
}
