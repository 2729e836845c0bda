/**
 * Writes the value of a large GET from the keyspace straight to the socket, during the command.
 * Whatever the kernel does not accept is copied like any other reply, so nothing refers to the
 * keyspace afterwards.
 *
 * Sent bytes cannot be taken back, and they leave before the steps of before-sleep.ts. So this is
 * done only where none of those steps, and no limit or statistic, depends on the reply.
 */
import { ClientFlag } from '../server/api/client.js';
import type { Client } from '../server/clients/client.js';
import { outputLimitOf } from '../server/clients/output-limits.js';
import { ServerGate } from '../server/execution/gate.js';
import type { WiredServer } from './wiring/wired-server.js';

/** Features that measure or hold back replies. */
const OBSERVED = ServerGate.Measured | ServerGate.HotKeys | ServerGate.Intercepted;

/** Implements `ReplyWriter.sendBulk`. */
export function sendDirectly(server: WiredServer, value: Buffer): number | undefined {
  const client = server.clients.byId(server.call.client.id);
  if (client === undefined || !isPlainSocket(client) || !mayReplyNow(server, client))
    return undefined;
  const header = Buffer.from(`$${value.length}\r\n`);
  client.transport.writeOwned(header);
  const sent = client.transport.write(value, 0, value.length);
  client.totalBytesOut += header.length + sent;
  server.stats.netOutputBytes += header.length + sent;
  return sent;
}

function isPlainSocket({ fd, ioThread, isTls, outlet, transport }: Client): boolean {
  return fd >= 0 && !isTls && ioThread === 0 && outlet === transport;
}

function mayReplyNow(server: WiredServer, client: Client): boolean {
  const { appendOnly, call, cluster, config, gate } = server;
  if (call.command.fullName !== 'get' || gate.has(OBSERVED) || cluster !== undefined) return false;
  if ((client.flags & ~ClientFlag.UnixSocket) !== 0 || client.tracking !== undefined) return false;
  if (client.outputBytes > 0) return false;
  if (appendOnly.isFed && appendOnly.file.writer.pendingBytes > 0) return false;
  const limit = outputLimitOf(config.values['client-output-buffer-limit'], client.flags);
  return limit.hardBytes === 0 && limit.softBytes === 0 && !server.clients.eviction.isOn;
}
