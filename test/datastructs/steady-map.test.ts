/** SteadyMap behaves like a Map, and keeps the costly cases away from V8's own. */
import { expect, test, vi } from 'vitest';
import { SteadyMap } from '../../src/datastructs/steady-map.js';
import { seeded } from '../support/seeded.js';

const LONG = 'x'.repeat(16_380);

test('it matches a Map, in order too, with short and long keys', () => {
  const below = seeded(1);
  const keys = Array.from({ length: 600 }, (_, i) =>
    i % 4 > 0 ? `${i}` : `${LONG.slice(0, i % 7)}${i * i}${LONG.slice(i % 7)}`,
  );
  const map = new SteadyMap<string, number>();
  const model = new Map<number, number>();
  for (let i = 0; i < 8000; i++) {
    const at = below(keys.length);
    expect([map.get(keys[at]), map.size]).toEqual([model.get(at), model.size]);
    if (below(10) < (i % 4000 < 2000 ? 2 : 9)) expect(map.delete(keys[at])).toBe(model.delete(at));
    else {
      map.set(keys[at], i);
      model.set(at, i);
    }
    if (i % 500 > 0) continue;
    expect([...map.values()]).toEqual([...model.values()]);
    expect([...map.keys()]).toEqual([...model.keys()].map((each) => keys[each]));
  }
});

test('a key that comes and goes stays out of the large Map, and a long one out of all', () => {
  const map = new SteadyMap<string, number>();
  for (let i = 0; i < 10_000; i++) map.set(`${i}`, i);
  const set = vi.spyOn(Map.prototype, 'set');
  for (let i = 0; i < 500; i++) map.set('again', i).delete('again');
  map.set(`${LONG}long`, 0);
  const large = set.mock.contexts.filter((each) => (each as Map<unknown, unknown>).size > 1000);
  const keys = set.mock.calls.map(([key]) => key);
  set.mockRestore();
  expect(large.length).toBeLessThanOrEqual(101);
  expect([keys.includes('again'), keys.includes(`${LONG}long`)]).toEqual([true, false]);
});
