/** The label index against a search of all series, while their labels change. */
import { expect, test, vi } from 'vitest';
import { type Label, LabelIndex, passes } from '../../../src/modules/timeseries/label-index.js';
import { seeded } from '../../support/seeded.js';

const seriesOf = (count: number) =>
  Array.from({ length: count }, (_, id) => ({ id, labels: [] as Label[] }));
type Series = ReturnType<typeof seriesOf>[number];

function relabel(index: LabelIndex<Series>, series: Series, labels: Label[]) {
  index.remove(series);
  series.labels = labels;
  index.add(series);
}

test.each([3, 600])('finds the holders of a label among %i series', (count) => {
  const below = seeded(count);
  const label = (): Label => (below(2) ? ['kind', `${below(2)}`] : ['id', `${below(count)}`]);
  const index = new LabelIndex<Series>();
  const all = seriesOf(count);
  for (let step = 0; step < 1500; step++) {
    relabel(index, all[below(count)], Array.from({ length: below(4) }, label));
    const [name, value] = label();
    const filter = { name, values: new Set([value]), isWanted: true };
    const found = index.candidates([filter]).lists.flat();
    expect(found.sort((a, b) => a.id - b.id)).toEqual(all.filter((one) => passes(one, filter)));
  }
  for (const series of all) index.remove(series);
  expect(index.candidates([]).lists).toEqual([[]]);
});

test('a series that is relabelled repeatedly stays out of the large collections', () => {
  const index = new LabelIndex<Series>();
  const all = seriesOf(4000);
  for (const series of all) relabel(index, series, [['state', `${series.id % 2}`]]);
  const spies = [vi.spyOn(Map.prototype, 'set'), vi.spyOn(Set.prototype, 'add')];
  for (let i = 0; i < 1000; i++) relabel(index, all[0], [['state', `${i % 2}`]]);
  const written = spies.flatMap((spy) => spy.mock.contexts as { size: number }[]);
  for (const spy of spies) spy.mockRestore();
  expect(written.filter(({ size }) => size > 1000).length).toBeLessThan(200);
});
