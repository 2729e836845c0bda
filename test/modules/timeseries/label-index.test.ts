/** The label index against a search of all series, while their labels and entries change. */
import { expect, test, vi } from 'vitest';
import { Arena } from '../../../src/datastructs/memory/arena.js';
import { type Label, LabelIndex, passes } from '../../../src/modules/timeseries/label-index.js';
import { seeded } from '../../support/seeded.js';

/** Some are prefixes of others, and the long ones are on both sides of the limit for hashing. */
const TEXTS = ['', 'a', 'aa', '\0', '\xff', 'a'.repeat(199), 'a'.repeat(200), 'a'.repeat(256)];

test.each([3, 600])('finds the holders of a label among %i series', (count) => {
  const below = seeded(count);
  const text = () => TEXTS[below(TEXTS.length)];
  const label = (): Label => (below(3) ? [text(), text()] : ['id', `${below(count)}`]);
  const arena = new Arena({ debug: true });
  vi.spyOn(arena, 'isLeaving').mockImplementation((address) => address % 3 === 0);
  const model = Array.from({ length: count }, (): Label[] => []);
  const index = new LabelIndex(arena, (e) => model[e]);
  let evacuation = index.evacuate(2);
  for (let step = 0; step < 1500; step++) {
    const [e, other] = [below(count), below(count)];
    index.remove(e, model[e]);
    model[e] = Array.from({ length: below(4) }, label);
    index.add(e, model[e]);
    if (model[other].length === 0) {
      [model[e], model[other]] = [[], model[e]];
      index.renumbered(e, other);
    }
    if (evacuation.next().done) evacuation = index.evacuate(2);
    const filters = Array.from({ length: below(3) }, label).map(([name, value]) => ({
      name,
      values: new Set([value, text()]),
      isWanted: below(4) > 0,
    }));
    const candidates = index.candidates(filters);
    index.release(candidates);
    const found = candidates.entries.filter((one) => index.passesAll(one, candidates.others));
    const wanted = [...model.keys()].filter(
      (one) => model[one].length > 0 && filters.every((filter) => passes(model[one], filter)),
    );
    expect([...new Set(found)].sort((a, b) => a - b).join()).toBe(wanted.join());
  }
  for (const [e, labels] of model.entries()) index.remove(e, labels);
  expect(arena.leaks()).toEqual([]);
});
