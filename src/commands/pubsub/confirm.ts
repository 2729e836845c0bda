/**
 * Confirmations of subscribe and unsubscribe. The client gets one message (a push in RESP3) per
 * channel or pattern instead of a reply. Messages are delivered even with CLIENT REPLY OFF.
 */
import type { Call } from '../../server/api/call.js';
import { ClientFlag } from '../../server/api/client.js';

/**
 * @param word the message kind, such as `subscribe`
 * @param name the channel or pattern; undefined if the client had no subscription
 * @param count the client's subscription count
 */
export function confirm(call: Call, word: string, name: Buffer | undefined, count: number): void {
  const { client, reply, server } = call;
  if ((client.flags & (ClientFlag.ReplyOff | ClientFlag.ReplySkip)) !== 0) {
    // Anything written as a reply would be discarded.
    server.pubsub.tell(client, encodeConfirmation(client.resp, word, name, count));
    return;
  }
  reply.push(3);
  reply.bulkText(word);
  if (name === undefined) reply.nil();
  else reply.bulk(name, 0, name.length);
  reply.int(count);
}

export function encodeConfirmation(
  resp: number,
  word: string,
  name: Buffer | undefined,
  count: number,
): Buffer {
  const isResp3 = resp === 3;
  const head = `${isResp3 ? '>' : '*'}3\r\n$${word.length}\r\n${word}\r\n`;
  const tail = `\r\n:${count}\r\n`;
  if (name === undefined) return Buffer.from(head + (isResp3 ? '_' : '$-1') + tail);
  return Buffer.concat([Buffer.from(`${head}$${name.length}\r\n`), name, Buffer.from(tail)]);
}
