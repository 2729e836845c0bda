/** ArgCursor: keywords, values, and the end of the request. */
import { expect, test } from 'vitest';
import { ArgCursor } from '../../src/resp/arg-cursor.js';
import { Args } from '../../src/resp/args.js';
import { SYNTAX_ERROR } from '../../src/resp/errors.js';
import { ReplyError } from '../../src/resp/reply-error.js';

const OWN_ERROR = new ReplyError('ERR own');

function cursorOf(line: string, missing?: ReplyError): ArgCursor {
  return new ArgCursor(Args.from(line.split(' ')), 0, missing);
}

test('take() consumes a keyword in any case, if enough values follow', () => {
  const cursor = cursorOf('limit 1 2');
  expect([cursor.take('COUNT'), cursor.take('LIMIT', 3), cursor.at]).toEqual([false, false, 0]);
  expect([cursor.take('LIMIT', 2), cursor.int(), cursor.int64()]).toEqual([true, 1, 2n]);
  expect(cursor.hasNext).toBe(false);
});

test("the next request's arguments in the batch are out of reach", () => {
  const cursor = cursorOf('a NEXT');
  cursor.args.count = 1;
  expect([cursor.text(), cursor.take('NEXT')]).toEqual(['a', false]);
  expect(() => cursor.text()).toThrow(SYNTAX_ERROR);
});

test('a missing or bad value throws the given error', () => {
  expect(() => cursorOf('a', OWN_ERROR).next(2)).toThrow(OWN_ERROR);
  expect(() => cursorOf('a').next(2, OWN_ERROR)).toThrow(OWN_ERROR);
  for (const value of ['0', '3', 'x'])
    expect(() => cursorOf(value).intWithin(1, 2, OWN_ERROR)).toThrow(OWN_ERROR);
});
