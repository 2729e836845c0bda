/** Long replies use pooled blocks. No client may receive another's bytes. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { REPLY_BLOCK_BYTES } from '../../src/resp/reply-blocks.js';
import { ReplyWriter } from '../../src/resp/reply-writer.js';

/** Writes strings of these lengths as one array. @returns the bytes that this should give */
function writeArray(
  reply: ReplyWriter,
  lengths: number[],
  isDeferred: boolean,
  text: string,
): Buffer {
  const parts = [Buffer.from(`*${lengths.length}\r\n`)];
  const begun = isDeferred ? reply.beginDeferred() : 0;
  if (!isDeferred) reply.array(lengths.length);
  for (const length of lengths) {
    const value = Buffer.alloc(length, text);
    reply.bulk(value, 0, length);
    parts.push(Buffer.from(`$${length}\r\n`), value, Buffer.from('\r\n'));
  }
  if (isDeferred) reply.endDeferred(begun, 'array', lengths.length);
  return Buffer.concat(parts);
}

test('replies stay intact until they are sent, in this turn or the next', async () => {
  const length = fc.oneof(fc.nat(50), fc.nat(20_000), fc.nat(400_000));
  const turn = fc.array(fc.tuple(fc.array(length, { maxLength: 4 }), fc.boolean()), {
    maxLength: 4,
  });
  const property = fc.property(fc.array(turn, { maxLength: 5 }), (turns) => {
    const reply = new ReplyWriter();
    let written = 0;
    let waiting: [chunks: Buffer[], wanted: Buffer][] = [];
    for (const clients of [...turns, []]) {
      const due = waiting;
      waiting = [];
      for (const [lengths, isDeferred] of clients) {
        reply.open(false);
        const wanted = writeArray(reply, lengths, isDeferred, `reply ${written++}`);
        if (reply.overflow.length > 0) waiting.push([reply.take(), wanted]);
        else due.push([[reply.buf.subarray(reply.start, reply.pos)], wanted]);
      }
      for (const [chunks, wanted] of due) {
        expect(Buffer.concat(chunks).equals(wanted)).toBe(true);
        for (const chunk of chunks) reply.blocks.sent(chunk);
      }
      reply.rewind();
    }
  });
  await fc.assert(property, { seed: 28, numRuns: 60 });
});

test('long replies reuse the blocks of replies already sent', () => {
  const reply = new ReplyWriter();
  const value = Buffer.alloc(3 * REPLY_BLOCK_BYTES - 100);
  const used = new Set<ArrayBufferLike>();
  for (let i = 0; i < 10; i++) {
    reply.open(false);
    reply.bulk(value, 0, value.length);
    for (const chunk of reply.take()) {
      used.add(chunk.buffer);
      reply.blocks.sent(chunk);
    }
    reply.rewind();
  }
  expect(used.size).toBeLessThanOrEqual(4);
});
