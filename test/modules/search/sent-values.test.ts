/** The form in which values of a pipeline pass between cluster nodes. */
import { expect, test } from 'vitest';
import { decode, encode, VERSION } from '../../../src/cluster/fan-out/codec.js';
import { JsonMatches, revived, storedNumber } from '../../../src/modules/search/value.js';

const sent = (value) => decode(encode(value, VERSION));

test('JSON matches are sent as their text', () => {
  expect(sent(new JsonMatches('[7]'))).toEqual({ json: '[7]' });
  expect(revived({ json: '[7]' }).first).toBe(7);
});

test('a number keeps its stored text', () => {
  expect(revived(sent(storedNumber('01067')))).toEqual({ text: '01067', first: 1067 });
});
