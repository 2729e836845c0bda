import { expect, test } from 'vitest';
import { ReplyWriter } from '../../src/resp/reply-writer.js';

const VALUE = Buffer.alloc(100_000, 'abcdefg');
const WHOLE = `$${VALUE.length}\r\n${VALUE}\r\n`;

test.each([0, 3, 9, 10, 50_000, 100_009, 100_010, 100_011])(
  'a reply continues after the %i bytes that were sent directly',
  (sent) => {
    const writer = new ReplyWriter();
    let head = '';
    writer.sendBulk = (parts) => {
      head = Buffer.concat(parts).toString('latin1', 0, sent);
      return sent;
    };
    writer.bulk(VALUE, 0, VALUE.length);
    expect(head).toHaveLength(sent);
    expect(head + writer.take().join('')).toBe(WHOLE);
  },
);
