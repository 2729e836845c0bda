import { expect, test } from 'vitest';
import { ReplyWriter } from '../../src/resp/reply-writer.js';
import { formatDouble } from '../../src/text/double.js';
import { sampleDoubles } from '../support/doubles.js';

test.each([false, true])(
  'replies have the characters of formatDouble (RESP3: %s)',
  async (resp3) => {
    const doubles = await sampleDoubles(2000);
    const reply = new ReplyWriter();
    reply.open(resp3);
    // A deferred array outgrows the reply block, and continues in a buffer without a view.
    reply.beginDeferred();
    const rounds = Math.ceil(reply.buf.length / (4 * doubles.length));
    for (let i = 0; i < rounds; i++) for (const n of doubles) reply.double(n);
    const lines = doubles
      .map(formatDouble)
      .map((text) => (resp3 ? `,${text}\r\n` : `$${text.length}\r\n${text}\r\n`));
    expect(Buffer.concat(reply.take()).toString()).toBe(lines.join('').repeat(rounds));
  },
);
