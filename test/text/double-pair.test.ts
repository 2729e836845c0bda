/** A pair of doubles against the long doubles that are computed with bigints. */
import { expect, test } from 'vitest';
import { DoublePair } from '../../src/text/double-pair.js';
import {
  addLongDouble,
  isBelow,
  type LongDouble,
  parseLongDouble,
} from '../../src/text/longdouble.js';
import { seeded } from '../support/seeded.js';

const isSame = (a: LongDouble, b: LongDouble) =>
  !isBelow(a, b) && !isBelow(b, a) && a.negative === b.negative;

test.each([1, 2, 3])('a running sum has the same bits at each step (seed %i)', (seed) => {
  const below = seeded(seed);
  const digits = (max: number) =>
    Array.from({ length: 1 + below(max) }, () => '0099125378'[below(10)]).join('');
  const [sum, term] = [new DoublePair(), new DoublePair()];
  let added = 0;
  for (let run = 0; run < 200; run++) {
    let exact = parseLongDouble('-0')!;
    sum.setLongDouble(exact);
    for (let step = 0; step < 20; step++) {
      const text = `${below(2) ? '-' : ''}${digits(1 + (run % 19))}${below(3) ? `.${digits(18)}` : ''}`;
      const n = parseLongDouble(text)!;
      if (!term.read(Buffer.from(text), 0, text.length)) term.setLongDouble(n);
      expect(term.isBelow(sum), text).toBe(isBelow(n, exact));
      exact = addLongDouble(exact, n);
      if (sum.add(term)) added++;
      else sum.setLongDouble(exact);
      expect(isSame(sum.toLongDouble(), exact), text).toBe(true);
    }
  }
  expect(added).toBeGreaterThan(3000);
});

test.each(['inf', '1e300', '1e-300'])('%s is out of range', (text) => {
  expect(new DoublePair().setLongDouble(parseLongDouble(text)!)).toBe(false);
});
