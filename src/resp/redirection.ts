/** Parses a cluster's MOVED and ASK errors, where respd is the client. */
import type { TypedReply } from './reply-tagger.js';

const REDIRECTION = /^(MOVED|ASK) (\d+) (.*):(\d+)$/;

interface Redirection {
  readonly isAsk: boolean;
  readonly slot: number;
  /** Empty for the host that has replied. */
  readonly host: string;
  readonly port: number;
}

export function redirectionOf(reply: TypedReply): Redirection | undefined {
  const match = reply.type === 'error' && REDIRECTION.exec(String(reply.bytes));
  if (!match) return undefined;
  const [, kind, slot, host, port] = match;
  return { isAsk: kind === 'ASK', slot: Number(slot), host, port: Number(port) };
}
