/**
 * Sends the commands of one module type's view to the node that owns the key. Integer replies keep
 * their digits, because timestamps, array indexes and counters can exceed 2^53.
 */
import type { TypedReply } from '../../../resp/reply-tagger.js';
import { pairs } from '../../../resp/reply-text.js';
import { type Argument, type Reply, replyOf } from '../../../server/network/link.js';
import { type KeyApiRequest, keyOf } from '../endpoint.js';

/** Runs a command with the key as its first argument. Every scalar of the reply is a Buffer. */
export type Reader = (command: string, ...args: Argument[]) => Promise<Reply>;

export function readerOf({ connections, query }: KeyApiRequest): Reader {
  const key = keyOf(query);
  const node = connections.at(key);
  return async (command, ...args) => replyOf(exact(await node.request([command, key, ...args])));
}

function exact(reply: TypedReply): TypedReply {
  if ('items' in reply) return { type: reply.type, items: reply.items.map(exact) };
  return reply.type === 'integer' ? { type: 'string', bytes: reply.bytes } : reply;
}

/** The fields of a reply that alternates between names and values. */
export function fieldsOf(reply: Reply | undefined): Record<string, Reply> {
  const all = pairs((reply ?? []) as Reply[]);
  return Object.fromEntries(all.map(([name, value]) => [String(name), value]));
}

/** A numeric reply, or 0 if it is missing. */
export function numberOf(reply: Reply | undefined): number {
  return Number(String(reply ?? 0));
}
