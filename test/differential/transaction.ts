/**
 * Tracks a connection's transaction state from its replies, and matches the elements of EXEC's
 * reply to the queued requests.
 *
 *     MULTI           +OK          begins
 *     SET k 1         +QUEUED      queued
 *     GET             -ERR …       not queued; EXEC will be rejected
 *     EXEC            [+OK …]      one exchange per queued request
 *
 * Commands run by EXEC can then be compared under the same rules as all others.
 */
import { type Received, type Reply, showReply } from '../support/resp-client.js';
import type { Exchange } from './exchange.js';

/** Commands that run immediately and end a transaction; EXEC does so even if it is rejected. */
const ENDS = new Set(['exec', 'discard', 'reset']);

export class Transaction {
  private queued: Exchange[] | undefined;

  /** The exchange, with what it means to the transaction. */
  follow(exchange: Exchange): Exchange {
    const { form, ours, theirs } = exchange;
    const name = form?.name ?? '';
    if (this.queued === undefined) {
      if (name === 'multi' && isStatus(ours, 'OK')) this.queued = [];
      return exchange;
    }
    if (isStatus(ours, 'QUEUED') && isStatus(theirs, 'QUEUED')) {
      this.queued.push(exchange);
      return { ...exchange, isQueued: true };
    }
    const isRefused = name !== 'exec' && ours.reply.kind === 'error';
    if (!ENDS.has(name) || isRefused) return exchange;
    const { queued } = this;
    this.queued = undefined;
    const ran = name === 'exec' ? split(queued, ours.reply, theirs.reply) : undefined;
    return ran === undefined ? exchange : { ...exchange, ran };
  }
}

/** A request with its own part of both of EXEC's answers; undefined where they don't fit. */
function split(queued: readonly Exchange[], ours: Reply, theirs: Reply): Exchange[] | undefined {
  if (ours.kind !== 'array' || theirs.kind !== 'array') return undefined;
  if (ours.items.length !== queued.length || theirs.items.length !== queued.length) {
    return undefined;
  }
  let previous: Exchange | undefined;
  return queued.map(({ request, form }, i) => {
    const [our, their] = [received(ours.items[i]!), received(theirs.items[i]!)];
    const exchange = { request, form, ours: our, theirs: their, previous };
    previous = { ...exchange, previous: undefined };
    return exchange;
  });
}

/** The bytes of an inner reply are not kept, but this text is as exact. */
function received(reply: Reply): Received {
  return { reply, raw: Buffer.from(showReply(reply), 'latin1') };
}

function isStatus({ reply }: Received, text: string): boolean {
  return reply.kind === 'status' && reply.text === text;
}
