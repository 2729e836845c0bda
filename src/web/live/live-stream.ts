/**
 * A live stream of the web UI: MONITOR or Pub/Sub as server-sent events, each of which is a batch.
 *
 *     data: {"dropped":0,"isConnecting":false,"problems":[],"events":[…]}
 *
 * An event is one of the source's, or `{ note }`. The last batch may have `end`, the reason that the
 * server ended the stream. The connections to the nodes are always read, so that no output buffer
 * grows; events that the browser cannot take are dropped and counted (event-queue.ts).
 */
import type { ServerResponse } from 'node:http';
import type { Server } from '../../app/server.js';
import { clearInterval, setInterval } from '../../platform/timers.js';
import { ClientFlag, ClientGate } from '../../server/api/client.js';
import { introduce } from '../connections.js';
import type { Batch, StreamNote, StreamState } from '../contract/live.js';
import type { EventOf, RequestOf, StreamRoute } from '../contract/routes.js';
import { beginEvents, endEvents } from '../event-stream.js';
import { HttpError } from '../http.js';
import { readJson } from '../json-body.js';
import type { Session } from '../sessions.js';
import { connectAsUser, expectAuthorized, expectType, type UserRequest } from '../user-request.js';
import { EventQueue } from './event-queue.js';
import { NodeFeed } from './node-feed.js';
import { STREAMS } from './routes.js';
import type { Node, Source } from './source.js';

const BODY_MAX_BYTES = 64 * 1024;
const BATCH_MS = 200;
/** How often the subscriptions are compared with the cluster's state. */
const BATCHES_PER_UPDATE = 5;
/** The stream ends if the browser has read nothing for a minute. */
const MAX_STALLED_BATCHES = 60_000 / BATCH_MS;
/** A browser opens six connections to a host, and needs some for other requests. */
const MAX_STREAMS_PER_SESSION = 4;
/** The events are serialized as they arrive, so this field is added to a batch as text. */
const EVENTS_FIELD: keyof Batch<unknown> = 'events';

const SESSION_ENDED = 'The session has ended, or its user is disabled or has a new password.';
const CONNECTION_CLOSED =
  'The server closed the connection (CLIENT KILL, an ACL change or client-output-buffer-limit).';

const streamCounts = new WeakMap<Session, number>();

/** Starts a stream as the session's user. @throws HttpError or CommandError if this server refuses it */
export async function startLiveStream<R extends StreamRoute>(
  server: Server,
  response: ServerResponse,
  session: Session | undefined,
  route: R,
): Promise<void> {
  expectType(response.req, 'application/json');
  const body = await readJson<RequestOf<R>>(response, BODY_MAX_BYTES);
  expectAuthorized(session);
  // The flag gives a monitor the output buffer limit of a subscriber.
  const request = connectAsUser(server, response, session, ClientFlag.Rest);
  const { client, link } = request.local;
  if (!link.isOpen) return;
  countStream(session, response);
  if (client !== undefined) client.gate |= ClientGate.Uncounted;
  introduce(link);
  const queue = new EventQueue<EventOf<R>>();
  const source = STREAMS[route]({ ...request, server, body, queue });
  await new LiveStream(server, response, session, request, source, queue).start();
}

function countStream(session: Session, response: ServerResponse): void {
  const count = streamCounts.get(session) ?? 0;
  if (count >= MAX_STREAMS_PER_SESSION)
    throw new HttpError(429, `${count} streams are running in other browser tabs. Stop one first.`);
  streamCounts.set(session, count + 1);
  response.once('close', () => streamCounts.set(session, streamCounts.get(session)! - 1));
}

class LiveStream {
  private readonly feeds = new Map<Node, NodeFeed>();
  private readonly myself: Node;
  private batches = 0;
  private stalledBatches = 0;
  private lastState = '';

  constructor(
    private readonly server: Server,
    private readonly response: ServerResponse,
    private readonly session: Session,
    private readonly request: UserRequest,
    private readonly source: Source,
    private readonly queue: EventQueue<unknown>,
  ) {
    this.myself = server.cluster?.state.view.myself;
  }

  /** Other nodes are contacted only after this server has accepted its subscriptions. */
  async start(): Promise<void> {
    const { myself, response, source } = this;
    const own = this.feedOf(myself);
    const subscriptions = source.plan().get(myself)!;
    await new Promise<void>((resolve) => {
      own.onAnswered = resolve;
      void own.update(subscriptions).then(() => own.isBusy || resolve());
    });
    if (own.error !== undefined) throw own.error;
    if (response.closed) return;
    beginEvents(response);
    const timer = setInterval(() => this.tick(), BATCH_MS).unref();
    response.once('close', () => clearInterval(timer));
    own.onAnswered = () => this.noteGap(myself, own);
    this.update(true);
    this.flush();
  }

  private tick(): void {
    const { response, session } = this;
    if (response.writableEnded) return;
    if (!session.isAuthorized || !this.request.local.link.isOpen) {
      this.end(session.isAuthorized ? CONNECTION_CLOSED : SESSION_ENDED);
      return;
    }
    // A running stream keeps the session from expiring, and its connection from `timeout`.
    session.lastUsedMs = this.server.clock.monotonicNow();
    session.client!.lastInteractionMs = session.lastUsedMs;
    this.stalledBatches = response.writableNeedDrain ? this.stalledBatches + 1 : 0;
    if (this.stalledBatches > MAX_STALLED_BATCHES) response.destroy();
    if (this.stalledBatches > 0) return;
    if (++this.batches % BATCHES_PER_UPDATE === 0) this.update(false);
    this.flush();
  }

  private update(isFirst: boolean): void {
    const plan = this.source.plan();
    for (const [node, feed] of this.feeds) {
      if (plan.has(node)) continue;
      feed.close();
      this.feeds.delete(node);
    }
    for (const [node, subscriptions] of plan) {
      const feed = this.feedOf(node);
      if (!isFirst && !feed.isBusy) feed.onAnswered = () => this.noteGap(node, feed);
      void feed.update(subscriptions);
    }
  }

  private feedOf(node: Node): NodeFeed {
    return this.feeds.getOrInsertComputed(
      node,
      () => new NodeFeed(node, this.request.connections, this.source),
    );
  }

  /** Marks the point at which a node's events begin or resume in a running stream. */
  private noteGap(node: Node, feed: NodeFeed): void {
    if (node === undefined || feed.error !== undefined) return;
    const address = this.request.connections.addressOf(node);
    this.queue.add({
      note: `Now receiving from node ${address}. Earlier events may be missing.`,
    } satisfies StreamNote);
  }

  private flush(end?: string): void {
    const { queue } = this;
    const feeds = [...this.feeds.values()];
    const state = JSON.stringify({
      dropped: queue.dropped,
      isConnecting: feeds.some((feed) => feed.isBusy && feed.error === undefined),
      problems: feeds.flatMap((feed) => feed.problem ?? []),
      end,
    } satisfies StreamState);
    if (queue.isEmpty && state === this.lastState) return;
    this.lastState = state;
    this.response.write(`data: ${state.slice(0, -1)},"${EVENTS_FIELD}":${queue.take()}}\n\n`);
  }

  private end(reason: string): void {
    for (const feed of this.feeds.values()) feed.close();
    this.feeds.clear();
    this.flush(reason);
    endEvents(this.response);
  }
}
