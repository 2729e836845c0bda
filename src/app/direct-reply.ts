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
const OBSERVED =
  ServerGate.Measured | ServerGate.HotKeys | ServerGate.Intercepted | ServerGate.Grouped;
/** Any other flag may affect how a client gets its replies. */
const IGNORED_FLAGS = ClientFlag.UnixSocket | ClientFlag.WasAuthenticated;

/** Implements `ReplyWriter.sendBulk`. */
export function sendDirectly(server: WiredServer, parts: readonly Uint8Array[]): number {
  const client = server.clients.byId(server.call.client.id);
  if (client?.transport.writeParts === undefined || !mayReplyNow(server, client)) return 0;
  const sent = client.transport.writeParts(parts);
  client.totalBytesOut += sent;
  server.stats.netOutputBytes += sent;
  server.stats.writesProcessed++;
  return sent;
}

function mayReplyNow(server: WiredServer, client: Client): boolean {
  const { appendOnly, call, cluster, config, gate } = server;
  if (call.command.fullName !== 'get' || gate.has(OBSERVED) || cluster !== undefined) return false;
  if ((client.flags & ~IGNORED_FLAGS) !== 0 || client.tracking !== undefined) return false;
  if (client.output.bytes > 0 || client.output.outlet !== client.transport) return false;
  if (appendOnly.isFed && appendOnly.file.writer.pendingBytes > 0) return false;
  const limit = outputLimitOf(config.values['client-output-buffer-limit'], client.flags);
  return limit.hardBytes === 0 && limit.softBytes === 0 && !server.clients.eviction.isOn;
}
