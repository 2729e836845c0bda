/** Finding the end of the RDB payload in a full sync, however the bytes are chunked. */
import { expect, test } from 'vitest';
import { boundsOf } from '../../../src/replication/replica/receive-bounds.js';

const MARK = '0123456789abcdef0123456789abcdef01234567';
const DATA = 'REDIS0011 some data, and 0123456789abcdef, which is not yet the mark';

/** Feeds the chunks one by one. @returns the payload and the bytes after it */
function take(line: string, pieces: readonly string[]): { data: string; rest: string | undefined } {
  const bounds = boundsOf(line)!;
  let data = '';
  let rest: string | undefined;
  for (const piece of pieces) {
    if (rest !== undefined) rest += piece;
    else rest = bounds.take(Buffer.from(piece), (bytes) => void (data += bytes))?.toString();
  }
  return { data, rest };
}

test.each([
  ['a length', `$${DATA.length}`, DATA],
  ['a mark', `$EOF:${MARK}`, DATA + MARK],
])('%s delimits the RDB payload, wherever the bytes are split', (_what, line, bytes) => {
  const all = `${bytes}*1\r\n`;
  for (let at = 0; at <= all.length; at++) {
    expect(take(line, [all.slice(0, at), all.slice(at)])).toEqual({ data: DATA, rest: '*1\r\n' });
  }
  expect(take(line, [...all])).toEqual({ data: DATA, rest: '*1\r\n' });
});

test('the end of the RDB payload is detected when nothing follows it', () => {
  expect(take(`$${DATA.length}`, [DATA])).toEqual({ data: DATA, rest: '' });
  expect(take(`$EOF:${MARK}`, [DATA + MARK])).toEqual({ data: DATA, rest: '' });
  expect(take(`$EOF:${MARK}`, [DATA]).rest).toBeUndefined();
});

test.each(['', '+OK', '$', '$-1', '$12x', '$EOF:', `$EOF:${MARK}0`, `$eof:${MARK}`])(
  '%j is not a valid RDB payload header',
  (line) => expect(boundsOf(line)).toBeUndefined(),
);
