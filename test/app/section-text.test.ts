import { expect, test } from 'vitest';
import { SectionText } from '../../src/app/info/section-text.js';
import { seeded } from '../support/seeded.js';

const NAMES = ['a', 'bb', 'é'];
const VALUES = [1, 2, 10, 99, '', 'x', 'ab', 'é', 'éa', '€', 'abc'];

test('a section has its current lines after any change of names, values and lengths', () => {
  const below = seeded(1);
  const lines: [string, string | number][] = [];
  const text = new SectionText({
    name: 'test',
    shown: 'default',
    write(out) {
      for (const [name, value] of lines) out.add(name, value);
    },
  });
  for (let step = 0; step < 5000; step++) {
    const i = below(lines.length + 1);
    const name = (below(8) > 0 && lines[i]?.[0]) || NAMES[below(NAMES.length)]!;
    if (below(8) === 0) lines.splice(i, 1);
    else lines[i] = [name, VALUES[below(VALUES.length)]!];
    const expected = lines.map((line) => `${line.join(':')}\r\n`).join('');
    expect(text.render(undefined as never)).toBe(`# Test\r\n${expected}`);
  }
});
