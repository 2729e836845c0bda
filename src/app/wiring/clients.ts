/**
 * Wires the clients, their replies, and what the server pushes to them: pub/sub and invalidations.
 */
import { ReplyWriter } from '../../resp/reply-writer.js';
import type { Client } from '../../server/clients/client.js';
import { Clients } from '../../server/clients/clients.js';
import type { MessageBuffer } from '../../server/clients/message-buffer.js';
import { OutputBudget } from '../../server/clients/output-budget.js';
import { TimeSlices } from '../../server/clients/time-slices.js';
import { Turn } from '../../server/clients/turn.js';
import { Pubsub } from '../../server/pubsub/pubsub.js';
import { Tracking } from '../../server/tracking/tracking.js';
import { sendDirectly } from '../direct-reply.js';
import type { ServerOptions } from '../server-options.js';
import type { WiredServer } from './wired-server.js';

export function makeReplyWriter(server: WiredServer): ReplyWriter {
  const { stats } = server;
  const writer = new ReplyWriter((code) => stats.countError(code));
  writer.onGrown = (bytes) => server.clients.replyGrows(server.call.client, bytes);
  writer.sendBulk = (parts) => sendDirectly(server, parts);
  return writer;
}

export function makeTurn(
  { clock, replyWriter, stats }: WiredServer,
  messages: MessageBuffer,
): Turn {
  const turn = new Turn(replyWriter, stats, clock, messages);
  clock.onTurn = () => turn.schedule();
  clock.stale = true;
  return turn;
}

export function makeTimeSlices(server: WiredServer): TimeSlices<Client> {
  const { clock } = server;
  return new TimeSlices({
    clock,
    run: (client) => server.clients.runSlice(client),
    defer: (go) => clock.defer(go),
  });
}

export function makeClients(server: WiredServer, { outputBudgetBytes }: ServerOptions): Clients {
  const { config } = server;
  return new Clients({
    budget: new OutputBudget(outputBudgetBytes, server.replyWriter.blocks),
    acl: server.acl,
    clock: server.clock,
    executor: server.execution.executor,
    outOfBandReply: new ReplyWriter((code) => server.stats.countError(code)),
    slices: server.slices,
    turn: server.turn,
    stats: server.stats,
    log: server.log,
    onGone: (client) => releaseClient(server, client),
    firstDatabase: () => server.keyspace.databases[0]!,
    refusal: (peer, descriptor) => server.acceptPolicy.refusal(peer, descriptor),
    queryBufferLimit: () => config.values['client-query-buffer-limit'],
    config,
    outputLimits: () => config.values['client-output-buffer-limit'],
    backlogBytes: () => config.values['repl-backlog-size'],
    heap: () => server.databasesCron.heap,
    onInputGrew: (bytes) => server.databasesCron.memoryLimit.noteInput(bytes),
    watchedKeys: (client) => server.watches.countOf(client),
    stateBytes: (client) => server.watches.bytesOf(client),
  });
}

/** Removes a disconnected client from each part that refers to it. */
function releaseClient(server: WiredServer, client: Client): void {
  server.transactions.unwatch(client);
  server.replication.forget(client);
  server.tracking.disable(client);
  server.pubsub.forget(client);
  server.monitors.remove(client);
  server.streamReaders?.forget(client);
}

export function makePubsub({ execution, traffic }: WiredServer, messages: MessageBuffer): Pubsub {
  const { pushes } = execution;
  return new Pubsub({
    messages,
    push: (client, buf, start, end) => pushes.pushBytes(client, buf, start, end),
    onShardMessage: (args, channel, message, receivers) =>
      traffic.slots?.noteMessage(args, channel, message, receivers),
  });
}

export function makeTracking({ clients, execution, gate, keyspace, turn }: WiredServer): Tracking {
  return new Tracking({
    gate,
    keyspace,
    pushes: execution.pushes,
    clientById: (id) => clients.byId(id),
    scheduleTurn: () => turn.schedule(),
  });
}
