/**
 * Recomputes the memory that a server uses outside the keyspace: client buffers, queued commands,
 * subscriptions, the tracking table and scripts. Like recount.ts, it walks the structures and does
 * not rely on the counters.
 */

import type { Server } from '../../src/app/server.js';
import type { Rax } from '../../src/datastructs/rax/rax.js';
import type { Client } from '../../src/server/clients/client.js';
import type { OutputBudget } from '../../src/server/clients/output-budget.js';
import type { OutputQueue } from '../../src/server/clients/output-queue.js';
import type { LibraryEntry } from '../../src/server/scripting/libraries.js';
import type { CachedScript } from '../../src/server/scripting/script-cache.js';
import { Recount, type Recounted } from './recount.js';

/**
 * Estimated sizes of objects, excluding their buffers: a client, its channels, a queued command, …
 */
const CLIENT_BYTES = 4096;
const SUBSCRIPTIONS_BYTES = 256;
const SUBSCRIPTION_BYTES = 72;
const TOPIC_BYTES = 380;
const QUEUED_BYTES = 896;
const WATCH_BYTES = 440;
const PREFIX_BYTES = 880;
const NAME_BYTES = 200;
const OWNERS_BYTES = 8;
const OWNER_BYTES = 32;
const OWNER_SET_BYTES = 128;
const SCRIPT_BYTES = 180;
const LIBRARY_BYTES = 200;
const FUNCTION_BYTES = 150;

interface QueueInside {
  chunks: Buffer[];
  head: number;
  headAt: number;
  block: Buffer | undefined;
  blockEnd: number;
}

interface ClientInside {
  segStart: number;
  segEnd: number;
}

interface ServerInside {
  watches: { byClient: Map<unknown, Map<string, { key: Buffer }>> };
}

/** Recomputes all of a server's memory except its keyspace. */
export function recountClients(server: Server): Recounted {
  const check = new Recount();
  const budgets = new Map<OutputBudget<unknown>, number>();
  let clients = 0;
  for (const client of server.clients.all()) {
    const output = client.output.queue;
    const waiting = waitingBytes(output);
    check.expectEqual(`what waits for client ${client.id}`, output.bytes, waiting);
    const { budget } = output as unknown as { budget: OutputBudget<unknown> };
    budgets.set(budget, (budgets.get(budget) ?? 0) + waiting);
    const bytes = clientBytes(client, server) + waiting;
    check.expectEqual(`client ${client.id}`, client.memoryBytes, bytes);
    clients += bytes;
  }
  for (const [budget, bytes] of budgets) check.expectEqual('all output', budget.used, bytes);
  check.expectEqual('all clients', server.memory.clients(), clients);
  const others =
    trackingBytes(server, check) +
    scriptBytes(server, check) +
    tableBytes(server) +
    aofBufferBytes(server);
  const { usedBytes } = server.keyspace;
  check.expectEqual('all of used_memory', server.memory.used(), usedBytes + clients + others);
  return { bytes: clients + others, faults: check.faults };
}

function waitingBytes(output: OutputQueue): number {
  const { chunks, head, headAt, block, blockEnd } = output as unknown as QueueInside;
  let bytes = -headAt;
  for (const chunk of chunks.slice(head)) bytes += chunk === block ? blockEnd : chunk.length;
  return bytes;
}

/** A client's memory, excluding its output queue. */
function clientBytes(client: Client, server: Server): number {
  const { segStart, segEnd } = client.output as unknown as ClientInside;
  let bytes = CLIENT_BYTES + client.input.buf.byteLength + segEnd - segStart;
  bytes += client.transport.buffered + (client.blockedBy?.requestBytes ?? 0);
  for (const { args } of client.transaction?.queue ?? []) bytes += QUEUED_BYTES + args.span;
  if (client.subscriptions !== undefined) bytes += SUBSCRIPTIONS_BYTES;
  for (const { name } of client.subscriptions?.all() ?? [])
    bytes += SUBSCRIPTION_BYTES + name.length;
  for (const prefix of client.tracking?.joined ?? []) bytes += PREFIX_BYTES + prefix.bytes.length;
  for (const [title, { fields }] of client.fieldsets?.byName ?? []) {
    bytes += NAME_BYTES + title.length;
    for (const { name } of fields) bytes += NAME_BYTES + name.length;
  }
  const { watches } = server as unknown as ServerInside;
  for (const name of watches.byClient.get(client)?.keys() ?? []) bytes += WATCH_BYTES + name.length;
  return bytes;
}

/** Channels and patterns, each once, and ACL users. */
function tableBytes({ acl, clients }: Server): number {
  const topics = new Set(
    [...clients.all()].flatMap((one) => [...(one.subscriptions?.all() ?? [])]),
  );
  const { roles, users } = acl as unknown as Record<
    'roles' | 'users',
    Map<string, { bytes: number }>
  >;
  let bytes = 0;
  for (const { name } of topics) bytes += TOPIC_BYTES + name.length;
  for (const role of roles.values()) bytes += role.bytes;
  for (const name of users.keys()) if (name !== 'default') bytes += users.get(name)!.bytes;
  return bytes;
}

/** The table of tracked keys. */
function trackingBytes(server: Server, check: Recount): number {
  const { table } = server.tracking as unknown as {
    table: { keys: Rax; owners: (number | Set<number>)[]; items: number; bytes: number };
  };
  let items = 0;
  let bytes = table.owners.length * OWNERS_BYTES;
  check.tree(table.keys, (place) => {
    const owners = table.owners[place]!;
    items += typeof owners === 'number' ? 1 : owners.size;
    if (typeof owners !== 'number') bytes += OWNER_SET_BYTES + owners.size * OWNER_BYTES;
  });
  bytes += check.arena(table.keys.arena);
  check.expectEqual('tracked items', table.items, items);
  check.expectEqual('the tracking table', table.bytes, bytes);
  return bytes;
}

/** Cached scripts and libraries. */
function scriptBytes(server: Server, check: Recount): number {
  const { cache } = server.scripting as unknown as {
    cache: { bySha: Map<string, CachedScript>; bytes: number };
  };
  let cached = 0;
  for (const { name, source } of cache.bySha.values()) {
    cached += SCRIPT_BYTES + name.length + source.length;
  }
  check.expectEqual('cached scripts', cache.bytes, cached);
  let libraries = 0;
  for (const { name, source, functions } of server.scripting.functions.libraries()) {
    libraries += LIBRARY_BYTES + name.length + source.length;
    libraries += (functions[0] as LibraryEntry).script.bytes ?? 0;
    for (const one of functions) {
      libraries += FUNCTION_BYTES + one.name.length + (one.description?.length ?? 0);
    }
  }
  check.expectEqual('libraries', server.scripting.functions.bytes, libraries);
  return cached + libraries;
}

/** The AOF buffer and the replication backlog. */
function aofBufferBytes(server: Server): number {
  const { appendOnly, replication } = server;
  const waiting = appendOnly.isOn ? appendOnly.file.writer.bufferBytes : 0;
  return waiting + replication.backlog.memoryBytes;
}
