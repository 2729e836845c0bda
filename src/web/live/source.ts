/** The interface between a live stream of the web UI and its kind of events: MONITOR or Pub/Sub. */
import type { Server } from '../../app/server.js';
import type { ClusterNode } from '../../cluster/state/cluster-node.js';
import type { TypedReply } from '../../resp/reply-tagger.js';
import type { Link } from '../../server/network/link.js';
import type { StreamRequest } from '../contract/live.js';
import type { EventOf, RequestOf, StreamRoute } from '../contract/routes.js';
import type { Unchecked } from '../http.js';
import type { UserRequest } from '../user-request.js';
import type { EventQueue } from './event-queue.js';

/** An event shows at most this many bytes of a command or message. */
export const SHOWN_BYTES = 2048;
const FILTER_MAX = 256;

/** A command that starts a flow of events and is confirmed by one reply. */
export type Subscription = readonly [command: string, name?: Buffer];

/** Undefined outside a cluster. */
export type Node = ClusterNode | undefined;

export interface Source {
  /** The subscriptions that each node should have now. It always includes this server. */
  plan(): Map<Node, readonly Subscription[]>;
  /** Prepares a new connection. @returns its listener, which returns false for a reply that is no event */
  open(node: Node, link: Link): Promise<(reply: TypedReply) => boolean>;
}

export interface SourceParts<R extends StreamRoute> extends UserRequest {
  readonly server: Server;
  readonly body: Unchecked<RequestOf<R>>;
  readonly queue: EventQueue<EventOf<R>>;
}

/** @throws HttpError if the body is invalid */
export type SourceFactory<R extends StreamRoute> = (parts: SourceParts<R>) => Source;

/** The terms of the body's `filter`. An event must contain all of them, in any case. */
export function filterTerms({ filter = '' }: Unchecked<StreamRequest>): string[] {
  return String(filter).slice(0, FILTER_MAX).match(/\S+/g) ?? [];
}
